/** Formats the quality figures that both the server and the page show. Pure. */

/** Formats the share of frames with all animals. Only a video without any loss shows 100%. */
export function completeText(share: number): string {
  return `${Math.min(100 * share, share < 1 ? 99.9 : 100).toFixed(1)}%`;
}
