/** Reads numbers and signatures from HDF5 structures. */

import { LabelsDamaged } from "./refusal.ts";

/**
 * Reads a little-endian integer of `size` bytes at `at`.
 *
 * @throws {Error} If the data is truncated.
 */
export function numberAt(bytes: Uint8Array, at: number, size: number): number {
  if (!(size >= 1 && size <= 8 && at + size <= bytes.length)) {
    throw damaged("incomplete structure");
  }
  return bytes.subarray(at, at + size).reduceRight((number, byte) => number * 256 + byte, 0);
}

/** Whether `bytes` start with the ASCII `signature`. */
export function startsWith(bytes: Uint8Array, signature: string): boolean {
  return signature === String.fromCharCode(...bytes.subarray(0, signature.length));
}

/** Returns the error for an invalid HDF5 file. `got` describes the damage. */
export function damaged(got: string): Error {
  return new LabelsDamaged(`The HDF5 file is damaged (${got}). Copy or save it again.`);
}
