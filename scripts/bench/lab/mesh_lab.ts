/** Runs a room of jobless workers in separate processes, for the mesh benchmarks. */

import { join } from "node:path";
import { z } from "zod";
import { WORKERS_MAX } from "../../../lib/base/limits.ts";
import { V8_FLAGS } from "../../../lib/base/v8_flags.ts";
import { type Line, Program } from "../../../lib/demo/lab/program.ts";
import { LOOPBACK, type Site } from "../../../lib/demo/lab/site.ts";
import { type RoomAccess, rtcChoiceSchema } from "../../../lib/settings/config.ts";
import { Stage } from "../../../tests/suites/system/harness/stage.ts";
import type { BenchOption } from "../bench.ts";

/** Timeout for a process to start and for a mesh to form. */
const TIMEOUT_MS = 180_000;

/** Time for a new mesh to settle, including the upgrade of its links to TLS. */
export const SETTLE_MS = 5_000;

/** The options of every mesh benchmark. */
export const MESH_OPTIONS: Readonly<Record<string, BenchOption>> = {
  workers: { value: "N", summary: "Workers in the room, up to 32 (default: 10)" },
  rtc: { value: "BACKEND", summary: "auto, native or werift (default: auto)" },
  direct: { value: "on|off", summary: "Whether links may move to TLS (default: on)" },
};

/** Reads {@linkcode MESH_OPTIONS}. */
export function meshOptions(options: ReadonlyMap<string, string>): MeshLabOptions {
  return {
    count: z.coerce.number().int().min(2).max(WORKERS_MAX).parse(options.get("workers") ?? "10"),
    rtc: rtcChoiceSchema.parse(options.get("rtc") ?? "auto"),
    isDirect: z.stringbool().parse(options.get("direct") ?? "on"),
  };
}

/** The number of workers and their WebRTC backend. */
export interface MeshLabOptions {
  readonly count: number;
  readonly rtc: z.infer<typeof rtcChoiceSchema>;
  /** Whether the workers have ports. Defaults to true. */
  readonly isDirect?: boolean;
  /** A network with the hosts `w1`, `w2` and so on. Defaults to loopback. */
  readonly site?: Site | undefined;
}

/** One worker without jobs. The first has the largest GPU, and so becomes admin. */
export interface MeshWorker {
  readonly peerId: string;
  readonly program: Program;
}

/** How the admin ends: a clean exit, SIGKILL, or SIGSTOP to simulate a power loss. */
export const adminEndSchema = z.enum(["leave", "kill", "freeze"]);

/** The total traffic and CPU time of all workers since they started. */
export interface LabTotals {
  readonly messages: number;
  readonly bytes: number;
  readonly heartbeats: number;
  readonly heartbeatBytes: number;
  readonly cpuMs: number;
}

/** Sums the workers' replies to `facts`. */
export function totalsOf(info: readonly Line[]): LabTotals {
  const sum = (name: string) => info.reduce((total, line) => total + Number(line[name]), 0);
  return {
    messages: sum("messages"),
    bytes: sum("bytes"),
    heartbeats: sum("heartbeats"),
    heartbeatBytes: sum("heartbeat_bytes"),
    cpuMs: sum("cpu_ms"),
  };
}

/** A room of jobless workers. */
export class MeshLab implements AsyncDisposable {
  readonly workers: readonly MeshWorker[];
  readonly #stage: Stage;

  private constructor(stage: Stage, workers: readonly MeshWorker[]) {
    this.#stage = stage;
    this.workers = workers;
  }

  /** The credentials for joining the room. */
  get room(): RoomAccess {
    return this.#stage.lab.room;
  }

