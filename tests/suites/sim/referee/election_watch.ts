/**
 * Checks that a worker verifies all candidates of an election concurrently. If it asked them in
 * turn, each silent candidate would delay the election by a full timeout.
 */

import type { PeerId } from "../../../../lib/base/id.ts";
import { FAR_PAST, type Instant, msBetween } from "../../../../lib/base/time.ts";
import { compareCandidates } from "../../../../lib/mesh/election/candidate.ts";
import type { Effect } from "../../../../lib/mesh/step/effect.ts";
import type { Input } from "../../../../lib/mesh/step/input.ts";
import { MESH_TIMING } from "../../../../lib/mesh/step/timing.ts";
import { gpuMemoryMb } from "../../../../lib/protocol/worker/worker.ts";
import type { WorkerLife } from "../world/worker_life.ts";

/** Watches the elections of one incarnation. */
export class ElectionWatch {
  /** The candidates that had a link when a request was sent, and so count as asked. */
  readonly #considered = new Map<PeerId, Instant>();
  /** The candidates that answered or that others follow, and so need not be asked. */
  readonly #vouched = new Set<PeerId>();

  /** The admin that each worker last reported on its link. */
  readonly #followed = new Map<PeerId, PeerId | null>();

  /** Checks one step. Returns a candidate that the worker skipped while it asked another. */
  stepped(life: WorkerLife, input: Input, effects: readonly Effect[]): PeerId | undefined {
    if (input.type === "link_opened") this.#followed.delete(input.peerId);
    if (input.type === "peer_said") this.#listen(input.peerId, input.message);
    const asks = effects.some((effect) =>
      effect.type === "send" && effect.message.type === "admin_verify"
    );
    // A worker that claims the term keeps its answers. One that follows another discards them.
    const follows = effects.some((effect) =>
      effect.type === "log" && effect.fields["event"] === "admin_elected" &&
      effect.fields["admin_peer_id"] !== life.peerId
    );
    const left = asks ? this.#consider(life, effects) : undefined;
    if (follows) {
      this.#considered.clear();
      this.#vouched.clear();
    }
    return left;
  }

  #listen(from: PeerId, message: Extract<Input, { type: "peer_said" }>["message"]): void {
    if (message.type === "admin_verify_ack") this.#vouched.add(from);
    if (message.type !== "heartbeat") return;
    const { admin_peer_id: admin = this.#followed.get(from) ?? null } = message;
    this.#followed.set(from, admin);
    if (admin !== null) this.#vouched.add(admin);
  }

  #consider(life: WorkerLife, effects: readonly Effect[]): PeerId | undefined {
    const { links, liveness, entries } = life.view;
    const self = { peerId: life.peerId, gpuMemoryMb: gpuMemoryMb(life.metadata) };
    const better = [...liveness].flatMap(([peerId, state]) => {
      const entry = entries.get(peerId);
      const lives = state === "alive" || state === "suspect";
      if (!lives || entry === undefined) return [];
      const candidate = { peerId, gpuMemoryMb: gpuMemoryMb(entry.metadata) };
      return compareCandidates(candidate, self) < 0 ? [peerId] : [];
    });
    const questions =
      effects.filter((effect) => effect.type === "send" && effect.message.type === "admin_verify")
        .length;
    const fresh = better.filter((peerId) => {
      const at = this.#considered.get(peerId) ?? FAR_PAST;
      return links.includes(peerId) && !this.#vouched.has(peerId) &&
        msBetween(at, life.now) > MESH_TIMING.verifyMs;
    });
    // This includes workers whose entry has not arrived yet, because the worker knows them from
    // their links.
    for (const peerId of links) this.#considered.set(peerId, life.now);
    return fresh.length > questions ? fresh[questions] : undefined;
  }
}
