/**
 * Runs a signaling server, a room and workers as real processes on this machine, for the demo,
 * benchmarks and system tests.
 */

import { join } from "node:path";
import { isPeerId, type PeerId } from "../../base/id.ts";
import { WORKERS_MAX } from "../../base/limits.ts";
import { SILENT_LOG } from "../../base/log.ts";
import { addMs, MINUTE_MS } from "../../base/time.ts";
import { createRoom } from "../../remote/room/room_api.ts";
import { Session } from "../../remote/room/session.ts";
import { systemClock } from "../../os/clock.ts";
import { decodeInvite, encodeInvite } from "../../protocol/signal/invite.ts";
import type { RoomAccess, RtcChoice } from "../../settings/config.ts";
import { loadIdentity, newRoomSecret, type PeerIdentity } from "../../settings/credentials.ts";
import { type Line, Program } from "./program.ts";
import { LOOPBACK, type Place, SERVER_PLACE, type Site } from "./site.ts";

/**
 * The timeout for each step of a lab, such as a process's start. Higher: a hang is reported later.
 * Lower: the demo fails on a slow or busy computer, where a step can take over a minute.
 */
export const STEP_MS_MAX = 5 * MINUTE_MS;

const LIST_POLL_MS = 25;
/** The worker options that decide what happens to its jobs when it exits. */
const LEAVING_OPTIONS = ["--drain-timeout", "--leave-jobs"];

export interface LabWorkerOptions {
  readonly name: string;
  readonly gpuMemoryMb: number;
  /** Default: the lab's backend. */
  readonly rtc?: RtcChoice;
  /** The worker's options that select a trainer. Default: the demo trainer. */
  readonly trainer?: readonly string[];
  /** Default: false, because the workers share one machine and its few cores. */
  readonly keepsStandby?: boolean;
  /** Overrides the lab's executable. */
  readonly bin?: string;
}

export interface LabWorker {
  readonly name: string;
  readonly peerId: PeerId;
  readonly program: Program;
}

/** Overrides for a lab that does not run on loopback, or whose server needs other settings. */
export interface LabOverrides {
  readonly site?: Site;
  /** Extra environment variables for the server. */
  readonly serverEnvironment?: Readonly<Record<string, string>>;
  /** Extra options of `signal`. */
  readonly serverArgs?: readonly string[];
}

/** A running lab. Closing it stops every process that it started. */
export class Lab {
  readonly folder: string;
  readonly room: RoomAccess;
  readonly identity: PeerIdentity;
  readonly workers: LabWorker[] = [];
  readonly #rtc: RtcChoice;
  readonly #launch: LaunchContext;
  /** Every process started in this room, including workers that never became ready. */
  readonly #started: Program[] = [];
  #server: Program;

  private constructor(
    launch: LaunchContext,
    parts: { room: RoomAccess; identity: PeerIdentity; rtc: RtcChoice; server: Program },
  ) {
    this.folder = launch.folder;
    this.room = parts.room;
    this.identity = parts.identity;
    this.#rtc = parts.rtc;
    this.#launch = launch;
    this.#server = parts.server;
  }

  /**
   * Starts a server on a free port with its data in `folder`, and creates a room.
   *
   * @param bin The executable to run. Default: this program.
   */
  static async open(
    folder: string,
    rtc: RtcChoice,
    bin?: string,
    { site = LOOPBACK, serverEnvironment = {}, serverArgs = [] }: LabOverrides = {},
  ): Promise<Lab> {
    const home = join(folder, "home");
    await Deno.mkdir(home, { recursive: true, mode: 0o700 });
    const launch = { folder, bin, site, serverEnvironment, serverArgs };
    const server = startServer(launch, 0);
    try {
      const url = String((await readyLine(server))["url"]);
      const room = site.isReachable
        ? await createRoomHere(url)
        : await createRoomThere(launch, url);
      const identity = await loadIdentity(home);
      return new Lab(launch, { room, identity, rtc, server });
    } catch (error) {
      await server.end();
      throw error;
    }
  }

  /** The current signaling server process. */
  get server(): Program {
    return this.#server;
  }

  /** The environment for joining the room. Secrets go here, never in arguments. */
  get environment(): Readonly<Record<string, string>> {
    const { server, roomId, token, secret } = this.room;
    return {
      ...baseEnvironment(this.folder),
      SLEAP_RTC_STANDBY: "off",
      SLEAP_RTC_INVITE: encodeInvite({ server, room_id: roomId, token, secret }),
    };
  }

