/**
 * Tests queries by relay, link and replica, and watch failover, with real nodes and a real server.
 */

import assert from "node:assert/strict";
import { Failure } from "../../../lib/base/failure.ts";
import type { PeerId } from "../../../lib/base/id.ts";
import type { LinkSample } from "../../../lib/remote/room/link_rates.ts";
import type { LinkedOptions } from "../../../lib/remote/room/linked_session.ts";
import { RoomWatch, type WatchEvent } from "../../../lib/remote/room/room_watch.ts";
import type { Session } from "../../../lib/remote/room/session.ts";
import { WorkerClient } from "../../../lib/remote/room/worker_client.ts";
import { WorkerWatch } from "../../../lib/remote/room/worker_watch.ts";
import { sendToPeer } from "../../../lib/net/room/link_sending.ts";
import { newJobId } from "../../../lib/os/random_ids.ts";
import type { LinkMessage } from "../../../lib/protocol/link/link_message.ts";
import type { FromWorker } from "../../../lib/protocol/link/link_message.ts";
import {
  type Filters,
  filtersSchema,
  type WorkerList,
} from "../../../lib/protocol/worker/query.ts";
import type { Metadata } from "../../../lib/protocol/worker/worker.ts";
import { ANY } from "../../mesh/queued.ts";
import { eventually, until } from "../../support/condition.ts";
import { MemoryRoom } from "./memory_room.ts";

const WORKERS: readonly Metadata[] = [
  { tags: ["gpu", "fast"], properties: { gpu_memory_mb: 24_000, gpu_model: "A5000", cuda: 12 } },
  { tags: ["gpu"], properties: { gpu_memory_mb: 16_000, gpu_model: "RTX 3090", cuda: 11 } },
  { tags: [], properties: { gpu_memory_mb: 0, mounts: ["data"] } },
];

/** Starts a watch, and returns it with its events once it is attached to a worker. */
async function watching(
  room: MemoryRoom,
  session: Session,
  options: LinkedOptions,
  from?: PeerId,
): Promise<{ watch: RoomWatch; events: WatchEvent[] }> {
  const events: WatchEvent[] = [];
  const watch = new RoomWatch(session, room.backend, {
    ...options,
    from,
    hear: (event) => events.push(event),
  });
  await until("a watched worker", () => events.some(({ type }) => type === "watching"));
  return { watch, events };
}

/** Runs `body` with a link to `worker`. */
async function withLink(
  room: MemoryRoom,
  worker: PeerId,
  session: Session,
  options: LinkedOptions,
  body: (link: WorkerClient, lost: Promise<Failure>) => Promise<void>,
): Promise<void> {
  const lost = Promise.withResolvers<Failure>();
  const handlers = { lost: lost.resolve };
  const link = await WorkerClient.open(
    worker,
    { backend: room.backend, session, options },
    handlers,
  );
  try {
    await body(link, lost.promise);
  } finally {
    link.close("The test is done");
    await lost.promise;
  }
}

/** Zeroes the ages, which are all that may differ between query paths. */
function substance(list: WorkerList): unknown {
  return {
    ...list,
    stale_ms: 0,
    workers: list.workers.map((view) => ({ ...view, last_heard_ms: 0 })),
  };
}

