/** Measures whether workers grow with the jobs that they have run and the peers that they have met. Linux only. */

import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { z } from "zod";
import { bundleArguments } from "../../lib/base/bundled.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { SECOND_MS } from "../../lib/base/time.ts";
import type { Lab, LabWorker } from "../../lib/demo/lab/lab.ts";
import { LinkedSession } from "../../lib/remote/room/linked_session.ts";
import { Replica } from "../../lib/remote/room/replica.ts";
import { RoomWatch } from "../../lib/remote/room/room_watch.ts";
import { connect } from "../../mod.ts";
import { HANG_MS } from "../../tests/suites/system/harness/condition.ts";
import { type TrackerScene, trackerScene } from "../../tests/suites/system/harness/slow_tracker.ts";
import { Stage } from "../../tests/suites/system/harness/stage.ts";
import { rounded } from "../../tests/support/statistics.ts";
import type { Bench, Measurement } from "./bench.ts";
import { installBundle } from "./lab/bundles.ts";
import { heldResources } from "./lab/process_usage.ts";
import { borrowResultReader } from "../../lib/sleap/labels/result_reader.ts";

const RESIDENTS = ["admin", "other"];
/** Workers keep threads and links for a while after their last use. */
const SETTLE_MS = 40 * SECOND_MS;

/** Two workers stay for all rounds. A stand-in trainer takes no time. */
export const bench: Bench = {
  summary: "Heap, descriptors, threads and room state of workers after many jobs and joins",
  rounds: 10,
  options: {
    jobs: { value: "N", summary: "Jobs per round (default: 200)" },
    joins: { value: "N", summary: "New workers that join and leave, per round (default: 30)" },
  },
  async *run({ rounds, options }) {
    const countSchema = z.coerce.number().int().min(0);
    const jobs = countSchema.parse(options.get("jobs") ?? 200);
    const joins = countSchema.parse(options.get("joins") ?? 30);
    await using stack = new AsyncDisposableStack();
    const installed = await installBundle(stack);
    const stage = stack.use(await Stage.open({ bin: installed }));
    const scene = await trackerScene(stage, [], 0);
    const bin = await withMemoryProbe(installed);
    const residents = await stage.workers(
      RESIDENTS.map((name) => ({ name, bin, trainer: scene.trainer })),
    );
    // The laptop would otherwise start a thread for each download.
    stack.use(borrowResultReader());
    yield* measure(stage.lab, residents, { jobs: 0, joins: 0 });
    for (let round = 1; round <= rounds; round++) {
      await Promise.all([
        runJobs(stage, scene, { round, jobs }),
        joinAndLeave(stage.lab, { round, joins }),
      ]);
      await sleep(SETTLE_MS);
      yield* measure(stage.lab, residents, { jobs: round * jobs, joins: round * joins });
    }
  },
};

async function* measure(
  lab: Lab,
  workers: readonly LabWorker[],
  totals: Measurement,
): AsyncGenerator<Measurement> {
  for (const { name, program } of workers) {
    yield { ...totals, worker: name, ...await heldResources(program) };
  }
  yield { ...totals, ...await roomStateSize(lab) };
}

async function withMemoryProbe(installed: string): Promise<string> {
  const preload = `--preload=${import.meta.resolve("./lab/memory_probe.ts")}`;
  const args = bundleArguments(join(dirname(installed), "bundle")).toSpliced(1, 0, preload);
  const command = [Deno.execPath(), ...args].map((word) => `'${word}'`).join(" ");
  const path = `${installed}-probed`;
  const script = `#!/bin/sh\nDENO_V8_FLAGS=--expose-gc exec ${command} "$@"\n`;
  await Deno.writeTextFile(path, script, { mode: 0o755 });
  return path;
}

/** Each round has a new laptop, and each job its own connection and video. */
async function runJobs(
  stage: Stage,
  { model }: TrackerScene,
  { round, jobs }: { round: number; jobs: number },
): Promise<void> {
  const laptop = join(stage.folder, `laptop${round}`);
  Deno.env.set("SLEAP_RTC_HOME", laptop);
  const invite = String(stage.lab.environment["SLEAP_RTC_INVITE"]);
  let started = 0;
  await Promise.all(RESIDENTS.map(async (worker) => {
    while (started < jobs) {
      const folder = join(laptop, `study${started++}`);
      const video = join(folder, "cage.mp4");
      await Deno.mkdir(folder, { recursive: true });
      await Deno.writeTextFile(video, video);
      await using room = await connect({ invite });
      const output = join(folder, "predictions");
      const job = await room.track({ files: [video], models: [model], worker, output });
      await job.download();
    }
  }));
}

async function joinAndLeave(
  lab: Lab,
  { round, joins }: { round: number; joins: number },
): Promise<void> {
  for (let count = 0; count < joins; count++) {
    const visitors = await lab.addWorkers([{ name: `visitor-${round}-${count}`, gpuMemoryMb: 0 }]);
    for (const { program } of visitors) {
      await program.line(({ event }) => event === "mesh_complete", "its mesh", HANG_MS);
      await program.end();
    }
  }
}

/** Counts the changes that the admin sends to a new replica. */
async function roomStateSize({ room, identity }: Lab): Promise<Measurement> {
  await using stack = new AsyncDisposableStack();
  const sizes: number[] = [];
  const merge = stack.adopt(Replica.prototype.merge, (own) => void (Replica.prototype.merge = own));
  Replica.prototype.merge = function (changes) {
    sizes.push(...changes.map((change) => JSON.stringify(change).length));
    return merge.call(this, changes);
  };
  const signal = AbortSignal.timeout(HANG_MS);
  const options = { room, identity, rtc: "auto", iceServers: [], log: SILENT_LOG, signal } as const;
  const { session, backend } = stack.use(await LinkedSession.open(options));
  const synced = Promise.withResolvers<void>();
  const watch = new RoomWatch(session, backend, {
    ...options,
    hear: ({ type }) => type === "watching" && synced.resolve(),
  });
  stack.defer(() => watch.close());
  await Promise.race([synced.promise, watch.over]);
  signal.throwIfAborted();
  const bytes = sizes.reduce((sum, size) => sum + size, 0);
  return { room_changes: sizes.length, room_kb: rounded(bytes / 1e3) };
}
