/**
 * Loads `string-width` at its first use, because its Unicode tables take about 90 ms, which is half
 * of a command's start. This file is CommonJS, since only `require` is both lazy and synchronous.
 */

/** @type {typeof import("string-width").default | undefined} */
let stringWidth;

/**
 * @param {string} text
 * @returns {number} Its width in a terminal's columns.
 */
exports.unicodeWidth = (text) => (stringWidth ??= require("string-width").default)(text);
