/** Composes this worker's own entry, for the room state, the server and elections. */

import type { PeerId } from "../../base/id.ts";
import { propertyOf } from "../../protocol/worker/property.ts";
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

/** The worker's overall status is that of its first slot in this order. */
const SHOWN_FIRST: readonly WorkerStatus[] = [
  "available",
  "reserved",
  "busy",
  "draining",
  "maintenance",
];

/** A worker's identity and description. */
export interface OwnInfo {
  readonly peerId: PeerId;
  readonly incarnation: number;
  readonly metadata: Metadata;
  /** The properties of each GPU, if it has several. */
  readonly gpus?: readonly Properties[] | undefined;
}

export class OwnEntry {
  #info: OwnInfo;
  /** The actual state of each slot. The entry also shows the queue's holds on free slots. */
  #work: readonly SlotWork[];
  #held: ReadonlyMap<number, CurrentJob> = new Map();
  #entry: WorkerEntry;

  constructor(info: OwnInfo) {
    this.#info = info;
    this.#work = info.gpus?.map(() => FREE_SLOT) ?? [FREE_SLOT];
    this.#entry = this.#compose();
  }

  /** The entry for the room state. It keeps its identity until something changes. */
  get entry(): WorkerEntry {
    return this.#entry;
  }

  /** This worker as a candidate for admin. */
  get candidate(): Candidate {
    const { peer_id, metadata } = this.#entry;
    return { peerId: peer_id, gpuMemoryMb: gpuMemoryMb(metadata) };
  }

  /** The metadata for the server, with the status among the properties. */
  get serverMetadata(): Metadata {
    const { metadata, status } = this.#entry;
    return { ...metadata, properties: { ...metadata.properties, status } };
  }

  /** The entry without the queue's holds. */
  get unheld(): WorkerEntry {
    return this.#held.size === 0 ? this.#entry : this.#compose(new Map());
  }

  /** Sets the state of the slots, and drops holds on those that are no longer free. */
  setSlots(slots: readonly SlotWork[]): void {
    this.#work = slots;
    this.#held = new Map([...this.#held].filter(([slot]) => slots[slot]?.status === "available"));
    this.#entry = this.#compose();
  }

  /** Replaces the queue's holds on free slots. Returns whether they changed. */
  hold(held: ReadonlyMap<number, CurrentJob>): boolean {
    if (JSON.stringify([...held]) === JSON.stringify([...this.#held])) return false;
    this.#held = held;
    this.#entry = this.#compose();
    return true;
  }

  /** Replaces the metadata. */
  setMetadata(metadata: Metadata, gpus: OwnInfo["gpus"]): void {
    this.#info = { ...this.#info, metadata, gpus };
    this.#entry = this.#compose();
  }

  #compose(held = this.#held): WorkerEntry {
    const { peerId: peer_id, incarnation, metadata, gpus } = this.#info;
    const slots = this.#work.map((work, slot): SlotEntry => {
      const job = held.get(slot);
      const shown: SlotWork = job === undefined ? work : { status: "reserved", current_job: job };
      return { ...shown, properties: gpus?.[slot] ?? {} };
    });
    // The entry's own status and job summarize its slots, and a held slot comes first.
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
function rankOf(slot: SlotEntry): number {
  const hasFailed = propertyOf(slot, "gpu_fault") !== undefined;
  return hasFailed ? SHOWN_FIRST.length : SHOWN_FIRST.indexOf(slot.status);
}
