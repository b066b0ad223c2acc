/** Selects and loads this machine's WebRTC backends. */

import { errorMessage } from "../../../base/error_message.ts";
import type { Log } from "../../../base/log.ts";
import type { LinkBackend, WebRtcName } from "../lifecycle/link.ts";
import { loadNative } from "./native.ts";
import { loadLibrary } from "./native_library.ts";
import { ownThreadFault } from "./thread_limit.ts";
import { loadWerift } from "./werift.ts";

/** The `--rtc` setting. `auto` uses werift for the mesh, and otherwise the fastest that works. */
export type BackendChoice = "auto" | WebRtcName;

export interface BackendLoaders
  extends Readonly<Record<WebRtcName, (log: Log) => Promise<LinkBackend>>> {
  /** Returns why the native library cannot start its threads, if it cannot. */
  readonly threadFault: () => Promise<string | undefined>;
}

const LOADERS: BackendLoaders = {
  native: loadNative,
  werift: loadWerift,
  threadFault: ownThreadFault,
};

/**
 * Loads the chosen backend, and logs which one it is and why.
 *
 * @throws {Error} If the choice is `native` and its addon does not load.
 */
export async function selectBackend(
  choice: BackendChoice,
  log: Log,
  loaders: BackendLoaders = LOADERS,
): Promise<LinkBackend> {
  switch (choice) {
    case "native":
      try {
        return chosen(await loaders.native(log), "it was requested", log);
      } catch (cause) {
        throw new Error(
          `Cannot load the native WebRTC library: ${errorMessage(cause)}. ` +
            "Use --rtc auto or --rtc werift.",
          { cause },
        );
      }
    case "werift":
      return chosen(await loaders.werift(log), "it was requested", log);
    case "auto": {
      const fault = await loaders.threadFault();
      if (fault !== undefined) return chosen(await loaders.werift(log), fault, log);
      try {
        return chosen(await loaders.native(log), "it is the fastest available", log);
      } catch (error) {
        const why = `the native library cannot be loaded: ${errorMessage(error)}`;
        return chosen(await loaders.werift(log), why, log);
      }
    }
    default:
      return choice satisfies never;
  }
}

/** Names the backend that {@linkcode selectMeshBackend} returns. */
export function meshBackendName(choice: BackendChoice): WebRtcName {
  return choice === "auto" ? "werift" : choice;
}

/**
 * Loads the backend of a worker's links to other workers, which carry no files.
 *
 * @param selected The result of {@linkcode selectBackend}, which serves all other links.
 */
export async function selectMeshBackend(
  choice: BackendChoice,
  selected: LinkBackend,
  log: Log,
  loaders: BackendLoaders = LOADERS,
): Promise<LinkBackend> {
  if (meshBackendName(choice) === selected.name) return selected;
  const backend = await loaders.werift(log);
  log.write("info", "The mesh between workers uses the werift WebRTC backend");
  return backend;
}

/**
 * Preloads the native addon, for a process that is about to give up its FFI permission. {@linkcode
 * selectBackend} reports any failure later.
 */
export async function loadNativeCode(choice: BackendChoice): Promise<void> {
  if (choice === "auto" && await ownThreadFault() !== undefined) return;
  if (choice !== "werift") await loadLibrary().catch(() => undefined);
}

function chosen(backend: LinkBackend, why: string, log: Log): LinkBackend {
  log.write(
    "info",
    `Connections between clients and workers use the ${backend.name} WebRTC backend`,
    {
      rtc: backend.name,
      why,
    },
  );
  return backend;
}