Deno.test("filters give the same result by relay, by link and from the replica", () =>
  MemoryRoom.with(WORKERS, async (room) => {
    const [, w1] = room.workers;
    assert.ok(w1 !== undefined);
    w1.tell([{ status: "busy", current_job: null }]);
    const table: [filters: Record<string, unknown>, listed: string][] = [
      [{}, "w0 w1 w2"],
      [{ status: "available" }, "w0 w2"],
      [{ status: "busy" }, "w1"],
      [{ min_gpu_memory_mb: 16_000 }, "w0 w1"],
      [{ tags: ["gpu"] }, "w0 w1"],
      [{ tags: ["gpu", "fast"] }, "w0"],
      [{ properties: { gpu_model: "A5000" } }, "w0"],
      [{ properties: { gpu_model: { $eq: "A5000" } } }, "w0"],
      [{ properties: { gpu_model: { $ne: "A5000" } } }, "w1 w2"],
      [{ properties: { cuda: { $gte: 12 } } }, "w0"],
      [{ properties: { cuda: { $lte: 11 } } }, "w1"],
      [{ properties: { cuda: { $gt: 11 } } }, "w0"],
      [{ properties: { cuda: { $lt: 12 } } }, "w1"],
      [{ properties: { cuda: { $in: [10, 11, 12] } } }, "w0 w1"],
      [{ properties: { status: "busy", cuda: { $gte: 1 } } }, "w1"],
      [{ properties: { mounts: { $eq: ["data"] } } }, "w2"],
      [{ status: "available", min_gpu_memory_mb: 1, tags: ["fast"] }, "w0"],
    ];
    const whole = (views: readonly { status: string }[]) =>
      views.filter(({ status }) => status === "busy").length === 1;
    await room.withClient((relayed, options) =>
      room.withClient(async (watcher, own) => {
        const admin = room.workers[0]?.view.admin;
        assert.ok(admin !== undefined);
        const { watch } = await watching(room, watcher, own);
        await until("the status in the replica", () => whole(watch.list({}).workers));
        await withLink(room, admin, relayed, options, async (link) => {
          for (const [given, listed] of table) {
            const filters: Filters = filtersSchema.parse(given);
            const relay = await relayed.discover(filters);
            assert.equal(relay.via, "admin");
            const names = relay.list.workers.map(({ peer_id }) => peer_id.slice(0, 2));
            assert.equal(names.join(" "), listed, JSON.stringify(given));
            const byLink = await link.discover(filters);
            assert.deepEqual(substance(byLink), substance(relay.list), JSON.stringify(given));
            const byReplica = watch.list(filters);
            assert.deepEqual(substance(byReplica), substance(relay.list), JSON.stringify(given));
          }
        });
        await watch.close();
      })
    );
  }));

Deno.test("a worker that is not the admin answers and names the admin", () =>
  MemoryRoom.with(WORKERS.slice(0, 2), (room) =>
    room.withClient(async (session, options) => {
      const [admin, other] = room.workers.map(({ view }) => view.self);
      assert.ok(other !== undefined);
      await withLink(room, other, session, options, async (link) => {
        const list = await link.discover({});
        assert.deepEqual([list.admin_peer_id, list.total_count], [admin, 2]);
      });
    })));

Deno.test("a watch follows changes, and moves to another worker when its worker leaves", () =>
  MemoryRoom.with(WORKERS, (room) =>
    room.withClient(async (session, options) => {
      const [w0, w1, w2] = room.workers;
      assert.ok(w0 !== undefined && w1 !== undefined && w2 !== undefined);
      const { watch, events } = await watching(room, session, options);
      assert.equal(watch.worker, w0.view.self);
      const statusOf = (worker: typeof w0) =>
        watch.list({}).workers.find(({ peer_id }) => peer_id === worker.view.self)?.status;
      w1.tell([{ status: "busy", current_job: null }]);
      await until("the new status", () => statusOf(w1) === "busy");

      await room.leave(w0);
      await until("another watched worker", () => watch.worker === w1.view.self);
      await until("a new admin", () => watch.list({}).admin_peer_id === w1.view.self);
      assert.equal(watch.list({}).stale, false);
      const told = events.flatMap((event) =>
        event.type === "watching" || event.type === "lost"
          ? [`${event.type} ${event.worker.slice(0, 2)}`]
          : []
      );
      assert.deepEqual(told, ["watching w0", "lost w0", "watching w1"]);
      w2.tell([{ status: "busy", current_job: null }]);
      await until("a later status", () => statusOf(w2) === "busy");
      await watch.close();
    })));

Deno.test("a job that gives up before its replica has caught up leaves the queue", () =>
  MemoryRoom.with(WORKERS.slice(0, 1), (room) =>
    room.withClient(async (session, options) => {
      const worker = room.workers[0]?.view.self;
      assert.ok(worker !== undefined);
      const cancel = new AbortController();
      const request = { jobId: newJobId(), needs: ANY, refused: assert.fail };
      const own = { ...options, request, signal: cancel.signal, changed: () => cancel.abort() };
      await assert.rejects(WorkerWatch.open(worker, room.backend, session, own), {
        name: "AbortError",
      });
      await withLink(room, worker, session, options, async (link) => {
        assert.deepEqual((await link.discover({})).waiting ?? [], []);
      });
    })));

