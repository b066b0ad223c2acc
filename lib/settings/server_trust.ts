/** Reads a lab's own CA certificate, for a signaling server that uses one. */

import { X509Certificate } from "node:crypto";
import { readTextSync, TextFileError } from "../os/disk/text_file.ts";
import { fromStartFolder } from "../os/start_folder.ts";
import { ConfigError, type Sourced } from "./setting.ts";

/**
 * Maximum size of a CA file. System bundles have about 250 kB. Higher: a wrong file is rejected
 * later.
 */
const FILE_BYTES_MAX = 1024 * 1024;

/**
 * Returns the PEM certificates in the file that a setting names.
 *
 * @throws {ConfigError} If the file is unreadable or has no certificate.
 */
export function readAuthority({ value: path, from }: Sourced<string>): string {
  try {
    const kind = { what: "CA certificate", bytesMax: FILE_BYTES_MAX, anyEncoding: true };
    const text = readTextSync(fromStartFolder(path), kind);
    new X509Certificate(text);
    return text;
  } catch (cause) {
    const problem = cause instanceof TextFileError
      ? cause.message
      : `${path} is not a PEM certificate. Ask the server's administrator for the CA certificate.`;
    throw new ConfigError(`${from}: ${problem}`, { cause });
  }
}
