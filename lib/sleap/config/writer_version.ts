/** Reads which version of sleap-nn wrote a configuration. */

/** The top-level key in YAML, or the key in indented JSON. Parsing the whole text is slow. */
const STATED = /^(?:sleap_nn_version|\s*"sleap_nn_version"): *['"]?(\d[\w.+!-]*)/m;

/**
 * Returns the version that a configuration states. Hand-written ones have none.
 *
 * @example
 * ```ts
 * import { equal } from "node:assert/strict";
 * equal(writerVersion("name: flies\nsleap_nn_version: '0.3.4'\n"), "0.3.4");
 * ```
 */
export function writerVersion(config: string): string | undefined {
  return STATED.exec(config)?.[1];
}
