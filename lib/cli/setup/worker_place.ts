/** Determines a worker's name and folder from its flags, its settings and this computer's past. */

import { join, resolve } from "node:path";
import { Failure } from "../../base/failure.ts";
import { isPeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { namesIn } from "../../os/folder_content.ts";
import { machineId } from "../../os/machine_id.ts";
import { fromStartFolder } from "../../os/start_folder.ts";
import {
  bindingIn,
  haveOneKey,
  labelOf,
  PEER_NAME_LENGTH_MAX,
} from "../../protocol/name/identity.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import type { Config } from "../../settings/config.ts";
import type { PeerIdentity } from "../../settings/credentials.ts";
import {
  type HostIdentity,
  type HostNames,
  readHostNames,
  saveHostName,
} from "../../worker/host_names.ts";
import { isWorkerRunning, lastIncarnation } from "../../worker/worker_folder.ts";

/** Maximum number of earlier workers in a warning. */
const NAMED_MAX = 3;
/** How much of a host name is kept before a number. The rest is left for the GPUs' numbers. */
const STEM_LENGTH_MAX = 20;

/** A worker's name, and the folder that persists across its restarts. */
export interface WorkerPlace {
  readonly name: string;
  readonly folder: string;
}

type ListedWorker = Pick<WorkerView, "peer_id" | "incarnation" | "alive">;

/** What a worker's place depends on. */
export interface PlaceRequest {
  /** The numbers of its GPUs, or none for all. */
  readonly gpus: readonly number[];
  readonly config: Config;
  /** The data folder. */
  readonly home: string;
  readonly identity: Pick<PeerIdentity, "peerIdOf">;
  /** Default: this computer. */
  readonly host?: HostIdentity;
  /** Lists the room's workers. Absent if there is no room to ask yet. */
  readonly listWorkers?: (() => Promise<readonly ListedWorker[]>) | undefined;
}

/** Returns the place of a worker that has been started here before. */
export async function findPlace(request: PlaceRequest): Promise<WorkerPlace> {
  const named = request.config.get("worker.name")?.value;
  if (named !== undefined) return placeOf(named, request);
  const host = await hostOf(request);
  const { current, own: [own, other], all } = await readHostNames(request.home, host);
  const known = current ?? (other === undefined ? own : undefined);
  return placeOf(known ?? unusedName(host, all, request), request);
}

/**
 * Returns the place of a worker that is about to start. Without a configured name, it keeps the one
 * that this computer has had, even if its host name is new.
 *
 * @throws {Failure} If that name was copied from another computer, whose worker is online.
 */
export async function claimPlace(
  request: PlaceRequest,
  log: Log,
): Promise<WorkerPlace> {
  const named = request.config.get("worker.name")?.value;
  if (named !== undefined) return placeOf(named, request);
  const host = await hostOf(request);
  const names = await readHostNames(request.home, host);
  const { current, isInherited } = names;
  // A worker that still runs shows that its hardware was not replaced, but renamed.
  const isKnown = current !== undefined &&
    (!isInherited || await isStopped(placeOf(current, request)));
  const name = isKnown ? current : await nameForNewHost(host, names, request, log);
  const place = placeOf(name, request);
  if (names.foreign.includes(name) && await isStopped(place)) {
    await refuseIfOnline(place, request, { hasRunHere: names.own.includes(name), log });
  }
  await saveHostName(request.home, host, name, log);
  return place;
}

/**
 * On disk, a cloned computer looks like the original with a new network card, so only the room can
 * tell them apart. Its list may be outdated after a power cut, so this never renames the worker.
 */
async function refuseIfOnline(
  { name, folder }: WorkerPlace,
  { listWorkers, identity }: PlaceRequest,
  { hasRunHere, log }: { readonly hasRunHere: boolean; readonly log: Log },
): Promise<void> {
  const workers = await listWorkers?.().catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    log.write("warning", `Cannot check whether another computer runs ${name}. ${error.message}`);
    return [];
  });
  const online = workers?.find(({ peer_id, alive }) =>
    alive && peer_id === identity.peerIdOf(name)
  );
  if (online === undefined) return;
  // The room has not noticed yet that this computer's last process has ended.
  if (hasRunHere && online.incarnation === await lastIncarnation(folder)) return;
  throw new Failure(
    "no_place",
    `The worker ${name} is already online on another computer, from which this disk or home folder ` +
      "was probably copied. Start this worker with its own --name. If this computer replaces that " +
      "one, stop the worker there, and try again in a minute.",
  );
}

