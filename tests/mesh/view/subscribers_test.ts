/**
 * Tests clients that watch a worker: what they receive, when they are dropped, and that they do not
 * affect the mesh.
 */

import assert from "node:assert/strict";
import { isLinkId, type LinkId } from "../../../lib/base/id.ts";
import type { Effect } from "../../../lib/mesh/step/effect.ts";
import { CHANGES_PER_MESSAGE } from "../../../lib/mesh/replica/change_batch.ts";
import { SUBSCRIBERS_MAX, WATCH_MS } from "../../../lib/mesh/view/subscribers.ts";
import type { SubscriberMessage, WatchReport } from "../../../lib/protocol/link/watch_message.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { pending } from "../../suites/sim/referee/convergence.ts";
import { checkTranscript, Transcript } from "../../suites/sim/story/transcript.ts";
import { newMachine } from "../../suites/sim/world/machine.ts";
import type { Watcher } from "../../suites/sim/world/surroundings.ts";
import { World } from "../../suites/sim/world/world.ts";
import { peer } from "../peers.ts";

await automergeReady();

/** A converged room of two workers that records what w0 sends to its subscribers. */
class Lab {
  readonly told: { readonly linkId: LinkId; readonly message: SubscriberMessage }[] = [];
  readonly dropped: LinkId[] = [];
  readonly #watcher: Watcher | undefined;
  readonly world: World = new World({
    seed: 1,
    gpuMemoryMb: [8_000, 24_000],
    watcher: {
      stepped: (life, input, effects) => {
        if (life.peerId === "w0") effects.forEach((effect) => this.#note(effect));
        this.#watcher?.stepped(life, input, effects);
      },
    },
  });

  constructor(watcher?: Watcher) {
    this.#watcher = watcher;
    for (const machine of this.world.machines) this.world.start(machine);
    this.pass(3_000);
    assert.equal(pending(this.world), undefined);
  }

  pass(durationMs: number): void {
    this.world.timeline.run(this.world.timeline.now + durationMs);
  }

  watch(client: string, heads: readonly string[] = []): LinkId {
    const linkId = linkOf(client);
    this.world.worker("w0").take({ type: "watched", linkId, peerId: peer(client), heads });
    return linkId;
  }

  /** Returns the messages sent since the last call. */
  news(): SubscriberMessage[] {
    return this.told.splice(0).map(({ message }) => message);
  }

  #note(effect: Effect): void {
    if (effect.type === "tell_subscriber") this.told.push(effect);
    if (effect.type === "drop") this.dropped.push(effect.linkId);
  }

  [Symbol.dispose](): void {
    this.world.dispose();
  }
}

function linkOf(client: string): LinkId {
  const id = `link${client.replaceAll("-", "")}`;
  if (!isLinkId(id)) throw new Error(`Expected a link id, got ${id}`);
  return id;
}

function reportsIn(messages: readonly SubscriberMessage[]): WatchReport[] {
  return messages.filter((message) => message.type === "watch_report");
}

function changesIn(messages: readonly SubscriberMessage[]): number[] {
  return messages.flatMap((message) =>
    message.type === "state_broadcast" ? [message.changes.length] : []
  );
}

Deno.test("a subscriber gets what it lacks, a report, and then each change at once", () => {
  using lab = new Lab();
  const { view } = lab.world.worker("w0");
  lab.watch("laptop");
  const first = lab.news();
  assert.deepEqual(first.map(({ type }) => type), ["state_broadcast", "watch_report"]);
  const [report] = reportsIn(first);
  assert.deepEqual(
    [report?.admin_peer_id, report?.term, report?.stale, report?.heads],
    ["w1", view.term, false, view.heads],
  );
  assert.deepEqual(report?.lives.map(({ peer_id, alive }) => [peer_id, alive]).toSorted(), [
    ["w0", true],
    ["w1", true],
  ]);

  lab.world.worker("w0").work("busy", null);
  assert.deepEqual(changesIn(lab.news()), [1], "its own change, in the same step");
  lab.world.worker("w1").work("busy", null);
  lab.pass(20);
  assert.deepEqual(changesIn(lab.news()), [1], "another's change, as soon as it is here");

  lab.pass(3_000);
  const quiet = lab.news();
  assert.equal(reportsIn(quiet).length, 3, "one report a heartbeat");
  assert.deepEqual(changesIn(quiet), []);
});

Deno.test("a subscriber that has everything is sent nothing but reports", () => {
  using lab = new Lab();
  lab.watch("laptop", lab.world.worker("w0").view.heads);
  assert.deepEqual(lab.news().map(({ type }) => type), ["watch_report"]);
});

Deno.test("reports show the admin's death and its successor", () => {
  using lab = new Lab();
  lab.watch("laptop");
  lab.world.worker("w1").kill();
  lab.pass(8_000);
  const seen = reportsIn(lab.news()).map((report) => {
    const alive = report.lives.find(({ peer_id }) => peer_id === "w1")?.alive;
    return `${report.admin_peer_id} ${alive} ${report.stale}`;
  });
  assert.deepEqual([...new Set(seen)], ["w1 true false", "w0 false false"]);
});

