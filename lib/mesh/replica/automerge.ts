/** The only module that imports Automerge. It loads it, decodes changes and creates empty stores. */

import * as automerge from "@automerge/automerge/slim";
import type { ChangeInfo } from "./change_info.ts";
import type { ChangeLayout } from "./change_layout.ts";
import { boundedLayout } from "./state_limits.ts";

/** The actor of {@linkcode GENESIS}, which belongs to no worker. */
const GENESIS_ACTOR = "00";
/**
 * The first change of every document, which creates the empty `workers` map. It must be identical
 * everywhere: independently created maps would overwrite each other when merged.
 */
const GENESIS = "hW9Kg/5ib7kBIwABAAEBAAAABRUJNAFCAlYCcAJ/B3dvcmtlcnMBfwB/AH8A";
/** The hash of {@linkcode GENESIS}. */
export const GENESIS_HASH = "fe626fb9a480408a10540bf057724e469d6daf38226fdc76a9945a6e7242e0b5";
/** The ID of the `workers` map. */
export const WORKERS_OBJECT = `1@${GENESIS_ACTOR}`;
/** The document's root map. `ADMIN_KEY` in it holds the last term in which the author was admin. */
export const ROOT_OBJECT = "_root";
export const ADMIN_KEY = "admin_term";
/** The position before the first item of a list. */
export const LIST_HEAD = "_head";
/**
 * Automerge's low-level backend. The high-level API also materializes every entry as JavaScript
 * objects on each copy and change, which takes ten times as long as the change itself.
 */
export type AutomergeStore = ReturnType<typeof automerge.getBackend>;

/**
 * Loads Automerge's WebAssembly module. Call it once per process, before anything else here.
 *
 * @throws {Error} If the module is not valid WebAssembly.
 */
export function initializeAutomerge(wasm: Uint8Array): Promise<void> {
  return automerge.initializeWasm(wasm);
}

/** Decodes a change. Returns `undefined` if it is malformed, or too large to decode. */
export function readChange(chunk: Uint8Array): ChangeInfo | undefined {
  const layout = boundedLayout(chunk);
  if (typeof layout === "string") return undefined;
  try {
    return describeChange(chunk, layout);
  } catch {
    // Automerge throws on any malformed chunk.
    return undefined;
  }
}

/** Decodes a change without checking its size. Throws if it is malformed. */
export function describeChange(chunk: Uint8Array, layout: ChangeLayout): ChangeInfo {
  const { actor, deps, hash, ops, seq, startOp } = automerge.decodeChange(chunk);
  const operations = ops.map((operation, index) => ({
    id: `${startOp + index}@${actor}`,
    action: operation.action,
    object: operation.obj,
    // Automerge's types describe only operations on maps.
    key: operation.key ?? "",
    listPosition: "elemId" in operation ? String(operation.elemId) : undefined,
    isInsertion: "insert" in operation && operation.insert === true,
    value: operation.value,
    pred: operation.pred,
  }));
  return { chunk, layout, actor, seq, hash, deps, startOp, operations };
}

/** Like {@linkcode readChange}, for the base64 form that peers send. */
export function decodeChange(text: string): ChangeInfo | undefined {
  return readChange(Uint8Array.fromBase64(text));
}

let blank: AutomergeStore | undefined;

/**
 * Returns a store with only the genesis, to be written by `actor`. It must be freed. Forking a
 * shared store is twenty times as fast as creating one.
 */
export function createStore(actor: string): AutomergeStore {
  if (blank === undefined) {
    blank = automerge.getBackend(automerge.init({ actor: GENESIS_ACTOR }));
    blank.applyChanges([Uint8Array.fromBase64(GENESIS)]);
  }
  return blank.fork(actor);
}
