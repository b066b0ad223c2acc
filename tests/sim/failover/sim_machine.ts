/** A worker's machine in the simulation of failover: its runs, its copy, and what it last heard of the others. */

import { isJobId, isPeerId, type PeerId } from "../../../lib/base/id.ts";
import type { KeeperCandidate } from "../../../lib/job/failover/keeper_choice.ts";
import type { RunGuard } from "../../../lib/job/failover/run_guard.ts";
import type { Standby } from "../../../lib/job/failover/standby.ts";
import {
  claimLine,
  CLAIMS,
  type RunClaim,
  type RunRef,
  tagOf,
} from "../../../lib/protocol/job/run_claim.ts";
import { capabilityProperties } from "../../../lib/protocol/worker/capability.ts";

function named<Name extends string>(text: string, is: (text: string) => text is Name): Name {
  if (is(text)) return text;
  throw new Error(`Expected a well-formed name, got ${text}`);
}

/** Of the one job that there is. */
export const MANDATE = {
  job_id: named("job-aaaaaaaaaaaa", isJobId),
  signature: "secret",
  grace_ms: 30_000,
};

/** A run, and its trainer. */
export interface SimRun {
  readonly ref: RunRef;
  readonly machine: SimMachine;
  guard: RunGuard;
  epochs: number;
  trainer: "training" | "finished" | "killed";
}

/** A copy, at a worker or on the laptop. */
export interface SimCopy {
  standby: Standby;
  epochs: number;
}

/** One machine. */
export class SimMachine {
  readonly id: PeerId;
  readonly tag: string;
  readonly runs: SimRun[] = [];
  /** What it last heard of each worker. */
  readonly seen = new Map<PeerId, KeeperCandidate>();
  copy: SimCopy | undefined;
  isUp = true;
  /** Machines reach those on the same side. The server and the laptop are on side 0. */
  side = 0;
  /** Whether its disk takes no copies. */
  isFull = false;
  /** Whether it claims a newer run without having the mandate. */
  isForger = false;

  constructor(number: number) {
    this.id = named(`w${number}-aaaaaaaaaaaaaaaaaaaa`, isPeerId);
    this.tag = tagOf(this.id);
  }

  get isReachable(): boolean {
    return this.isUp && this.side === 0;
  }

  /** Its entry in the room state. */
  get entry(): KeeperCandidate {
    const claim = (state: RunClaim["state"], run: RunRef) => ({
      jobId: MANDATE.job_id,
      state,
      run,
      keeper: "",
    });
    const claims = this.runs.flatMap(({ guard }) => guard.claim ?? []);
    if (this.copy !== undefined) claims.push(claim("kept", this.copy.standby.memory.run));
    const lines = claims.map((one) => claimLine(this.id, one, MANDATE));
    if (this.isForger) {
      const forged = claim("running", { number: 20, tag: this.tag });
      lines.push(claimLine(this.id, forged, { ...MANDATE, signature: "guessed" }));
    }
    const properties = { ...capabilityProperties(), machine: this.id, [CLAIMS]: lines };
    const metadata = { tags: [], properties };
    return { peer_id: this.id, invite: "gpus", alive: true, status: "busy", metadata };
  }
}
