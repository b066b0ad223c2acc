/**
 * Carries names in any script through fields that earlier releases restrict to letters, digits and
 * `._-`. Such a name travels and is stored as `u--PUNYCODE_`, and is decoded only for output.
 */

// A bundler would take the bare name for Node's deprecated module, which prints a warning.
// @ts-types="@types/punycode"
import punycode from "punycode/punycode.js";

const PREFIX = "u--";
const SUFFIX = "_";
/** Punycode leaves ASCII as it is, so these move to U+0080 and up first. The order is fixed. */
const PUNCTUATION = " !\"#$%&'()*+,/:;<=>?@[\\]^`{|}~";
const MOVED_TO = 0x80;
/** An encoded name that is not part of a path or a peer id. */
const ENCODED_WORD = /(?<![\w./\\-])u--[\w.-]{1,60}_(?![\w/\\-]|\.\w)/g;

/** Whether `name` is one line of visible text without spaces around it. */
export function isReadableName(name: string): boolean {
  return name !== "" && name === name.trim() &&
    !/[\p{Cc}\p{Cs}\p{Zl}\p{Zp}]|(?![\u200c\u200d])\p{Cf}/u.test(name);
}

/** Encodes a readable name. Callers keep a name unchanged if their field accepts it. */
export function encodeName(name: string): string {
  const moved = Array.from(name.normalize("NFC"), (letter) => {
    const index = PUNCTUATION.indexOf(letter);
    return index === -1 ? letter : String.fromCharCode(MOVED_TO + index);
  });
  return PREFIX + punycode.encode(moved.join("")) + SUFFIX;
}

/** Decodes every encoded name that stands as a word in `text`. */
export function decodeNames(text: string): string {
  return text.includes(PREFIX) ? text.replace(ENCODED_WORD, decodeWord) : text;
}

function decodeWord(word: string): string {
  let name: string;
  try {
    name = punycode.decode(word.slice(PREFIX.length, -SUFFIX.length))
      .replace(/[\x80-\x9f]/g, (moved) => PUNCTUATION[moved.charCodeAt(0) - MOVED_TO] ?? moved);
  } catch (error) {
    if (error instanceof RangeError) return word;
    throw error;
  }
  // A name that needs no encoding could be used to pass for another peer.
  const isGenuine = isReadableName(name) && !/^[A-Za-z0-9][\w.-]*$/.test(name) &&
    encodeName(name) === word;
  return isGenuine ? name : word;
}

/** Decodes the name at the start of `path` into a file name that every system accepts. */
export function decodeFileName(path: string): string {
  return path.replace(
    /^u--[\w.-]{1,60}_(?=[./]|$)/,
    (word) =>
      decodeWord(word).normalize("NFKC").replace(/[<>:"/\\|?*\p{DI}]|^[ .~-]|\.$|\$(?=\{)/gu, "_")
        .replace(/^(?=(con|prn|aux|nul|com\d|lpt\d) *\.)/i, "_"),
  );
}

/** Returns the names that `typed` means: itself, or else those that differ only in case or form. */
export function matchNames(typed: string, names: Iterable<string>): string[] {
  const distinct = [...new Set(names)];
  const exact = distinct.filter((name) => decodeNames(name) === decodeNames(typed));
  return exact.length > 0 ? exact : distinct.filter((name) => fold(name) === fold(typed));
}

function fold(name: string): string {
  return decodeNames(name).normalize("NFKC").trim().toLowerCase().replace(/[’ʼ]/g, "'");
}
