/** Tests the election step by step: claims, verification, stale terms, gossip and partitions. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import type { ElectionDecision } from "../../../lib/mesh/election/decision.ts";
import { Election } from "../../../lib/mesh/election/election.ts";
import { TERM_JUMP_MAX } from "../../../lib/protocol/signal/signal_message.ts";
import type { ServerRecord } from "../../../lib/mesh/step/server_record.ts";
import { MESH_TIMING } from "../../../lib/mesh/step/timing.ts";
import { peer, serverRecord } from "../peers.ts";

/** The election as seen by w2. w1 outranks w2, w2 outranks w3, and so on. */
class Scene {
  readonly election = new Election(peer("w2"), MESH_TIMING);
  server: ServerRecord | undefined;

  /** Reconciles with the given live workers, and summarizes the decisions. */
  at(now: number, living: string, inGrace = ""): string {
    const candidates = living.split(" ").map((name) => ({
      peerId: peer(name),
      gpuMemoryMb: 8_000,
    }));
    const decisions = this.election.reconcile({
      living: candidates,
      linked: new Set(candidates.map((candidate) => candidate.peerId)),
      inGrace: new Set(inGrace.split(" ").filter((name) => name !== "").map(peer)),
      server: this.server,
    }, instant(now));
    return decisions.map(brief).join("; ");
  }

  /** Delivers w1's report that it leads. */
  w1Leads(term: number): void {
    this.election.onReport(peer("w1"), leading("w1", term));
  }
}

/** Builds the report of a worker that follows `admin`. */
function leading(admin: string, term: number): Parameters<Election["onReport"]>[1] {
  return {
    adminPeerId: peer(admin),
    term,
    agreedTerm: term,
    partitioned: false,
    seeksWitness: false,
    noted: new Set(),
  };
}

/** Builds the report of a worker that lost its majority in `term`. */
function cutOff(term: number, seeksWitness = false): Parameters<Election["onReport"]>[1] {
  return { ...leading("w0", term), adminPeerId: undefined, partitioned: true, seeksWitness };
}

/** Returns a scene in which w2 has followed w0 in term 1 of a room of five. */
function follower(): Scene {
  const scene = new Scene();
  scene.election.onReport(peer("w0"), leading("w0", 1));
  assert.equal(scene.at(0, "w0 w1 w2 w3 w4"), "follow w0 in 1");
  scene.election.rejoin(["w0", "w1", "w2", "w3", "w4"].map(peer), [], 1);
  return scene;
}

function brief(decision: ElectionDecision): string {
  switch (decision.type) {
    case "verify":
      return `verify ${decision.peerIds.join(" ")}`;
    case "doubt":
      return `doubt ${decision.peerId}`;
    case "claim":
      return `claim ${decision.term}`;
    case "follow":
      return `follow ${decision.peerId} in ${decision.term}`;
    case "demote":
      return "demote";
    case "quorum":
      return { none: "partitioned", majority: "healed", witness: "witness" }[decision.quorum];
  }
}

Deno.test("a lone worker claims the lead once", () => {
  const scene = new Scene();
  assert.equal(scene.at(0, "w2"), "claim 1");
  assert.equal(scene.at(0, "w2"), "");
  assert.ok(scene.election.leads);
});

Deno.test("a better candidate is verified, and followed once it answers", () => {
  const scene = new Scene();
  scene.at(0, "w2");
  assert.equal(scene.at(1_000, "w1 w2 w3"), "verify w1");
  assert.ok(scene.election.leads, "until then it goes on");
  scene.election.onPeerTerm(2, undefined);
  scene.election.onVerified(peer("w1"));
  assert.equal(scene.at(1_100, "w1 w2 w3"), "demote; follow w1 in 2");
  assert.equal(scene.election.admin, "w1");
  assert.ok(!scene.election.leads);
});

Deno.test("all better candidates are verified at once, and silent ones are suspected after two seconds", () => {
  const scene = new Scene();
  assert.equal(scene.at(0, "w0 w1 w2"), "verify w0 w1");
  assert.equal(scene.election.nextAt(instant(0)), 2_000);
  scene.election.onVerified(peer("w1"));
  assert.equal(scene.at(1_999, "w0 w1 w2"), "");
  assert.equal(scene.at(2_000, "w0 w1 w2"), "doubt w0; verify w0");
  assert.equal(scene.at(3_000, "w1 w2"), "follow w1 in 0");
});

