/** Tests the output of `discover --watch`: plain lines, JSON objects, or a live table. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { WatchScreen } from "../../../lib/cli/watch/watch_screen.ts";
import { BLANK_LIST } from "../../../lib/remote/room/room_change.ts";
import { isJobId } from "../../../lib/base/id.ts";
import type { Filters, WorkerList } from "../../../lib/protocol/worker/query.ts";
import type { WorkerView } from "../../../lib/protocol/worker/worker.ts";
import { metadataOf, peer } from "../../mesh/peers.ts";
import { type FakeIo, fakeIo, type FakeIoOptions } from "../fake_io.ts";

const NOON_MS = new Date(2026, 0, 31, 12, 3, 4).getTime();

function view(name: string, rest: Partial<WorkerView> = {}): WorkerView {
  return {
    peer_id: peer(name),
    incarnation: 1,
    status: "available",
    current_job: null,
    metadata: metadataOf(16_000),
    is_admin: false,
    alive: true,
    last_heard_ms: 340,
    ...rest,
  };
}

function list(workers: readonly WorkerView[], rest: Partial<WorkerList> = {}): WorkerList {
  return { ...BLANK_LIST, workers: [...workers], total_count: workers.length, ...rest };
}

function busy(): Partial<WorkerView> {
  const id = "job-12345678";
  if (!isJobId(id)) throw new Error(`Expected a job id, got ${id}`);
  return { status: "busy", current_job: { job_id: id, client_id: peer("laptop") } };
}

const LED = { admin_peer_id: peer("gpu-a"), term: 2 };
/** The replica's successive states. */
const STORY: readonly WorkerList[] = [
  list([view("gpu-a", { is_admin: true }), view("gpu-b")], LED),
  list([view("gpu-a", { is_admin: true }), view("gpu-b", busy())], LED),
  list([view("gpu-a", { alive: false }), view("gpu-b", busy())], {
    ...LED,
    stale: true,
    stale_ms: 3_200,
  }),
  list([view("gpu-b")], { admin_peer_id: peer("gpu-b"), term: 3 }),
  list([view("gpu-b", { metadata: metadataOf(1) }), view("gpu-c", { alive: false })], {
    admin_peer_id: peer("gpu-b"),
    term: 3,
  }),
];

/** Plays {@linkcode STORY} to a screen, one state a second. */
function show(
  options: FakeIoOptions & { json?: boolean; filters?: Filters; showsAdmin?: boolean } = {},
): FakeIo {
  const io = fakeIo(options);
  let at = 0;
  const screen = new WatchScreen(io, {
    json: options.json ?? false,
    showsAdmin: options.showsAdmin ?? true,
    filters: options.filters ?? {},
    clock: { now: () => instant(at * 1_000), wallMs: () => NOON_MS + at * 1_000 },
    list: () => STORY[at] ?? BLANK_LIST,
  });
  screen.handle({ type: "watching", worker: peer("gpu-a"), rtc: "native", tookMs: 32.4 });
  screen.handle({ type: "changed" });
  for (at = 1; at < STORY.length; at++) {
    if (at === 2) screen.handle({ type: "lost", worker: peer("gpu-a"), reason: "silent" });
    screen.handle({ type: "changed" });
  }
  at = STORY.length - 1;
  screen.close();
  return io;
}

Deno.test("without a terminal, each change is one line", () => {
  deepEqual(show().outLines, [
    "12:03:04 watching gpu-a (native connection, 32 ms)",
    "12:03:04 admin is gpu-a (term 2)",
    "12:03:04 gpu-a available",
    "12:03:04 gpu-b available",
    "12:03:05 gpu-b available → busy (job-12345678 from @laptop)",
    "12:03:06 lost gpu-a, looking for another worker: silent",
    "12:03:06 stale: no updates from the room for 3.2s",
    "12:03:06 gpu-a is not responding [stale for 3.2s]",
    "12:03:07 admin is gpu-b (term 3)",
    "12:03:07 up to date again",
    "12:03:07 gpu-b busy → available",
    "12:03:07 gpu-a left",
    "12:03:08 gpu-b has updated its properties",
    "12:03:08 gpu-c available, offline",
  ]);
});

Deno.test("without --verbose, only JSON mentions the admin", () => {
  const { outLines } = show({ showsAdmin: false });
  deepEqual(outLines, show().outLines.filter((line) => !line.includes("admin")));
  ok(!/admin|\*/.test(show({ showsAdmin: false, isTerminal: true }).drawn.join()));
  deepEqual(show({ showsAdmin: false, json: true }).outLines, show({ json: true }).outLines);
});

Deno.test("filters hide changes of workers that do not match", () => {
  const lines = show({ filters: { status: "busy" } }).outLines;
  deepEqual(lines.filter((line) => / gpu-b .*→/.test(line)), [
    "12:03:05 gpu-b available → busy (job-12345678 from @laptop)",
    "12:03:07 gpu-b busy → available",
  ]);
  ok(!lines.some((line) => /^[\d:]+ gpu-[ac] /.test(line)));
});

Deno.test("with --json, each change is one object that includes its staleness", () => {
  const io = show({ json: true, isTerminal: true });
  const events = io.outLines.map((line) => JSON.parse(line));
  equal(events.length, show().outLines.length);
  deepEqual(events[0], {
    event: "watching",
    time: new Date(NOON_MS).toISOString(),
    via: "replica",
    stale: false,
    stale_ms: 0,
    peer_id: "gpu-a",
    rtc: "native",
    took_ms: 32.4,
  });
  deepEqual(events[4], {
    event: "worker_changed",
    time: new Date(NOON_MS + 1_000).toISOString(),
    via: "replica",
    stale: false,
    stale_ms: 0,
    worker: view("gpu-b", busy()),
    before: { status: "available", current_job: null, alive: true },
  });
  deepEqual([events[6].event, events[6].stale, events[6].stale_ms], [
    "staleness_changed",
    true,
    3_200,
  ]);
  equal(io.drawn.length, 0);
});

Deno.test("on a terminal, the table updates in place above the latest changes", () => {
  const io = show({ isTerminal: true, columns: 100, rows: 24 });
  equal(io.outLines.length, 0);
  // deno-lint-ignore no-control-regex -- the cursor's movements are what is checked
  match(io.drawn[1] ?? "", /^\u001b\[\d+A\r/);
  match(io.drawn[0] ?? "", /gpu-a \* .* free/);
  match(io.drawn[1] ?? "", /gpu-b .* 16 GB +busy +@laptop +job-12345678/);
  const last = io.drawn.at(-1) ?? "";
  match(last, /gpu-c .* offline /);
  match(last, /admin gpu-b, answered by the local copy on gpu-a in 0\.0 ms/);
  equal(last.match(/12:03:0\d/g)?.length, 5);
  for (const text of io.drawn) ok(text.split("\n").length <= 24, text);
});
