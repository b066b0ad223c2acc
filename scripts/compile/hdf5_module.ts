/**
 * Moves h5wasm's WebAssembly module out of its script and into a file. As a string literal it stays in
 * memory several times over, in each thread that reads labels.
 */

import { join } from "node:path";
import type { Plugin } from "esbuild";
import { BUNDLED } from "../../lib/base/bundled.ts";

/** Matches the path of the script that has the module. */
export const HDF5_SCRIPT = /h5wasm[/\\]dist[/\\]node[/\\]hdf5_util\.js$/;

const EMBEDDED =
  /(?<=findWasmBinary\(\)\{return )binaryDecode\(('.*')\)(?=\}function getBinarySync)/s;

/** Returns a plugin that writes the module to `folder`, where the bundle reads it. */
export function separateHdf5Module(folder: string): Plugin {
  return {
    name: "separate HDF5 module",
    setup({ onLoad }) {
      onLoad({ filter: HDF5_SCRIPT }, async ({ path }) => {
        const script = await Deno.readTextFile(path);
        const literal = EMBEDDED.exec(script)?.[1];
        if (literal === undefined) throw new Error(`${path} has no embedded WebAssembly module`);
        const text = String(new Function(`return ${literal}`)());
        const bytes = Uint8Array.from(text, (character) => character.charCodeAt(0));
        if (!WebAssembly.validate(bytes)) throw new Error(`The module in ${path} is not valid`);
        await Deno.writeFile(join(folder, BUNDLED.hdf5), bytes);
        const read = `Deno.readFileSync(new URL("./${BUNDLED.hdf5}", import.meta.url))`;
        return { contents: script.replace(EMBEDDED, read) };
      });
    },
  };
}