Deno.test("a watch can receive measurements of the worker's links", () =>
  MemoryRoom.with(WORKERS, (room) =>
    room.withClient(async (session, options) => {
      const [w0, w1, w2] = room.workers.map(({ view }) => view.self);
      const measures: LinkSample[] = [];
      const asking = new RoomWatch(session, room.backend, {
        ...options,
        hear: () => {},
        measured: (measure) => measures.push(measure),
      });
      const measure = await eventually("a measurement", () => measures[0]);
      assert.deepEqual([measure.self, measure.worker], [session.peerId, w0]);
      assert.deepEqual(measure.own.map(({ peer_id, path }) => [peer_id, path]), [[w0, "host"]]);
      const reported = measure.reported.map(({ peer_id, role }) => `${role} ${peer_id}`).sort();
      assert.deepEqual(reported, [`client ${session.peerId}`, `worker ${w1}`, `worker ${w2}`]);
      await asking.close();
    })));

Deno.test("a worker answers a question about its links at most once a second", () =>
  MemoryRoom.with(WORKERS.slice(0, 1), (room) =>
    room.withClient(async (session, options) => {
      const [w0] = room.workers;
      assert.ok(w0 !== undefined);
      let answers = 0;
      const lost = Promise.withResolvers<Failure>();
      const handlers = {
        message: ({ type }: FromWorker) => void (answers += type === "link_report" ? 1 : 0),
        lost: lost.resolve,
      };
      const link = await WorkerClient.open(w0.view.self, {
        backend: room.backend,
        session,
        options,
      }, handlers);
      for (let asked = 0; asked < 20; asked++) link.say({ type: "link_query" });
      // Answers are ordered, so every link report arrives before this one.
      await link.discover({});
      assert.equal(answers, 1);
      link.close("The test is done");
      await lost.promise;
    })));

Deno.test("a client that does not read is dropped", () =>
  MemoryRoom.with(WORKERS.slice(0, 1), (room) =>
    room.withClient(async (session, options) => {
      const { watch, events } = await watching(room, session, options);
      room.backend.bufferedBytes = 2 * 1024 * 1024;
      room.workers[0]?.tell([{ status: "busy", current_job: null }]);
      const lost = await eventually(
        "the end of the link",
        () => events.find(({ type }) => type === "lost"),
      );
      assert.match(lost.type === "lost" ? lost.reason : "", /receiving updates too slowly/);
      await watch.close();
    })));

Deno.test("without a worker, a watch waits and reports a stale list", () =>
  MemoryRoom.with(WORKERS.slice(0, 1), (room) =>
    room.withClient(async (session, options) => {
      const [only] = room.workers;
      assert.ok(only !== undefined);
      await room.leave(only);
      const events: WatchEvent[] = [];
      const hear = (event: WatchEvent) => void events.push(event);
      const watch = new RoomWatch(session, room.backend, { ...options, hear });
      await until("that it waits", () => events.some(({ type }) => type === "waiting"));
      const { stale, total_count } = watch.list({});
      assert.deepEqual([stale, total_count, watch.worker], [true, 0, undefined]);
      await watch.close();
    })));

Deno.test("a client that sends worker messages loses its link and changes nothing", () =>
  MemoryRoom.with(WORKERS.slice(0, 2), (room) =>
    room.withClient(async (session, options) => {
      const [w0] = room.workers;
      assert.ok(w0 !== undefined);
      const before = w0.view;
      const forbidden: LinkMessage[] = [
        { type: "leave", incarnation: 1 },
        { type: "state_broadcast", changes: [] },
        { type: "state_request", heads: [], held: {}, wants: [] },
        { type: "watch_refused", reason: "I am no worker" },
      ];
      for (const message of forbidden) {
        await withLink(room, before.self, session, options, async (link, lost) => {
          sendToPeer(link.link, message);
          assert.match(
            (await lost).message,
            new RegExp(`${message.type} is not a message that a client may send`),
          );
          await assert.rejects(link.discover({}), Failure);
        });
      }
      const { admin, term, heads, links } = w0.view;
      assert.deepEqual([admin, term, heads, links], [
        before.admin,
        before.term,
        before.heads,
        before.links,
      ]);
    })));