  /** Starts the server and the workers. The workers do not join until {@linkcode form}. */
  static async open(
    { count, rtc, isDirect = true, site = LOOPBACK }: MeshLabOptions,
  ): Promise<MeshLab> {
    const stage = await Stage.open({ rtc, site });
    const { folder, lab } = stage;
    const workers = await Promise.all(Array.from({ length: count }, async (_, index) => {
      const program = new Program({
        script: join("scripts", "bench", "lab", "mesh_worker.ts"),
        args: [`w${index}`, String(48_000 - 1_000 * index), rtc, String(isDirect)],
        // The same flags as `deno task start` and the compiled program.
        env: { ...lab.environment, DENO_V8_FLAGS: V8_FLAGS },
        cwd: folder,
        within: site.within(`w${index + 1}`),
      });
      const line = await program.line(({ event }) => event === "loaded", "loaded", TIMEOUT_MS);
      return { program, peerId: String(line["peer_id"]) };
    }));
    return new MeshLab(stage, workers);
  }

  /** Tells `entering` to join at once, and returns the time until their mesh is complete. */
  async form(entering = this.workers): Promise<number> {
    const startedAt = performance.timeOrigin + performance.now();
    await Promise.all(entering.map(({ program }) => program.say("go")));
    const complete = ({ event, workers }: Line) =>
      event === "mesh_complete" && workers === entering.length;
    const lines = await this.#lines(complete, "mesh_complete", entering);
    return Math.max(...lines.map((line) => Number(line["at"]))) - startedAt;
  }

  /** Waits for each worker's first matching output line after its position in `since`. */
  async after(
    since: ReadonlyMap<MeshWorker, number>,
    wanted: (line: Line) => boolean,
    what: string,
  ): Promise<readonly Line[]> {
    return await this.#lines(wanted, what, [...since.keys()], since);
  }

  /** Returns each worker's current position in its output. */
  now(workers: readonly MeshWorker[]): ReadonlyMap<MeshWorker, number> {
    return new Map(workers.map((worker) => [worker, worker.program.lines.length]));
  }

  /** Traffic, CPU time and memory of each of `workers`. */
  async facts(workers: readonly MeshWorker[] = this.workers): Promise<readonly Line[]> {
    const since = this.now(workers);
    await Promise.all(workers.map(({ program }) => program.say("facts")));
    return await this.after(since, ({ event }) => event === "facts", "facts");
  }

  /**
   * Ends the admin (the first worker), and returns the milliseconds until all others follow the
   * second. Works once per lab.
   */
  async replaceAdmin(how: z.infer<typeof adminEndSchema>): Promise<number> {
    const [admin, ...others] = this.workers;
    const [successor] = others;
    if (admin === undefined || successor === undefined) throw new Error("Expected two workers");
    const follows = (peerId: string) => ({ event, admin_peer_id }: Line) =>
      event === "admin_elected" && admin_peer_id === peerId;
    await this.#lines(follows(admin.peerId), "the first admin", this.workers);
    const since = this.now(others);
    const wentAt = performance.timeOrigin + performance.now();
    switch (how) {
      case "leave":
        await admin.program.say("leave");
        break;
      case "kill":
        admin.program.signal("SIGKILL");
        break;
      case "freeze":
        admin.program.signal("SIGSTOP");
        break;
      default:
        how satisfies never;
    }
    const what = `that ${successor.peerId} leads`;
    const elected = await this.after(since, follows(successor.peerId), what);
    // A stopped process would not handle SIGTERM.
    if (how === "freeze") admin.program.signal("SIGKILL");
    return Math.max(...elected.map((line) => Number(line["at"]))) - wentAt;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.workers.map(({ program }) => program.end(3_000)));
    await this.#stage[Symbol.asyncDispose]();
  }

  async #lines(
    wanted: (line: Line) => boolean,
    what: string,
    workers: readonly MeshWorker[],
    since?: ReadonlyMap<MeshWorker, number>,
  ): Promise<readonly Line[]> {
    return await Promise.all(
      workers.map((worker) =>
        worker.program.line(wanted, what, TIMEOUT_MS, since?.get(worker) ?? 0)
      ),
    );
  }
}
