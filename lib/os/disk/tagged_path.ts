/** Names a file whose usual name another one has, or needs. */

/** Marks a file that was moved aside for a new one. */
export const EARLIER_TAG = "earlier";

/** Returns `path` with `tag` before its extension, and from the second on with `number` too. */
export function taggedPath(path: string, tag: string, number: number): string {
  const suffix = number === 1 ? `.${tag}` : `.${tag}.${number}`;
  return path.replace(/(\.\w+)?$/, (extension) => `${suffix}${extension}`);
}
