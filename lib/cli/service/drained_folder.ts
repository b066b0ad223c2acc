/** Finds the worker that `drain` means, which may be a service's. */

import { isPeerId, type PeerId } from "../../base/id.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { haveOneKey } from "../../protocol/name/identity.ts";
import { type ServiceFolders, serviceWorkers } from "../../service/service_manager.ts";
import { installationFolder, loadConfig } from "../../settings/config.ts";
import { loadIdentity, type PeerIdentity } from "../../settings/credentials.ts";
import { MaintenanceNote } from "../../worker/maintenance_note.ts";
import { isWorkerRunning } from "../../worker/worker_folder.ts";
import { findPlace } from "../setup/worker_place.ts";
import { NATIVE_MANAGER } from "./this_host.ts";

/** The options of `drain` that select a worker. */
export interface DrainTarget {
  readonly name: string | undefined;
  readonly folder: string | undefined;
  readonly gpus: readonly number[];
  readonly end: boolean;
}

/**
 * Returns the folder of the worker that this user would start with the same options. If none runs
 * there, a service's worker comes first, because it may have another folder or account.
 *
 * @throws {UsageError} If there is no such worker, or several services have one.
 */
export async function findDrainedFolder(
  { name, folder, gpus, end }: DrainTarget,
  folders: ServiceFolders,
): Promise<string> {
  const config = await loadConfig({
    ...(name === undefined ? {} : { "worker.name": { value: name, from: "--name" } }),
    ...(folder === undefined ? {} : { "worker.folder": { value: folder, from: "--folder" } }),
  }, folders.env);
  const home = installationFolder(folders.env);
  const own = await loadIdentity(home);
  const identity = { peerIdOf: (one: string) => workerOf(one, own) };
  const place = await findPlace({ gpus, config, home, identity });
  const exists = isVisibleSync(place.folder);
  if (exists && (folder !== undefined || await isWorkerRunning(place.folder))) return place.folder;
  const isAny = name === undefined && gpus.length === 0;
  const services = (folder === undefined ? await serviceWorkers(NATIVE_MANAGER, folders) : [])
    .filter((one) => isAny || identity.peerIdOf(one.name) === identity.peerIdOf(place.name))
    .map((one) => one.folder).filter((path) => isVisibleSync(path));
  const [service, ...others] = new Set(services);
  if (others.length > 0) {
    throw new UsageError(
      `Several services have a worker. Choose one with --folder: ${services.join(", ")}`,
    );
  }
  if (service === undefined) {
    if (exists) return place.folder;
    throw new UsageError(
      `No worker folder found at ${place.folder}. Use the same --name, --gpu or --folder that ` +
        "the worker was started with, or sudo for the service of another account.",
    );
  }
  // A worker that was drained while it ran may have been stopped since.
  const isOwnMeant = end && isDrained(place.folder) && !isDrained(service);
  return isOwnMeant ? place.folder : service;
}

function isDrained(folder: string): boolean {
  return new MaintenanceNote(folder).exists();
}

/** Returns the peer ID of this installation's worker with the given name or ID. */
function workerOf(name: string, identity: Pick<PeerIdentity, "peerIdOf">): PeerId {
  const isOwnId = isPeerId(name) && haveOneKey(name, identity.peerIdOf("self"));
  return isOwnId ? name : identity.peerIdOf(name);
}
