/** Defines what a worker is started with, and what it reports once it is ready. */

import type { PeerId, RoomId } from "../base/id.ts";
import type { Log } from "../base/log.ts";
import type { BackendName, IceServer } from "../net/link/lifecycle/link.ts";
import type { PathMap } from "../protocol/job/mount.ts";
import type { RtcChoice } from "../settings/config.ts";
import type { PeerIdentity } from "../settings/credentials.ts";
import type { FolderGuardOptions } from "./folder_guard.ts";
import type { ShutdownPolicy } from "./jobs/shutdown_policy.ts";
import type { ShutdownWaits } from "./shutdown_waits.ts";
import type { WorkerInfo } from "./worker_description.ts";

/** The options that only repeat a flag or a setting. */
export interface WorkerSettings {
  readonly rtc: RtcChoice;
  /** The lab's webhook, if this worker posts to it. */
  readonly webhook?: string | undefined;
  /** Whether it manages a pool, or a pool has started it. A pool needs its folders on a share. */
  readonly isInPool: boolean;
  /** Whether the trainer must pass a self-test before the worker accepts jobs. */
  readonly isTrainerTried: boolean;
  /** Whether idle slots keep a Python with the trainer imported. */
  readonly keepsStandbys: boolean;
  /** If false, jobs use none of the shortcuts. */
  readonly usesShortcuts: boolean;
  /** Maps path prefixes in labels to paths on this worker. */
  readonly maps: readonly PathMap[];
  readonly iceServers: readonly IceServer[];
  /** TCP port for direct connections: 0 for any free port, undefined for none. */
  readonly directPort: number | undefined;
  /** Size of the input cache. Default: 20 GB. */
  readonly cacheBytesMax?: number;
  /** Maximum upload size per job. By default, only the disk limits it. */
  readonly inputsBytesMax?: number | undefined;
  /** How long downloaded results are kept. */
  readonly keepDays?: number | undefined;
}

/** Everything that a worker is started with. */
export interface WorkerOptions extends WorkerInfo, WorkerSettings {
  readonly identity: PeerIdentity;
  /** Holds its persistent data. Only one worker may use it at a time. */
  readonly folder: string;
  /** The installation's folder, for the room's ledger and the worker's timeline. */
  readonly home: string;
  /** Called once, when the worker has joined its room and knows whether its trainer works. */
  readonly ready: (info: WorkerReady) => void;
  readonly log: Log;
  /** What happens to running jobs at shutdown. */
  readonly leaving: ShutdownPolicy;
  /**
   * Starts a graceful shutdown: new jobs are refused, running ones are handled per `leaving`, and
   * what it keeps is handed over.
   */
  readonly signal: AbortSignal;
  /** Forces the shutdown: running jobs are ended at once, and their clients are told. */
  readonly secondInterrupt: AbortSignal;
  /** Limits and logs the waits of the shutdown. The caller runs the worker under its `guard`. */
  readonly waits: ShutdownWaits;
  /** Exits the process if its folder is replaced. Without it, the folder is not watched. */
  readonly abandon?: FolderGuardOptions["abandon"];
}

/** A worker that has joined its room. */
export interface WorkerReady {
  readonly peer_id: PeerId;
  readonly room_id: RoomId;
  /** Absent if the room has no name. */
  readonly room_name?: string;
  readonly rtc: BackendName;
}
