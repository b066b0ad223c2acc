/** Says which versions of sleap-nn a worker may run, and orders versions. */

/** Earlier versions have faults that no patch can fix. Their models and configurations still work. */
export const OLDEST_SUPPORTED = "0.3.5";

/** The first release that reads `model.safetensors`, and whose sleap-io reads labels in format 3.0. */
export const NEXT_GENERATION = "0.4.0";

/** Returns whether a trainer is known to be `oldest` or newer. A pre-release counts as its release. */
export function isAtLeast(version: string | undefined, oldest: string): boolean {
  return version !== undefined && compareVersions(version, oldest) >= 0;
}

export function isSupported(version: string): boolean {
  return isAtLeast(version, OLDEST_SUPPORTED);
}

/** Orders versions by their release numbers. A suffix, as in `0.4.0rc1`, is ignored. */
export function compareVersions(version: string, than: string): number {
  const numbers = (text: string) => (/^\d+(\.\d+)*/.exec(text)?.[0] ?? "").split(".").map(Number);
  const one = numbers(version);
  const other = numbers(than);
  const differences = [...one, ...other].map((_, at) => (one[at] ?? 0) - (other[at] ?? 0));
  return differences.find((difference) => difference !== 0) ?? 0;
}
