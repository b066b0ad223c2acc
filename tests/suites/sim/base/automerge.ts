/** Initializes Automerge once per test process. Unlike its file, the imported form needs no permission. */

import { automergeWasmBase64 } from "@automerge/automerge/automerge.wasm.base64";
import { initializeAutomerge } from "../../../../lib/mesh/replica/automerge.ts";

let ready: Promise<void> | undefined;

/** Initializes Automerge. Later calls wait for the first. */
export function automergeReady(): Promise<void> {
  ready ??= initializeAutomerge(Uint8Array.fromBase64(automergeWasmBase64));
  return ready;
}
