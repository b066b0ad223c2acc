/** Describes the bundle that the binary, the npm package and the Python package all contain. */

import { V8_FLAGS } from "./v8_flags.ts";

/** Whether this code runs from the bundle rather than from the TypeScript sources. */
export const IS_BUNDLE: boolean = import.meta.url.endsWith(".js");

/** The names of the files beside the bundle's code. */
export const BUNDLED = {
  /** Automerge's WebAssembly module. Not `.wasm`: `deno compile` takes that for code to link. */
  automerge: "automerge.bin",
  /** h5wasm's WebAssembly module, which reads labels. */
  hdf5: "hdf5.bin",
  /** MediaInfo's WebAssembly module, which reads the headers of videos. */
  mediaInfo: "mediainfo.bin",
  /** The folder with libdatachannel as a Node addon: `TARGET.node` for each supported system. */
  webrtc: "webrtc",
  /** The thread that hashes large files. */
  digestThread: "digest_thread.js",
  /** The thread that reads untrusted labels. */
  labelThread: "label_thread.js",
  /** The thread of the server's room database. */
  sqliteThread: "sqlite_thread.js",
  /** The folder with the dashboard's files. */
  page: "page",
} as const;

/** The file in a package that holds the Deno settings for which there is no flag. */
export const DENO_ENV_FILE = "deno.env";

/** Deno's arguments for running the bundle in `folder` offline, ignoring any project around it. */
export function bundleArguments(folder: string, entry = "main"): string[] {
  return [
    "run",
    "--quiet",
    // Reading /proc needs every permission. Commands drop the ones they do not need at startup.
    "--allow-all",
    "--no-prompt",
    "--no-config",
    "--no-lock",
    "--no-npm",
    "--no-remote",
    `--env-file=${folder}/${DENO_ENV_FILE}`,
    `--v8-flags=${V8_FLAGS}`,
    `${folder}/${entry}.js`,
  ];
}
