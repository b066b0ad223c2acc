/**
 * Tests `discover --watch` and `discover --from` with real processes, including the loss of the
 * admin.
 */

import assert from "node:assert/strict";
import { z } from "zod";
import type { Line, Program } from "../../../lib/demo/lab/program.ts";
import { workerListSchema } from "../../../lib/protocol/worker/query.ts";
import { HANG_MS } from "./harness/condition.ts";
import { slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";

/** The latency that `--watch` promises. */
const SEEN_MS = 1_000;

const workerEventSchema = z.object({
  worker: z.object({ peer_id: z.string(), status: z.string(), alive: z.boolean() }),
});

function isWorker(line: Line, peerId: string, status: string): boolean {
  const decoded = workerEventSchema.safeParse(line);
  return decoded.success && decoded.data.worker.peer_id === peerId &&
    decoded.data.worker.status === status;
}

function watching(program: Program, peerId: string, limitMs: number): Promise<Line> {
  const wanted = ({ event, peer_id }: Line) => event === "watching" && peer_id === peerId;
  return program.line(wanted, `that it watches ${peerId}`, limitMs);
}

Deno.test("e2e: a watch sees a status change within a second, and survives the admin", () =>
  onStage("auto", async (stage) => {
    const trainer = await slowTrainer(stage);
    const [admin, next] = await stage.workers([{ name: "gpu-a" }, { name: "gpu-b", trainer }]);
    assert.ok(admin !== undefined && next !== undefined);
    const watch = stage.lab.start(["discover", "--watch", "--json"]);
    const first = await watching(watch, admin.peerId, HANG_MS);
    assert.equal(first["via"], "replica");
    for (const { peerId } of [admin, next]) {
      await watch.line((line) => isWorker(line, peerId, "available"), `${peerId} free`, SEEN_MS);
    }
    const file = await stage.package();
    const client = stage.train(file, [
      ...await slowTraining(stage, 4),
      "--worker",
      "gpu-b",
    ]);
    await client.line(({ event }) => event === "leased", "its lease", HANG_MS);
    await watch.line((line) => isWorker(line, next.peerId, "reserved"), "reserved", SEEN_MS);
    await client.line(({ event }) => event === "started", "its start", HANG_MS);
    await watch.line((line) => isWorker(line, next.peerId, "busy"), "busy", SEEN_MS);

    const from = watch.lines.length;
    admin.program.signal("SIGKILL");
    await watch.line(
      ({ event, peer_id }) => event === "lost" && peer_id === admin.peerId,
      "that the admin is lost",
      HANG_MS,
      from,
    );
    await watching(watch, next.peerId, HANG_MS);
    await watch.line(
      ({ event, admin_peer_id }) => event === "admin_changed" && admin_peer_id === next.peerId,
      "that there is a new admin",
      HANG_MS,
      from,
    );
    await endsWith(client, 0, HANG_MS);
    await watch.line(
      (line) => isWorker(line, next.peerId, "available"),
      "that the worker is free again",
      SEEN_MS,
      from,
    );
    watch.signal("SIGINT");
    await endsWith(watch, 0, 5_000);
  }));

Deno.test("e2e: a worker that is not the admin answers, and names the admin", () =>
  onStage("werift", async (stage) => {
    const [admin, other] = await stage.workers([{ name: "gpu-a" }, { name: "gpu-b" }]);
    assert.ok(admin !== undefined && other !== undefined);
    const args = ["discover", "--from", "gpu-b", "--rtc", "werift", "--json"];
    const { stdout } = await endsWith(stage.lab.start(args), 0);
    const answer = workerListSchema.extend({ via: z.string(), peer_id: z.string() })
      .parse(JSON.parse(stdout));
    assert.deepEqual(
      [answer.via, answer.peer_id, answer.admin_peer_id, answer.total_count, answer.stale],
      ["worker", other.peerId, admin.peerId, 2, false],
    );
  }));
