/** Measures how long a worker's status change takes to reach every other replica. */

import { setTimeout as pause } from "node:timers/promises";
import { z } from "zod";
import { isPeerId } from "../../lib/base/id.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import type { Line } from "../../lib/demo/lab/program.ts";
import { selectBackend } from "../../lib/net/link/webrtc/backend.ts";
import type { RtcChoice } from "../../lib/settings/config.ts";
import { median, p99, rounded } from "../../tests/support/statistics.ts";
import type { Bench } from "./bench.ts";
import { MemberFlood } from "./lab/member_flood.ts";
import { MESH_OPTIONS, MeshLab, meshOptions, SETTLE_MS, totalsOf } from "./lab/mesh_lab.ts";

/** Makes one change at a time in an otherwise idle room, after a warm-up that is not counted. */
export const bench: Bench = {
  summary: "Time until a status change is in every replica",
  rounds: 100,
  options: {
    ...MESH_OPTIONS,
    pause: { value: "MS", summary: "Between two changes (100 if left out; 0 measures a flood)" },
    flood: { value: "yes", summary: "Meanwhile a member floods the first worker with questions" },
  },
  async *run({ rounds, options }) {
    const wanted = meshOptions(options);
    const pauseMs = z.coerce.number().min(0).max(60_000).parse(options.get("pause") ?? "100");
    await using lab = await MeshLab.open(wanted);
    await lab.form();
    const warmUp = Math.max(2 * wanted.count, Math.ceil(rounds / 10));
    for (let round = 0; round < warmUp; round++) await changeMs(lab, round);
    await using floods = new AsyncDisposableStack();
    const flood = options.has("flood") ? await floodFirst(lab, wanted.rtc, floods) : undefined;
    await pause(SETTLE_MS);
    const before = totalsOf(await lab.facts());
    const times: number[] = [];
    for (let round = 0; round < rounds; round++) {
      await pause(pauseMs);
      const ms = rounded(await changeMs(lab, warmUp + round));
      times.push(ms);
      yield { round: round + 1, workers: wanted.count, ms };
    }
    const after = totalsOf(await lab.facts());
    const messages = after.messages - before.messages;
    const bytes = after.bytes - before.bytes;
    const beats = after.heartbeats - before.heartbeats;
    const beatBytes = after.heartbeatBytes - before.heartbeatBytes;
    yield {
      workers: wanted.count,
      p50_ms: rounded(median(times)),
      p99_ms: rounded(p99(times)),
      max_ms: rounded(Math.max(...times)),
      messages_per_change: rounded((messages - beats) / rounds),
      bytes_per_change: Math.round((bytes - beatBytes) / rounds),
      // Summed over all workers, including heartbeats in the same period.
      cpu_ms_per_change: rounded((after.cpuMs - before.cpuMs) / rounds),
      messages,
      bytes,
      rounds,
      ...flood?.counts,
    };
  },
};

async function floodFirst(
  { room, workers: [first] }: MeshLab,
  rtc: RtcChoice,
  owner: AsyncDisposableStack,
): Promise<MemberFlood> {
  if (first === undefined || !isPeerId(first.peerId)) throw new Error("Expected a worker to flood");
  const backend = await selectBackend(rtc, SILENT_LOG);
  owner.defer(() => backend.dispose());
  return owner.use(new MemberFlood(first.peerId, room, backend));
}

/** Changes the next worker's status, and returns the time until all others have seen it. */
async function changeMs(lab: MeshLab, turn: number): Promise<number> {
  const author = lab.workers[turn % lab.workers.length];
  if (author === undefined) throw new Error("Expected a worker to change its status");
  const status = turn % (2 * lab.workers.length) < lab.workers.length ? "busy" : "available";
  const others = lab.workers.filter((worker) => worker !== author);
  const seen = lab.now(others);
  const set = lab.now([author]);
  await author.program.say(`status ${status}`);
  const sees = (line: Line) =>
    line["event"] === "saw_status" && line["author"] === author.peerId && line["status"] === status;
  const [[change], sights] = await Promise.all([
    lab.after(set, ({ event }) => event === "set_status", "set_status"),
    lab.after(seen, sees, `that ${author.peerId} is ${status}`),
  ]);
  return Math.max(...sights.map((line) => Number(line["at"]))) - Number(change?.["at"]);
}
