/** Saves memory in long lists of similar JSON values, such as the tasks of a batch. */

/**
 * Returns `previous` if `value` equals it. Otherwise returns `value`, in which every part that equals
 * the same part of `previous` has been replaced by that one. Neither may be changed afterwards.
 */
export function withSharedParts<T>(value: T, previous: T | undefined): T {
  if (!isContainer(value) || !isContainer(previous)) {
    // Equal strings are separate copies too.
    return previous !== undefined && value === previous ? previous : value;
  }
  const keys = Object.keys(value);
  let isEqual = Array.isArray(value) === Array.isArray(previous) &&
    keys.length === Object.keys(previous).length;
  for (const key of keys) {
    const part = Object.hasOwn(previous, key) ? previous[key] : undefined;
    const isShared = part !== undefined && withSharedParts(value[key], part) === part;
    if (isShared) Reflect.set(value, key, part);
    isEqual &&= isShared;
  }
  return isEqual ? previous : value;
}

/** Returns whether a value is an object or an array. */
export function isContainer(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}
