/** What this worker says of itself: in the room state, to the server, in elections. Tells nobody. */

import type { PeerId } from "../../base/id.ts";
import { FREE_SLOT } from "../../protocol/worker/slots.ts";
import {
  type CurrentJob,
  gpuMemoryMb,
  type Metadata,
  type Properties,
  type SlotEntry,
  type SlotWork,
  type WorkerEntry,
  type WorkerStatus,
} from "../../protocol/worker/worker.ts";
import type { Candidate } from "../election/candidate.ts";

/** The slot that stands for a whole worker is the first by this order. */
const SHOWN_FIRST: readonly WorkerStatus[] = [
  "available",
  "reserved",
  "busy",
  "draining",
  "maintenance",
];

/** Who a worker is when it starts. */
export interface OwnFacts {
  readonly peerId: PeerId;
  readonly incarnation: number;
  readonly metadata: Metadata;
  /** The properties of each GPU, where it has several. */
  readonly gpus?: readonly Properties[] | undefined;
}

/** This worker's own entry. */
export class OwnEntry {
  #facts: OwnFacts;
  /** What its slots do themselves; the entry also shows for whose turn free ones are held. */
  #work: readonly SlotWork[];
  #held: ReadonlyMap<number, CurrentJob> = new Map();
  #entry: WorkerEntry;

  constructor(facts: OwnFacts) {
    this.#facts = facts;
    this.#work = facts.gpus?.map(() => FREE_SLOT) ?? [FREE_SLOT];
    this.#entry = this.#compose();
  }

  /** Its row in the room state. The same object as long as nothing changes. */
  get entry(): WorkerEntry {
    return this.#entry;
  }

  /** This worker as a candidate for admin. */
  get candidate(): Candidate {
    const { peer_id, metadata } = this.#entry;
    return { peerId: peer_id, gpuMemoryMb: gpuMemoryMb(metadata) };
  }

  /** What the server is told: the metadata, with the status among the properties. */
  get presence(): Metadata {
    const { metadata, status } = this.#entry;
    return { tags: metadata.tags, properties: { ...metadata.properties, status } };
  }

  /** Its entry without the holds: what its slots do themselves. */
  get unheld(): WorkerEntry {
    return this.#held.size === 0 ? this.#entry : this.#compose(new Map());
  }

  /** Its slots do something else now. */
  work(slots: readonly SlotWork[]): void {
    this.#work = slots;
    this.#held = new Map([...this.#held].filter(([slot]) => slots[slot]?.status === "available"));
    this.#entry = this.#compose();
  }

  /** These free slots are held for these jobs now, and no others. Gives whether that is news. */
  hold(held: ReadonlyMap<number, CurrentJob>): boolean {
    if (JSON.stringify([...held]) === JSON.stringify([...this.#held])) return false;
    this.#held = held;
    this.#entry = this.#compose();
    return true;
  }

  /** It is described by something else now. */
  describe(metadata: Metadata, gpus: OwnFacts["gpus"]): void {
    this.#facts = { ...this.#facts, metadata, gpus };
    this.#entry = this.#compose();
  }

  #compose(held = this.#held): WorkerEntry {
    const { peerId: peer_id, incarnation, metadata, gpus } = this.#facts;
    const slots = this.#work.map((work, slot): SlotEntry => {
      const job = held.get(slot);
      const shown: SlotWork = job === undefined ? work : { status: "reserved", current_job: job };
      return { ...shown, properties: gpus?.[slot] ?? {} };
    });
    // Clients of earlier versions read no slots, and learn only from `current_job` that it is their turn.
    const { status, current_job } = slots.find((_, slot) => held.has(slot)) ??
      slots.reduce((one, other) => rankOf(other) < rankOf(one) ? other : one);
    return {
      peer_id,
      incarnation,
      status,
      current_job,
      metadata,
      ...(slots.length > 1 && { slots }),
    };
  }
}

/** A worker whose only idle GPU has failed is not available. */
function rankOf({ status, properties }: SlotEntry): number {
  return "gpu_fault" in properties ? SHOWN_FIRST.length : SHOWN_FIRST.indexOf(status);
}