Deno.test("a long history is sent in parts, each on request", () => {
  using lab = new Lab();
  // Each worker compacts its own history, so only many workers make a long one.
  for (let index = 2; index < 8; index++) {
    const machine = newMachine(index, 8_000);
    lab.world.machines.push(machine);
    lab.world.start(machine);
  }
  lab.pass(3_000);
  for (let index = 0; index < CHANGES_PER_MESSAGE; index++) {
    lab.world.worker(`w${index % 8}`).work(index % 16 < 8 ? "busy" : "available", null);
  }
  lab.pass(100);
  lab.watch("laptop");
  assert.deepEqual(changesIn(lab.news()), [CHANGES_PER_MESSAGE]);
  lab.pass(2_000);
  assert.deepEqual(changesIn(lab.news()), [], "nothing more until it has said what it has");
  lab.watch("laptop", lab.world.worker("w0").view.heads);
  lab.world.worker("w0").work("maintenance", null);
  assert.deepEqual(changesIn(lab.news()), [1]);
});

Deno.test("only a subscriber that does not renew its subscription is dropped", () => {
  using lab = new Lab();
  const silent = lab.watch("silent");
  lab.pass(WATCH_MS / 2);
  const faithful = lab.watch("faithful");
  lab.pass(WATCH_MS / 2 + 1_100);
  assert.deepEqual(lab.dropped, [silent]);
  lab.news();
  lab.pass(1_100);
  assert.deepEqual([...new Set(lab.told.map(({ linkId }) => linkId))], [faithful]);
});

Deno.test("a paused worker does not drop its subscribers when it resumes", () => {
  using lab = new Lab();
  lab.watch("laptop");
  const { view: { heads } } = lab.world.worker("w0");
  lab.world.worker("w0").process.pause();
  lab.pass(4 * WATCH_MS);
  lab.watch("laptop", heads);
  lab.world.worker("w0").process.resume();
  lab.news();
  lab.pass(1_100);
  assert.ok(!lab.dropped.includes(linkOf("laptop")));
  assert.ok(reportsIn(lab.news()).length > 0);
});

Deno.test("nothing is sent after a client's link closes", () => {
  using lab = new Lab();
  const linkId = lab.watch("laptop");
  lab.world.worker("w0").take({
    type: "link_closed",
    linkId,
    peerId: peer("laptop"),
    reason: "closed",
  });
  lab.news();
  lab.world.worker("w0").work("busy", null);
  lab.pass(2_000);
  assert.deepEqual(lab.news(), []);
});

Deno.test("each client has one subscription, and their total is limited", () => {
  using lab = new Lab();
  for (let index = 0; index < SUBSCRIBERS_MAX; index++) lab.watch(`c${index}`);
  lab.news();
  lab.watch("one-too-many");
  const [refusal, ...more] = lab.news();
  assert.deepEqual(more, []);
  assert.ok(
    refusal?.type === "watch_refused" && /32 clients are already watching/.test(refusal.reason),
  );
  const again = linkOf("again");
  lab.world.worker("w0").take({ type: "watched", linkId: again, peerId: peer("c0"), heads: [] });
  assert.ok(lab.told.every(({ message }) => message.type !== "watch_refused"));
  lab.news();
  lab.pass(1_100);
  const linkIds = new Set(lab.told.map(({ linkId }) => linkId));
  assert.deepEqual([linkIds.has(again), linkIds.has(linkOf("c0"))], [true, false]);
  assert.equal(linkIds.size, SUBSCRIBERS_MAX);
});

Deno.test("subscribers do not affect the traffic between workers", () => {
  const runs = [false, true].map((isWatched) => {
    using lab = new Lab();
    for (let round = 0; round < 5; round++) {
      if (isWatched) lab.watch("laptop");
      lab.world.worker("w1").work(round % 2 === 0 ? "busy" : "available", null);
      lab.pass(5_000);
    }
    const { view } = lab.world.worker("w0");
    return [lab.world.wire.totals.messages, view.heads, view.term, [...view.liveness]];
  });
  assert.deepEqual(runs[0], runs[1]);
});

Deno.test("transcript: watch", () => {
  const transcript = new Transcript();
  using lab = new Lab({ stepped: (...step) => transcript.stepped(...step) });
  transcript.clear();
  transcript.note("A client watches a worker, and says that it has nothing yet");
  lab.watch("laptop");
  transcript.note("Another worker's status comes to the worker, and from there to the client");
  lab.world.worker("w1").work("busy", null);
  lab.pass(100);
  transcript.note("The client says again that it watches, and what it has");
  lab.watch("laptop", lab.world.worker("w0").view.heads);
  checkTranscript("mesh_watch", transcript);
});
