/** Tests queueing in a room where one worker's release has no queue. */

import assert from "node:assert/strict";
import type { Effect } from "../../../lib/mesh/step/effect.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { LoneNode } from "../lone_node.ts";
import { link, peer } from "../peers.ts";
import { ANY, jobOf } from "../queued.ts";

await automergeReady();

const EARLIER = { tags: [], properties: { gpu_memory_mb: 80_000 } };

Deno.test("the first request is refused while a worker lacks queue support, and the reason names it", () => {
  using subject = new LoneNode();
  const visit = { linkId: link("visit"), peerId: peer("laptop") };
  const refusals = (effects: readonly Effect[]) =>
    effects.flatMap((effect) =>
      effect.type === "tell_subscriber" && effect.message.type === "queue_refused"
        ? [effect.message.reason]
        : []
    );
  const wait = () =>
    refusals(
      subject.take({ type: "queue_joined", ...visit, jobId: jobOf("a"), needs: ANY, wallMs: 0 }),
    );
  subject.meets("w2", EARLIER);
  subject.take({ type: "watched", ...visit, heads: [] });
  const [reason] = wait();
  assert.match(reason ?? "", /w2 runs an older version that does not support the queue; update/);
  assert.deepEqual(subject.view.waiting, []);
  // w2 is updated and restarts.
  subject.loses("w2");
  subject.meets("w2", undefined, 2);
  assert.deepEqual(wait(), []);
  assert.deepEqual(subject.view.waiting.map(({ job_id }) => job_id), [jobOf("a")]);
  // Once the queue is in use, an older worker no longer blocks new requests.
  subject.meets("w3", EARLIER);
  assert.deepEqual(wait(), []);
});