async function nameForNewHost(
  host: HostIdentity,
  { own, all }: HostNames,
  request: PlaceRequest,
  log: Log,
): Promise<string> {
  const { hostname } = host;
  const [earlier] = own;
  // A worker that still runs is in another container on this computer.
  if (earlier !== undefined && own.length === 1 && await isStopped(placeOf(earlier, request))) {
    log.write("info", `The host name is now ${hostname}. The worker keeps the name ${earlier}.`);
    return earlier;
  }
  const name = unusedName(host, all, request);
  if (name !== hostname) {
    log.write(
      "warning",
      `Another computer has used the host name ${hostname} with this data folder, so this worker ` +
        `starts as ${name}. To choose its name, restart with --name.`,
    );
    return name;
  }
  const fresh = placeOf(hostname, request);
  // Earlier releases kept no record.
  if (!request.config.get("worker.folder") && pathExistsSync(fresh.folder)) return hostname;
  const stopped = new Map<string, string>();
  for (const place of [...all.map((one) => placeOf(one, request)), ...await unrecorded(request)]) {
    const isOther = place.name !== fresh.name && pathExistsSync(place.folder);
    if (isOther && await isStopped(place)) stopped.set(place.folder, place.name);
  }
  if (stopped.size === 0) return hostname;
  const listed = [...stopped].slice(0, NAMED_MAX).map(([folder, name]) => `${name} (${folder})`);
  const more = stopped.size > NAMED_MAX ? ` and ${stopped.size - NAMED_MAX} more` : "";
  log.write(
    "warning",
    `${fresh.name} starts as a new worker. Earlier workers have used this data folder: ` +
      `${listed.join(", ")}${more}. If one was this computer under another host name, restart ` +
      "with --name and that name, to get its jobs and results back.",
  );
  return hostname;
}

/** Returns the host name, with a number if it is the name of another computer's worker. */
function unusedName(
  { hostname }: HostIdentity,
  used: readonly string[],
  request: PlaceRequest,
): string {
  if (!used.includes(hostname)) return hostname;
  for (let number = 2;; number++) {
    const name = `${labelOf(hostname).slice(0, STEM_LENGTH_MAX)}-${number}`;
    // A worker with --name has a folder, but no record.
    const peerId = request.identity.peerIdOf(placeOf(name, request).name);
    if (!used.includes(name) && !pathExistsSync(join(request.home, "workers", peerId))) return name;
  }
}

/** Returns the workers in default folders, whose names are their IDs without the key's part. */
async function unrecorded({ home, identity }: PlaceRequest): Promise<WorkerPlace[]> {
  const workers = join(home, "workers");
  return (await namesIn(workers)).toSorted().flatMap((id) =>
    isPeerId(id) && bindingIn(id) !== "" && haveOneKey(id, identity.peerIdOf("self"))
      ? { name: id.slice(0, -bindingIn(id).length), folder: join(workers, id) }
      : []
  );
}

async function isStopped({ folder }: WorkerPlace): Promise<boolean> {
  return !pathExistsSync(folder) || !await isWorkerRunning(folder);
}

async function hostOf({ host }: PlaceRequest): Promise<HostIdentity> {
  return host ?? { hostname: Deno.hostname(), machine: await machineId() };
}

/**
 * Workers on one machine share its settings, so a configured name or folder gets the GPU numbers
 * appended. Values from the command line are used unchanged.
 */
function placeOf(baseName: string, { gpus, config, home, identity }: PlaceRequest): WorkerPlace {
  const sorted = [...new Set(gpus)].toSorted((one, other) => one - other);
  const suffix = sorted.length === 0 ? "" : `gpu${sorted.join("-")}`;
  const name = suffix === "" || config.get("worker.name")?.from === "--name"
    ? baseName
    : `${baseName.slice(0, Math.max(1, PEER_NAME_LENGTH_MAX - suffix.length - 1))}-${suffix}`;
  const folder = config.get("worker.folder");
  if (folder === undefined) return { name, folder: join(home, "workers", identity.peerIdOf(name)) };
  const path = folder.from === "--folder" ? folder.value : join(folder.value, suffix);
  return { name, folder: resolve(fromStartFolder(path)) };
}
