/** Limits the nesting of received JSON, because code that serializes or compares it is recursive. */

const DEPTH_MAX = 32;

/** The reason for refusing a value that {@linkcode isNestedTooDeeply}. */
export const NESTING_FAULT = `The JSON is nested more than ${DEPTH_MAX} levels deep`;

/** Whether `value` has more than `depthMax` levels of nesting. */
export function isNestedTooDeeply(value: unknown, depthMax = DEPTH_MAX): boolean {
  if (typeof value !== "object" || value === null) return false;
  if (depthMax === 0) return true;
  const items: readonly unknown[] = Array.isArray(value) ? value : Object.values(value);
  return items.some((item) => isNestedTooDeeply(item, depthMax - 1));
}
