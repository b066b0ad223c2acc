/** Turns the bytes of a file that a person has saved into text. */

import { isAscii } from "node:buffer";
import { encodingMatches } from "./encoding_matches.cjs";

/** chardet's confidence in UTF-8 if no character speaks for or against it. */
const NO_EVIDENCE = 10;

/** Decodes UTF-8, UTF-16 or Windows-1252, and drops the byte order mark. */
export function decodeUserText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

function encodingOf(bytes: Uint8Array): string {
  // Most settings files are plain ASCII, and every command reads one. They need not load chardet.
  if (isAscii(bytes) && !bytes.includes(0)) return "utf-8";
  // chardet ranks other encodings by the letters of a language, which a list of file names misleads:
  // its first match is Shift JIS for `Käfig 1.mp4` in Windows-1252, and Latin-1 for `Müller` in UTF-8.
  const unicode = encodingMatches(bytes)
    .find(({ name, confidence }) => /^UTF-(8|16)/.test(name) && confidence > NO_EVIDENCE);
  return unicode?.name ?? "windows-1252";
}
