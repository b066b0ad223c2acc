/**
 * What a worker does as a client of other workers. That takes the client's code, which is a layer above: whoever
 * starts the worker hands it in.
 */

import type { JobId, PeerId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import type { SeenWorker } from "../../job/failover/job_survey.ts";
import type { CopyFromClient, CopyFromWorker } from "../../protocol/link/copy_message.ts";
import type { IceServer, LinkBackend } from "../../rtc/link/link.ts";
import type { RoomAccess } from "../config/config.ts";
import type { PeerIdentity } from "../config/credentials.ts";
import type { MountTable } from "../inputs/mount_table.ts";
import type { FileCache } from "../transfer/file_cache.ts";
import type { PassHolder } from "../../protocol/member/removal.ts";

/** What the worker lends to its client side. */
export interface CopyHost {
  readonly self: PeerId;
  readonly room: RoomAccess;
  readonly identity: PeerIdentity;
  readonly backend: LinkBackend;
  readonly iceServers: readonly IceServer[];
  /** The worker's folder. */
  readonly folder: string;
  readonly cache: FileCache;
  readonly mounts: MountTable;
  /** Bytes that the inputs of one job may have; as many as the disk takes where left out. */
  readonly inputsBytesMax?: number | undefined;
  /** For how many days a copy that may hold the only checkpoint is kept. */
  readonly keepDays?: number | undefined;
  readonly log: Log;
}

/** The copies that a worker keeps of other workers' jobs. */
export interface CopyKeeper {
  /** What the room is told of them. */
  readonly claims: readonly string[];
  /** Whether it has no copy, and is getting none. */
  readonly isIdle: boolean;
  /** Acts on the room as it looks now; `undefined` where the worker is cut off from it. */
  step(workers: readonly SeenWorker[] | undefined): void;
  /** Does as `client` wishes, if it owns such a job. Gives whether it does. */
  wish(client: PeerId, jobId: JobId, wish: "cancel" | "restart"): boolean;
  /** `client` has got the results of that run from here, as from a pool whose worker has left. */
  delivered(client: PeerId, runId: JobId): void;
  /** Drops the copies of those who have been put out of the room. */
  putOut(isOut: (owner: PassHolder) => boolean): void;
  /** Ends what is underway. The copies stay for the worker's next life. */
  stop(): Promise<void>;
}

/** Files that are to come from other workers. */
export interface Gathering {
  readonly request: Extract<CopyFromClient, { type: "files_gather" }>;
  readonly workers: readonly SeenWorker[];
  readonly signal: AbortSignal;
  tell(progress: Extract<CopyFromWorker, { type: "files_progress" }>): void;
}

/** The client side of a worker. */
export interface CopyClient {
  /** Takes up the copies of the worker's earlier lives. */
  openKeeper(host: CopyHost): Promise<CopyKeeper>;
  /** Fetches files to where the job's own transfer will find them. */
  gatherFiles(host: CopyHost, gathering: Gathering): Promise<void>;
}