  /** Starts workers in parallel, and resolves when all have joined. */
  async addWorkers(options: readonly LabWorkerOptions[]): Promise<readonly LabWorker[]> {
    const started = options.map((worker) => this.#start(worker));
    const workers = await Promise.all(started.map(async ({ name, program }) => {
      const peerId = String((await readyLine(program))["peer_id"]);
      if (!isPeerId(peerId)) throw new Error(`${name} printed an invalid peer ID: ${peerId}`);
      return { name, peerId, program };
    }));
    this.workers.push(...workers);
    return workers;
  }

  /**
   * Waits until each worker is connected to all the others, and returns their `mesh_complete`
   * lines.
   */
  async meshed(workers: readonly LabWorker[], limitMs: number): Promise<readonly Line[]> {
    const complete = ({ event, workers: count }: Line) =>
      event === "mesh_complete" && count === workers.length;
    const what = `that the mesh of ${workers.length} is complete`;
    return await Promise.all(workers.map(({ program }) => program.line(complete, what, limitMs)));
  }

  /**
   * Waits until discovery lists exactly `workers` as alive. A worker's entry may arrive a moment
   * after its link.
   *
   * @throws {Error} If that takes longer than `limitMs`.
   */
  async listed(
    workers: readonly LabWorker[],
    limitMs: number,
    signal: AbortSignal,
    { mayServerAnswer = true } = {},
  ): Promise<void> {
    const wanted = workers.map(({ peerId }) => peerId).sort().join();
    await using session = await Session.open({
      room: this.room,
      identity: this.identity,
      log: SILENT_LOG,
      signal,
    });
    const deadline = addMs(systemClock.now(), limitMs);
    for (;;) {
      signal.throwIfAborted();
      const { list, via } = await session.discover({});
      const living = list.workers.filter(({ alive }) => alive).map(({ peer_id }) => peer_id);
      if (living.sort().join() === wanted && (via === "admin" || mayServerAnswer)) return;
      if (systemClock.now() > deadline) {
        throw new Error(
          `The room listed ${living.join()} instead of ${wanted} after ${limitMs} ms`,
        );
      }
      await new Promise((resolve) => setTimeout(resolve, LIST_POLL_MS));
    }
  }

  /** Kills the server with SIGKILL. */
  async killServer(): Promise<void> {
    this.#server.signal("SIGKILL");
    await this.#server.end();
  }

  /** Restarts the server at the same address, killing it first if it is running. */
  async restartServer(): Promise<void> {
    const port = Number(new URL(this.room.server).port);
    await this.killServer();
    this.#server = startServer(this.#launch, port);
    await readyLine(this.#server);
  }

  /** Stops every process, the server last. */
  async close(): Promise<void> {
    await Promise.all(this.#started.map((program) => program.end()));
    await this.#server.end();
  }

  /**
   * Starts a process with the room's environment, in the lab's folder.
   *
   * @param bin Overrides the lab's executable.
   */
  start(
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
    place: Place = SERVER_PLACE,
    bin: string | undefined = this.#launch.bin,
  ): Program {
    const program = new Program({
      args,
      within: this.#launch.site.within(place),
      env: { ...this.environment, ...env },
      cwd: this.folder,
      bin,
    });
    this.#started.push(program);
    return program;
  }

  #start({ name, gpuMemoryMb, ...options }: LabWorkerOptions): { name: string; program: Program } {
    const { rtc = this.#rtc, trainer = ["--runner", "demo"] } = options;
    const gpu = ["--gpu-memory", String(gpuMemoryMb), "--gpu-model", "none (demo)"];
    // Closing the lab should not wait for trainings.
    const drain = trainer.some((word) => LEAVING_OPTIONS.includes(word))
      ? []
      : ["--drain-timeout", "0"];
    const args = ["worker", "--json", "--rtc", rtc, ...trainer, "--name", name, ...gpu, ...drain];
    const env = options.keepsStandby ? { SLEAP_RTC_STANDBY: "on" } : {};
    return { name, program: this.start(args, env, name, options.bin) };
  }
}

function baseEnvironment(folder: string): Record<string, string> {
  return { SLEAP_RTC_HOME: join(folder, "home"), SLEAP_RTC_LOG: "json", NO_COLOR: "1" };
}

/** What is needed to start a process before the room exists. */
interface LaunchContext {
  readonly folder: string;
  readonly bin: string | undefined;
  readonly site: Site;
  readonly serverEnvironment: Readonly<Record<string, string>>;
  readonly serverArgs: readonly string[];
}

function startServer(
  { folder, bin, site, serverEnvironment, serverArgs }: LaunchContext,
  port: number,
): Program {
  const data = join(folder, "server");
  const address = ["--host", site.serverHost, "--port", String(port)];
  const args = ["signal", "--json", ...address, "--data", data, "--store", "sqlite", ...serverArgs];
  const within = site.within(SERVER_PLACE);
  const env = { ...baseEnvironment(folder), ...serverEnvironment };
  return new Program({ args, env, cwd: folder, bin, within });
}

async function createRoomHere(server: string): Promise<RoomAccess> {
  const { roomId, token } = await createRoom(server, { name: "lab", maxWorkers: WORKERS_MAX });
  return { server, roomId, token, secret: newRoomSecret() };
}

/** Creates a room from a process beside the server, which this process cannot reach. */
async function createRoomThere(
  { folder, bin, site }: LaunchContext,
  url: string,
): Promise<RoomAccess> {
  const args = ["create-room", "--server", url, "--json"];
  const within = site.within(SERVER_PLACE);
  const program = new Program({ args, env: baseEnvironment(folder), cwd: folder, bin, within });
  const { invite } = await program.line(({ invite }) => invite !== undefined, "a room", STEP_MS_MAX)
    .finally(() => program.end());
  const decoded = decodeInvite(String(invite));
  if (!decoded.ok) throw new Error(`create-room did not print a valid invite: ${decoded.reason}`);
  const { server, room_id: roomId, token, secret } = decoded.value;
  return { server, roomId, token, secret };
}

function readyLine(program: Program): Promise<Line> {
  return program.line(({ event }) => event === "ready", "its ready line", STEP_MS_MAX);
}
