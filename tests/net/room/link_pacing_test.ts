/**
 * Tests, in virtual time, that senders that pace themselves are never blocked, however much they
 * send.
 */

import { deepEqual, equal, ok } from "node:assert/strict";
import { Bucket } from "../../../lib/base/bucket.ts";
import { HOUR_MS, instant, SECOND_MS } from "../../../lib/base/time.ts";
import { PacedQueue } from "../../../lib/net/link/paced_queue.ts";
import { messageCost } from "../../../lib/net/room/link_budget.ts";
import { WorkerAllowance } from "../../../lib/net/room/link_pacing.ts";
import { LinkReader } from "../../../lib/net/room/link_reader.ts";
import type { Hello } from "../../../lib/protocol/link/hello.ts";
import {
  type LinkMessage,
  readBetweenWorkers,
  readFromClient,
  readFromWorker,
} from "../../../lib/protocol/link/link_message.ts";
import { Timeline } from "../../suites/sim/base/timeline.ts";
import { helloOf } from "./hellos.ts";

const LATENCY_MS = 40;
const QUERY = '{"type":"query_workers","request_id":"a","filters":{}}';
/** The budget that released workers enforce, which no update can change. */
const RELEASED_BUDGET = { capacity: 5_000, perSecond: 500 };
const RELEASED_COSTS = [
  ["task_query", 20],
  ["task_offer", 5],
  ["task_news", 1],
  ["job_fetch", 1],
  ["copy_watch", 20],
  ["copy_fetch", 20],
  ["files_query", 100],
  ["files_fetch", 100],
  ["ledger_news", 5],
  ["query_workers", 50],
] as const satisfies readonly (readonly [LinkMessage["type"], number])[];

function scene() {
  const timeline = new Timeline();
  const clock = { now: () => instant(timeline.now) };
  const timers = {
    set(delayMs: number, callback: () => void) {
      let isCancelled = false;
      timeline.after(delayMs, () => isCancelled || callback());
      return () => void (isCancelled = true);
    },
  };
  const queue = (allowance: WorkerAllowance, send: (text: string) => void) =>
    new PacedQueue(allowance, timers, send);
  return { timeline, clock, queue };
}

for (const [type, cost] of RELEASED_COSTS) {
  Deno.test(`two processes that each send 10,000 of ${type} stay within a released worker's budget`, () => {
    const { timeline, clock, queue } = scene();
    const budget = new Bucket(RELEASED_BUDGET, instant(0));
    const outcomes = { taken: 0, refused: 0 };
    const receive = (text: string) =>
      outcomes[
        budget.take(cost + text.length / 16_384, instant(timeline.now)) ? "taken" : "refused"
      ]++;
    for (const allowance of [new WorkerAllowance(clock), new WorkerAllowance(clock)]) {
      for (let link = 0; link < 10; link++) {
        const paced = queue(allowance, receive);
        for (let at = 0; at < 1_000; at++) paced.push(QUERY, messageCost(type, QUERY.length));
      }
    }
    timeline.run(2 * HOUR_MS);
    deepEqual(outcomes, { taken: 20_000, refused: 0 });
  });
}

Deno.test("a backlog keeps its order, and does not hold up another link to the same worker", () => {
  const { timeline, clock, queue } = scene();
  const allowance = new WorkerAllowance(clock);
  const sent: string[] = [];
  const [bulk, other] = [0, 1].map(() => queue(allowance, (text) => sent.push(text)));
  const backlog = Array.from({ length: 1_000 }, (_, at) => String(at));
  backlog.forEach((text, at) => bulk?.push(text, at % 2 === 0 ? 50 : 1));
  other?.push("question", 100);
  timeline.run(SECOND_MS);
  ok(sent.includes("question") && sent.length < 200);
  timeline.run(HOUR_MS);
  deepEqual(sent.filter((text) => text !== "question"), backlog);
  equal(bulk?.heldLength, 0);
});

Deno.test("a closing link sends a short backlog once, and drops the rest of a long one", () => {
  const { timeline, clock, queue } = scene();
  const allowance = new WorkerAllowance(clock);
  const sent: string[] = [];
  const paced = queue(allowance, (text) => sent.push(text));
  allowance.pause(SECOND_MS);
  for (
    const [text, cost] of [["done", 1], ["record_update", 1], ["query", 100], ["late", 1]] as const
  ) {
    paced.push(text, cost);
  }
  deepEqual(sent, []);
  paced.close();
  timeline.run(HOUR_MS);
  deepEqual(sent, ["done", "record_update"]);
});

/**
 * Polls a worker from 30 processes on one machine for two minutes. Returns each one's answer count,
 * and the reasons for any blocks.
 */
function pollTogether({ obeysPauses }: { obeysPauses: boolean }) {
  const { timeline, clock, queue } = scene();
  const reader = new LinkReader(clock, () => {});
  const hello: Hello = { ...helloOf("a"), role: "client" };
  const blocks: string[] = [];
  const answers = Array.from({ length: 30 }, () => 0);
  for (const process of answers.keys()) {
    const allowance = new WorkerAllowance(clock);
    const hear = (text: string) => {
      const heard = readFromWorker(text);
      if (!obeysPauses || heard.is !== "message" || heard.message.type !== "link_pause") return;
      allowance.pause(heard.message.duration_ms);
    };
    const link = {
      hello,
      bufferedBytes: 0,
      sendPaced: (text: string) => timeline.after(LATENCY_MS, () => hear(text)),
      close: (reason: string) => void blocks.push(reason),
    };
    const paced = queue(allowance, (text) =>
      timeline.after(LATENCY_MS, () => {
        if (reader.read(link, hello, text, readFromClient) === undefined) return;
        answers[process] = (answers[process] ?? 0) + 1;
        timeline.after(SECOND_MS, ask);
      }));
    const ask = () => paced.push(QUERY, messageCost("query_workers", QUERY.length));
    ask();
  }
  timeline.run(120 * SECOND_MS);
  return { answers, blocks };
}

Deno.test("thirty commands on one machine are slowed down, and not blocked", () => {
  ok(pollTogether({ obeysPauses: false }).blocks.length > 0);
  const { answers, blocks } = pollTogether({ obeysPauses: true });
  deepEqual(blocks, []);
  ok(Math.min(...answers) >= 30, answers.join());
});

Deno.test("a released keeper, which does not pace itself, may take a hundred tasks a second", () => {
  const { timeline, clock } = scene();
  const reader = new LinkReader(clock, () => {});
  const hello: Hello = { ...helloOf("a"), role: "worker" };
  const blocks: string[] = [];
  const link = {
    hello,
    bufferedBytes: 0,
    sendPaced() {},
    close: (why: string) => blocks.push(why),
  };
  const perTask = [
    '{"type":"task_query","tasks":[["job-aaaaaaaaaaaat1","proof"]]}',
    '{"type":"task_query","query":0}',
    '{"type":"task_news","tasks":[]}',
  ];
  let read = 0;
  for (let task = 0; task < 10_000; task++) {
    timeline.run(10 * task);
    for (const text of perTask) if (reader.read(link, hello, text, readBetweenWorkers)) read++;
  }
  deepEqual([read, blocks], [30_000, []]);
});
