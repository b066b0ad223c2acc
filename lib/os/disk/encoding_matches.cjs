/**
 * Loads `chardet` at its first use, so that it does not delay the start of every command. This file is
 * CommonJS, since only `require` is both lazy and synchronous.
 */

/**
 * @param {Uint8Array} bytes
 * @returns {import("chardet").AnalyseResult} The encodings that fit, the most likely first.
 */
exports.encodingMatches = (bytes) => require("chardet").analyse(bytes);
