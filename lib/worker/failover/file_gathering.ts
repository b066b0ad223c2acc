/** Fetches a leased job's files from other workers that have them and are no farther away than its client. */

import { join } from "node:path";
import type { PeerId } from "../../base/id.ts";
import { SECOND_MS } from "../../base/time.ts";
import { shortestRoundTripMs } from "../../remote/room/round_trip.ts";
import { Session } from "../../remote/room/session.ts";
import { WorkerClient, type WorkerReach } from "../../remote/room/worker_client.ts";
import {
  chooseSources,
  type FileSource,
  GATHER_BYTES_MIN,
} from "../../files/core/source_choice.ts";
import { measureLeftovers, setAside } from "../../files/transfer/file_destination.ts";
import type { SeenWorker } from "../../keeper/core/presence.ts";
import type { RoomKeeperOptions } from "../../keeper/room_keeper.ts";
import type { SessionPoolOptions } from "../../keeper/session_pool.ts";
import { removeTree } from "../../os/folder_content.ts";
import type {
  CopyFromClient,
  CopyFromWorker,
  FileGrant,
} from "../../protocol/link/copy_message.ts";

/** Maximum number of workers queried. Higher: more links for one job. */
const QUERIED_MAX = 10;
/** Timeout per worker. Higher: a hung worker delays the upload for longer. */
const ANSWER_MS = 3 * SECOND_MS;
/** Bytes between two progress reports to the client. */
const PROGRESS_EVERY_BYTES = 8e6;
/** Staging folder for incomplete files, relative to the worker's folder. */
export const GATHERED_FOLDER = "gathered";

/** The worker that gathers files. */
export type CopyHost = SessionPoolOptions & Pick<RoomKeeperOptions, "self" | "folder" | "cache">;

export interface Gathering {
  readonly request: Extract<CopyFromClient, { type: "files_gather" }>;
  readonly workers: readonly SeenWorker[];
  readonly signal: AbortSignal;
  tell(progress: Extract<CopyFromWorker, { type: "files_progress" }>): void;
}

interface Source extends FileSource {
  readonly worker: PeerId;
  readonly link: WorkerClient;
}

/**
 * Fetches files into the worker's partial uploads, where the client's own transfer finds them.
 *
 * @throws {Error} If the server is unreachable or a transfer fails. The client sends the rest.
 */
export async function gatherFiles(host: CopyHost, gathering: Gathering): Promise<void> {
  const { workers, signal, request: { hint, job_id, round_trip_ms } } = gathering;
  const grants = await missingFiles(host, gathering.request.grants);
  const asked = workers.filter(({ alive }) => alive)
    .map(({ peer_id }) => peer_id).filter((worker) => worker !== host.self)
    .toSorted((one, other) => Number(other === hint) - Number(one === hint)).slice(0, QUERIED_MAX);
  const bytes = grants.reduce((sum, grant) => sum + grant.bytes, 0);
  if (asked.length === 0 || bytes < GATHER_BYTES_MIN) return;
  await using links = new AsyncDisposableStack();
  const options = { ...host, signal };
  const session = links.adopt(await Session.open(options), (opened) => opened.close());
  const reach = { session, backend: host.backend, options };
  const query = { type: "files_query", job_id, grants } as const;
  const answers = await Promise.all(
    asked.map((worker) =>
      ask(worker, query, { reach, links }).catch((error: unknown) => {
        host.log.write("info", `Cannot list the files on ${worker}: ${String(error)}`, { job_id });
        return [];
      })
    ),
  );
  for (const source of chooseSources(answers.flat(), round_trip_ms)) {
    const its = grants.filter(({ sha256 }) => source.files.includes(sha256));
    if (its.length > 0) await fetchFrom(source, its, { host, gathering });
  }
}

/** Returns the distinct files that are neither cached nor over 90% uploaded already. */
async function missingFiles(host: CopyHost, grants: readonly FileGrant[]): Promise<FileGrant[]> {
  const missing = new Map<string, FileGrant>();
  for (const grant of grants) {
    const entry = { ...grant, path: grant.sha256 };
    const { wantedBytes } = await measureLeftovers(join(host.folder, "parts"), [entry]);
    if (wantedBytes > 0.9 * grant.bytes || await host.cache.has(entry)) continue;
    missing.set(grant.sha256, grant);
  }
  return [...missing.values()];
}

async function ask(
  worker: PeerId,
  query: Parameters<WorkerClient["ask"]>[0],
  { reach, links }: { reach: WorkerReach; links: AsyncDisposableStack },
): Promise<Source[]> {
  const options = { ...reach.options, dialMs: [ANSWER_MS] };
  const link = links.use(await WorkerClient.open(worker, { ...reach, options }));
  const { files } = await link.ask(query, "files_had", ANSWER_MS);
  if (files.length === 0) return [];
  const probe = () => link.ask({ type: "job_alive" }, "job_alive", ANSWER_MS);
  return [{ worker, link, files, roundTripMs: await shortestRoundTripMs(probe) }];
}

async function fetchFrom(
  { worker: from, link }: Source,
  grants: FileGrant[],
  { host, gathering: { request: { job_id }, tell } }: { host: CopyHost; gathering: Gathering },
): Promise<void> {
  const staging = join(host.folder, GATHERED_FOLDER, job_id);
  const folder = join(staging, "files");
  const wanted = { files: grants.map(({ bytes, sha256 }) => ({ path: sha256, bytes, sha256 })) };
  let reportedBytes = -Infinity;
  try {
    await Deno.mkdir(staging, { recursive: true, mode: 0o700 });
    await link.fetch({ type: "files_fetch", job_id, grants }, {
      folder,
      partsFolder: join(staging, "parts"),
      accepts: (offered) => JSON.stringify(offered) === JSON.stringify(wanted),
      progress: (bytes, bytes_max) => {
        if (bytes < bytes_max && bytes - reportedBytes < PROGRESS_EVERY_BYTES) return;
        reportedBytes = bytes;
        tell({ type: "files_progress", job_id, from, bytes, bytes_max });
      },
    });
  } finally {
    await setAside(wanted, folder, join(host.folder, "parts"));
    await removeTree(staging);
  }
}
