/** Files that the binary carries beside its first one. Knows their names, not what is in them. */

/** Each file's name, in the folder where the binary's code lies. */
export const BUNDLED = {
  /** Automerge's WebAssembly module. Not `.wasm`: `deno compile` takes that for code to link. */
  automerge: "automerge.bin",
  /** libdatachannel as an addon of Node. */
  webrtc: "node_datachannel.node",
  /** The thread that digests a large file. */
  digestThread: "digest_thread.js",
  /** The thread that reads labels of others. */
  labelThread: "label_thread.js",
  /** The folder with the files of the page of `top --web`. */
  page: "page",
} as const;
