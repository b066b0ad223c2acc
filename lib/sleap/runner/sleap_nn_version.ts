/** Says which versions of sleap-nn a worker may run, and orders versions. */

/** Earlier versions have faults that no patch can fix. Their models and configurations still work. */
export const OLDEST_SUPPORTED = "0.3.5";

export function isSupported(version: string): boolean {
  return compareVersions(version, OLDEST_SUPPORTED) >= 0;
}

/** Orders versions by their release numbers. A suffix, as in `0.4.0rc1`, is ignored. */
export function compareVersions(version: string, than: string): number {
  const numbers = (text: string) => (/^\d+(\.\d+)*/.exec(text)?.[0] ?? "").split(".").map(Number);
  const one = numbers(version);
  const other = numbers(than);
  const differences = [...one, ...other].map((_, at) => (one[at] ?? 0) - (other[at] ?? 0));
  return differences.find((difference) => difference !== 0) ?? 0;
}
