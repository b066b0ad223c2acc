/** Compares the signaling server's traffic with the mesh on and off, for the same workload. */

import { join, resolve } from "node:path";
import { z } from "zod";
import { WORKERS_MAX } from "../../lib/base/limits.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { LinkedSession } from "../../lib/remote/room/linked_session.ts";
import { RoomWatch } from "../../lib/remote/room/room_watch.ts";
import { Lab } from "../../lib/demo/lab/lab.ts";
import { KnownRoomFile } from "../../lib/net/room/known_room.ts";
import type { WorkerList } from "../../lib/protocol/worker/query.ts";
import { loadIdentity } from "../../lib/settings/credentials.ts";
import { writeSamplePackage } from "../../lib/sleap/labels/sample/label_writer.ts";
import type { Bench, Measurement } from "./bench.ts";
import { type Traffic, TrafficMeter } from "./lab/traffic_meter.ts";
import { metricsTokenArgs } from "../../tests/support/server_metrics.ts";

const WAIT_MS = 120_000;
/** A status display that refreshes every second, for a minute. */
const REFRESHES = 60;
const UNITS = ["requests", "upgrades", "messages", "bytes"] as const;
const PARTS = [
  "start",
  "first_command",
  "discover",
  "discover_after_pause",
  "train",
  "monitor",
  "all",
] as const;

interface Workload {
  readonly workers: number;
  /** The number of `discover` commands, and of jobs, to run. */
  readonly commands: number;
  readonly bin: string | undefined;
}

/** Real workers and commands, with one line for each part of the workload and one for the sum. */
export const bench: Bench = {
  summary: "Server traffic with the mesh on and off",
  rounds: 5,
  options: {
    workers: { value: "N", summary: "Workers in the room (default: 5)" },
    bin: { value: "PATH", summary: "An installed program (default: the sources)" },
  },
  async *run({ rounds, options }) {
    const workers = z.coerce.number().int().min(1).max(WORKERS_MAX)
      .parse(options.get("workers") ?? "5");
    const bin = options.get("bin");
    const workload = { workers, commands: rounds, bin: bin && resolve(bin) };
    const off = await runWorkload(workload, false);
    const on = await runWorkload(workload, true);
    for (const part of PARTS) {
      yield { part, ...compare(off[part], on[part]) };
    }
  },
};

function compare(off: Traffic, on: Traffic): Measurement {
  return Object.fromEntries(UNITS.flatMap((unit) => [
    [`${unit}_off`, off[unit]],
    [`${unit}_on`, on[unit]],
    ...off[unit] === 0
      ? []
      : [[`${unit}_saved_percent`, Math.floor(100 * (off[unit] - on[unit]) / off[unit])]],
  ]));
}

async function runWorkload({ workers, commands, bin }: Workload, hasMesh: boolean) {
  await using cleanup = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
  cleanup.defer(() => Deno.remove(folder, { recursive: true }));
  const serverEnvironment = { ENABLE_ROOM_REGISTRY: String(hasMesh) };
  const lab = await Lab.open(folder, "auto", bin, {
    serverEnvironment,
    serverArgs: metricsTokenArgs(folder),
  });
  cleanup.defer(() => lab.close());
  const meter = cleanup.use(await TrafficMeter.open(lab.room.server));
  const start = (line: string, env = {}) =>
    lab.start(line.split(" "), { SLEAP_RTC_SERVER: meter.url, ...env });
  // The laptop must not learn of the room from the workers' folder.
  const laptop = join(folder, "laptop");
  const run = async (line: string) => {
    const program = start(line, { SLEAP_RTC_HOME: laptop });
    const { success } = await program.exited(WAIT_MS);
    if (!success) throw new Error(`\`${line}\` failed: ${program.text.stderr}`);
  };
  const repeat = (command: (round: number) => Promise<void>) =>
    meter.measure(async () => {
      for (let round = 0; round < commands; round++) await command(round);
    });
  const sample = { frames: 4, seed: 1, width: 32, height: 32 };
  await writeSamplePackage(join(folder, "labels.pkg.slp"), sample);

  const parts = {
    start: await meter.measure(async () => {
      for (let count = 1; count <= workers; count++) {
        const gpu = `--name gpu-${count} --gpu-memory 24GB`;
        const worker = start(`worker --json --runner demo --drain-timeout 0 ${gpu}`);
        const done = hasMesh ? "mesh_complete" : "ready";
        await worker.line(({ event }) => event === done, done, WAIT_MS);
      }
    }),
    first_command: await meter.measure(() => run("discover")),
    discover: await repeat(() => run("discover")),
    discover_after_pause: await repeat(() => {
      expireMemberCheck(lab, laptop);
      return run("discover");
    }),
    train: await repeat((round) => run(`train labels.pkg.slp --runner demo --output run-${round}`)),
    monitor: await meter.measure(() =>
      monitor(lab, { server: meter.url, home: laptop, workers, hasMesh })
    ),
  };
  const sum = (unit: keyof Traffic) =>
    Object.values(parts).reduce((total, part) => total + part[unit], 0);
  const all = {
    requests: sum("requests"),
    upgrades: sum("upgrades"),
    messages: sum("messages"),
    bytes: sum("bytes"),
  };
  return { ...parts, all };
}

/** Makes the next command check for removed members, as the first one after ten minutes does. */
function expireMemberCheck({ room }: Lab, home: string): void {
  const file = new KnownRoomFile(home, room.roomId, SILENT_LOG);
  const key = z.string().parse(file.read()?.room_key);
  file.update(key, (known) => ({ ...known, checked_minute: undefined }));
}

/** With a mesh, a client reads a replica, as `top` does. Without one, it has to poll the server. */
async function monitor(
  lab: Lab,
  { server, home, workers, hasMesh }: {
    server: string;
    home: string;
    workers: number;
    hasMesh: boolean;
  },
) {
  const options = {
    room: { ...lab.room, server },
    identity: await loadIdentity(home),
    rtc: "auto",
    iceServers: [],
    log: SILENT_LOG,
    signal: AbortSignal.timeout(WAIT_MS),
  } as const;
  await using cleanup = new AsyncDisposableStack();
  const { session, backend } = cleanup.use(await LinkedSession.open(options));
  let refresh = async (): Promise<WorkerList> => (await session.discover({})).list;
  if (hasMesh) {
    const synced = Promise.withResolvers<void>();
    const watch: RoomWatch = new RoomWatch(session, backend, {
      ...options,
      hear: () => watch.list({}).workers.length === workers && synced.resolve(),
    });
    cleanup.defer(() => watch.close());
    await Promise.race([synced.promise, watch.over]);
    refresh = () => Promise.resolve(watch.list({}));
  }
  for (let count = 0; count < REFRESHES; count++) {
    const listed = (await refresh()).workers.length;
    if (listed !== workers) throw new Error(`Listed ${listed} workers instead of ${workers}`);
  }
}
