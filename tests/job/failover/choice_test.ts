import { deepEqual, equal } from "node:assert/strict";
import { isNewerRun } from "../../../lib/job/failover/job_survey.ts";
import { chooseKeeper, type KeeperCandidate } from "../../../lib/job/failover/keeper_choice.ts";
import { resumptionText } from "../../../lib/job/failover/resumption_text.ts";
import { chooseSources } from "../../../lib/job/failover/source_choice.ts";
import { capabilityProperties } from "../../../lib/protocol/worker/capability.ts";
import { sha256Of } from "../../../lib/runtime/transfer/file_digest.ts";
import { ADA, ADA_AGAIN, BOB } from "../slot/slot_scene.ts";

function worker(peer_id: typeof ADA, machine: string): KeeperCandidate {
  const properties = { ...capabilityProperties(), machine };
  return {
    peer_id,
    invite: "gpus",
    alive: true,
    status: "busy",
    metadata: { tags: [], properties },
  };
}

Deno.test("a keeper on another machine goes first, unless it cannot be one", () => {
  const far = worker(BOB, "there");
  const choose = (other: KeeperCandidate) =>
    chooseKeeper([worker(ADA, "here"), worker(ADA_AGAIN, "here"), other], {
      self: ADA,
      ownerInvite: undefined,
      current: ADA_AGAIN,
      holders: [ADA_AGAIN],
      passedOver: [],
    });
  equal(choose(far), BOB);
  equal(choose({ ...far, alive: false }), ADA_AGAIN);
  equal(choose({ ...far, status: "draining" }), ADA_AGAIN);
  equal(choose({ ...far, metadata: { tags: [], properties: { machine: "there" } } }), ADA_AGAIN);
});

Deno.test("a keeper has the invite of the job's worker or owner, or the room's key", () => {
  const facts = { self: ADA, ownerInvite: "ann", current: null, holders: [BOB], passedOver: [] };
  const room = (
    invite?: string | null,
  ) => [worker(ADA, "here"), { ...worker(BOB, "there"), invite }];
  for (const invite of ["gpus", "ann", null]) equal(chooseKeeper(room(invite), facts), BOB);
  for (const invite of ["eve", "everyone"]) equal(chooseKeeper(room(invite), facts), undefined);
  equal(chooseKeeper(room(), { ...facts, ownerInvite: undefined }), undefined);
  equal(chooseKeeper(room(), { ...facts, current: BOB }), BOB);
});

Deno.test("of two runs with one number exactly one is the newer", () => {
  const [one, other] = [{ number: 2, tag: "a" }, { number: 2, tag: "b" }];
  deepEqual([isNewerRun(one, other), isNewerRun(other, one), isNewerRun(one, one)], [
    true,
    false,
    false,
  ]);
});

Deno.test("each file comes from the nearest worker, and from none that is farther than the client", () => {
  const [a, b] = [sha256Of("a".repeat(64)), sha256Of("b".repeat(64))];
  const near = { roundTripMs: 2, files: [a] };
  const far = { roundTripMs: 40, files: [a, b] };
  deepEqual(chooseSources([far, near], 80), [near, { ...far, files: [b] }]);
  deepEqual(chooseSources([far, near], 1), [near]);
  deepEqual(chooseSources([far], 1), []);
});

Deno.test("the loss is said in epochs, and no more exactly than it is known", () => {
  const text = (epochs: number, epochs_lost: number, is_exact: boolean) =>
    resumptionText(2, { epochs, epochs_lost, is_exact });
  equal(text(40, 1, true), "Run 2 resumes after epoch 40: 1 epoch lost");
  equal(text(0, 3, false), "Run 2 restarts from the beginning: at least 3 epochs lost");
  equal(text(40, 0, false), "Run 2 resumes after epoch 40: any later work is lost");
});
