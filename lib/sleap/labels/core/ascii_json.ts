/** Writes JSON in ASCII, as Python does. */

/** Returns JSON without the characters that a fixed-length HDF5 string cannot hold. */
export function asciiJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[\u007f-\uffff]/g,
    (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