Deno.test("a report from the candidate, or from its follower in the highest term, replaces verification", () => {
  const table: [from: string, term: number, partitioned: boolean, decided: string][] = [
    ["w1", 7, false, "follow w1 in 7"],
    ["w3", 7, false, "follow w1 in 7"],
    ["w3", 6, false, "verify w1"],
    ["w1", 7, true, "verify w1"],
  ];
  for (const [from, term, partitioned, decided] of table) {
    const scene = new Scene();
    scene.election.onPeerTerm(7, undefined);
    scene.election.onReport(peer(from), {
      adminPeerId: peer("w1"),
      term,
      agreedTerm: 0,
      partitioned,
      seeksWitness: false,
      noted: new Set(),
    });
    assert.equal(scene.at(0, "w1 w2 w3"), decided, `${from} in ${term}`);
  }
});

Deno.test("evidence from one election is not used in the next", () => {
  const words: Readonly<Record<string, (scene: Scene) => void>> = {
    "an answer that came late": ({ election }) => election.onVerified(peer("w1")),
    "a claim to the same term": (scene) => scene.w1Leads(7),
    "a claim to an earlier term": (scene) => scene.w1Leads(6),
  };
  for (const [name, say] of Object.entries(words)) {
    const scene = new Scene();
    scene.election.onReport(peer("w0"), leading("w0", 7));
    assert.equal(scene.at(0, "w0 w1 w2 w3"), "follow w0 in 7");
    say(scene);
    assert.equal(scene.at(1_000, "w0 w1 w2 w3"), "", name);
    assert.equal(scene.at(60_000, "w1 w2 w3", "w0"), "verify w1", name);
  }
});

Deno.test("evidence from before a partition is not used after it", () => {
  const scene = new Scene();
  scene.election.onReport(peer("w0"), leading("w0", 7));
  assert.equal(scene.at(0, "w0 w1 w2 w3"), "follow w0 in 7");
  scene.election.onVerified(peer("w1"));
  assert.equal(scene.at(5_000, "w1 w2", "w0 w3"), "partitioned");
  assert.equal(scene.at(60_000, "w1 w2 w3", "w0"), "healed; verify w1");
});

Deno.test("a higher term ends the lead, and the next claim waits a second", () => {
  const scene = new Scene();
  assert.equal(scene.at(0, "w2 w3"), "claim 1");
  scene.election.onPeerTerm(5, undefined);
  assert.ok(!scene.election.leads);
  assert.equal(scene.at(500, "w2 w3"), "");
  assert.equal(scene.election.nextAt(instant(500)), 1_000);
  assert.equal(scene.at(1_000, "w2 w3"), "claim 6");
  scene.election.onClaimRefused(6, undefined);
  assert.ok(!scene.election.leads, "the term is another's");
  assert.equal(scene.at(2_000, "w2 w3"), "claim 7");
  scene.election.onPeerTerm(3, undefined);
  scene.election.onPeerTerm(2 ** 50, peer("w9"));
  assert.equal(
    scene.election.term,
    7,
    "terms never go back, nor to the end of all numbers",
  );
});

Deno.test("a newcomer accepts the server's term, however high", () => {
  const scene = new Scene();
  scene.election.onServerTerm(5 * TERM_JUMP_MAX, undefined);
  assert.equal(scene.at(0, "w2"), `claim ${5 * TERM_JUMP_MAX + 1}`);
});

Deno.test("after the server loses its term, claims continue above ours unless that is too high to grant", () => {
  for (
    const [term, claim] of [[TERM_JUMP_MAX, TERM_JUMP_MAX + 1], [TERM_JUMP_MAX + 1, 1]] as const
  ) {
    const scene = new Scene();
    scene.election.onServerTerm(term - 1, undefined);
    assert.equal(scene.at(0, "w2 w3"), `claim ${term}`);
    scene.election.onReport(peer("w3"), cutOff(term));
    scene.election.onClaimRefused(0, undefined);
    assert.equal(scene.at(500, "w2 w3"), "", "not at once");
    assert.equal(scene.at(1_000, "w2 w3"), `claim ${claim}`);
    assert.ok(scene.election.leads);
  }
});

Deno.test("without a quorum nothing is decided, and the partition's start and end are reported", () => {
  const scene = new Scene();
  scene.w1Leads(1);
  assert.equal(scene.at(0, "w1 w2 w3"), "follow w1 in 1");
  assert.equal(scene.at(5_000, "w2", "w1 w3"), "partitioned");
  assert.equal(scene.election.partitionedSince, 5_000);
  assert.equal(scene.at(60_000, "w2"), "");
  assert.equal(scene.at(61_000, "w2 w3"), "healed; claim 2");
});

