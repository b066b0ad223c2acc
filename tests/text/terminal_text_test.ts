/** Tests how untrusted text is sanitized, cut and wrapped for a terminal. */

import { deepEqual, equal, ok } from "node:assert/strict";
import fc from "fast-check";
import stringWidth from "string-width";
import {
  cleanText,
  fitText,
  jsonText,
  paint,
  widthOf,
  wrapText,
} from "../../lib/text/terminal_text.ts";

Deno.test("harmful characters are removed or made visible", () => {
  const cases: [string, string][] = [
    ["plain text", "plain text"],
    ["Jürgen 東京 🐭", "Jürgen 東京 🐭"],
    ["\u001b[31mred\u001b[0m", "red"],
    ["\u001b[2J\u001b[H", ""],
    ["\u009b31mred", "red"],
    ["\u001b]0;title\u0007x", "x"],
    ["\u001bcreset", "�creset"],
    ["bell\u0007 back\b", "bell� back�"],
    ["two\nlines\ttab\rreturn", "two lines tab�return"],
    ["gpu\u202egnp.exe", "gpu�gnp.exe"],
    ["zero\u200bwidth\ufeff", "zero�width�"],
    ["half \ud800 pair", "half � pair"],
    [`e${"\u0301".repeat(50)}`, `e${"\u0301".repeat(5)}`],
  ];
  for (const [text, wanted] of cases) equal(cleanText(text), wanted, JSON.stringify(text));
});

Deno.test("sanitized text never contains a control character", async () => {
  await fc.assert(fc.property(fc.string({ unit: "binary" }), (text) => {
    // deno-lint-ignore no-control-regex -- control characters are what is sought
    const control = /[\u0000-\u001f\u007f-\u009f\u202a-\u202e\u2066-\u2069]/;
    ok(!control.test(cleanText(text)));
    ok(!control.test(jsonText({ text })));
    deepEqual(JSON.parse(jsonText({ text })), { text });
  }));
});

Deno.test("wide punctuation, combining marks and emoji have their width in a terminal", () => {
  const cases = { "「あ」": 6, "データー": 8, "ｱｲ": 2, "e\u0301": 1, "👍🏽": 2, "██░ Zoë…": 8 };
  for (const [text, width] of Object.entries(cases)) equal(widthOf(text), width, text);
});

Deno.test("the fast path for narrow text agrees with string-width", () => {
  for (let code = 0; code < 0x3000; code++) {
    const letter = String.fromCharCode(code);
    equal(widthOf(letter), stringWidth(letter), `U+${code.toString(16)}`);
  }
});

Deno.test("text is truncated to the available columns", () => {
  const cases: [string, number, string][] = [
    ["short", 5, "short"],
    ["longer", 5, "long…"],
    ["東京都", 5, "東京…"],
    ["東京都", 4, "東…"],
    ["データー", 7, "データ…"],
    ["🇯🇵🇩🇪🇫🇷", 4, "🇯🇵…"],
    ["❤️❤️❤️", 5, "❤️❤️…"],
    ["x", 0, ""],
  ];
  for (const [text, columns, wanted] of cases) {
    equal(fitText(text, columns), wanted);
    ok(widthOf(fitText(text, columns)) <= columns);
  }
});

Deno.test("styles are omitted when colors are off", () => {
  equal(paint("x", "red", false), "x");
  equal(paint("x", "red", true), "\u001b[31mx\u001b[0m");
});

Deno.test("text is broken between words, and later lines are indented", () => {
  const cases: [string, number, string[]][] = [
    ["", 10, [""]],
    ["one two", 10, ["one two"]],
    ["one two three", 8, ["one two", "  three"]],
    ["  a list of things", 9, ["  a list", "  of", "  things"]],
    ["two  spaces stay", 11, ["two  spaces", "  stay"]],
    ["incomprehensible", 5, ["incomprehensible"]],
  ];
  for (const [text, columns, wanted] of cases) deepEqual(wrapText(text, columns), wanted);
});