Deno.test("dead workers count toward the quorum until their grace period ends", () => {
  const scene = new Scene();
  scene.at(0, "w2 w3 w4 w5");
  assert.equal(scene.at(1_000, "w2 w3 w4", "w5"), "");
  assert.equal(scene.election.majority.agreed.size, 4);
  scene.at(20_000, "w2 w3 w4");
  assert.equal(scene.election.majority.agreed.size, 3);
  assert.equal(scene.at(30_000, "w2 w3", "w4"), "");
  assert.equal(scene.at(31_000, "w2", "w3 w4"), "partitioned");
});

Deno.test("a worker that said goodbye is no longer a voter or the admin", () => {
  const scene = new Scene();
  scene.w1Leads(1);
  scene.at(0, "w1 w2");
  scene.election.dismiss(peer("w1"));
  assert.equal(scene.election.admin, undefined);
  assert.equal(scene.at(10, "w2"), "claim 2");
});

Deno.test("a newcomer neither leads nor reports a partition until it has had time to connect", () => {
  const scene = new Scene();
  scene.election.arrive(["w1", "w3", "w4"].map(peer), instant(0));
  assert.equal(scene.at(0, "w2"), "");
  assert.equal(scene.election.admin, undefined);
  assert.equal(scene.election.nextAt(instant(0)), MESH_TIMING.deadVoterGraceMs);
  assert.equal(scene.at(MESH_TIMING.deadVoterGraceMs, "w2"), "partitioned");
});

Deno.test("a minority claims a vacant role, and leads only while the server confirms its term", () => {
  const scene = follower();
  scene.server = serverRecord("w0", 1, "w0");
  assert.equal(scene.at(6_000, "w2"), "partitioned");
  scene.server = serverRecord(undefined, 1, "w0");
  assert.equal(scene.at(7_000, "w2"), "witness; claim 2");
  assert.deepEqual([scene.election.claims, scene.election.leads], [true, false]);
  scene.server = serverRecord("w2", 2, "w0");
  assert.equal(scene.at(7_010, "w2"), "");
  assert.ok(scene.election.leads);
  scene.server = undefined;
  assert.equal(scene.at(11_000, "w2"), "partitioned");
  assert.ok(!scene.election.leads);
});

Deno.test("a minority waits for its best worker, unless that one does not seek a witness", () => {
  for (const [seeksWitness, decided] of [[true, "witness"], [false, "witness; claim 2"]] as const) {
    const scene = follower();
    scene.server = serverRecord(undefined, 1, "w1");
    scene.election.onReport(peer("w1"), cutOff(1, seeksWitness));
    assert.equal(scene.at(1_000, "w1 w2"), decided);
  }
});

Deno.test("a minority follows the admin that the server names, without verifying it", () => {
  const scene = follower();
  scene.election.onServerTerm(2, peer("w1"));
  scene.server = serverRecord("w1", 2, "w1");
  assert.equal(scene.at(1_000, "w1 w2"), "witness; follow w1 in 2");
});

Deno.test("after a minute with a witness, only the voters that the server lists still count", () => {
  for (const [listed, decided] of [["w9", "healed"], ["w3", ""]] as const) {
    const scene = follower();
    scene.server = serverRecord(undefined, 1, listed);
    assert.equal(scene.at(1_000, "w2"), "witness; claim 2");
    assert.equal(scene.at(60_999, "w2"), "");
    assert.equal(scene.at(61_000, "w2"), decided);
  }
});

Deno.test("a worker that meets a partitioned member of a later term is partitioned too", () => {
  const scene = new Scene();
  assert.equal(scene.at(0, "w2"), "claim 1");
  scene.election.onReport(peer("w3"), cutOff(5));
  assert.equal(scene.at(100, "w2 w3", ""), "partitioned");
  assert.deepEqual(scene.election.majority.cutOff, [peer("w3")]);
  assert.equal(scene.at(2_000, "w2", "w3"), "healed; claim 6", "its room is gone with it");
});

Deno.test("a partitioned worker adopts a voter set from its own term, but not from an earlier one", () => {
  for (const [agreedTerm, decided] of [[1, "healed"], [0, ""]] as const) {
    const scene = new Scene();
    scene.w1Leads(1);
    assert.equal(scene.at(0, "w1 w2 w3 w4"), "follow w1 in 1");
    assert.equal(scene.at(5_000, "w1 w2", "w3 w4"), "partitioned", "half, without the server");
    scene.election.rejoin([peer("w1"), peer("w2"), peer("w5")], [], agreedTerm);
    assert.equal(scene.at(6_000, "w1 w2", ""), decided);
  }
});
