/**
 * Records the names and last contacts of each room's machines.
 *
 * Invariants:
 * 1. No registration or request waits for a write, or fails because of one.
 * 2. A contact that brings only a later time is written at most every ten minutes.
 * 3. Rooms are written one at a time, each with all its waiting contacts.
 */

import { causeChain } from "../../lib/base/failure.ts";
import type { RoomId } from "../../lib/base/id.ts";
import type { Log } from "../../lib/base/log.ts";
import {
  type Clock,
  type Instant,
  MINUTE_MS,
  msBetween,
  unixSeconds,
} from "../../lib/base/time.ts";
import { within } from "../../lib/os/deadline.ts";
import {
  type Contact,
  contactListSchema,
  mergeContacts,
} from "../../lib/protocol/member/contact.ts";
import type { Store } from "../store/store.ts";

/** Lower: last contacts are more exact, and cost more writes. */
const REPEAT_MS = 10 * MINUTE_MS;
/** Recent contacts that are remembered. Lower: a busy server repeats more writes. */
const RECENT_MAX = 20_000;
/** Rooms that may wait for a slow store. The contacts of further rooms are recorded next time. */
const WAITING_MAX = 10_000;
/** Compare-and-set attempts for one room. */
const WRITES_MAX = 5;

/** A machine that the server hears from now. */
export type MachineSighting = Omit<Contact, "seen_at">;

export interface ContactLogPorts {
  readonly store: Pick<Store, "readContacts" | "replaceContacts">;
  readonly clock: Clock;
  readonly log: Log;
}

export class ContactLog {
  readonly #ports: ContactLogPorts;
  readonly #recent = new Map<string, Instant>();
  readonly #waiting = new Map<RoomId, readonly Contact[]>();
  #writing: Promise<void> | undefined;

  constructor(ports: ContactLogPorts) {
    this.#ports = ports;
  }

  /** Records a contact in the background. */
  note(roomId: RoomId, sighting: MachineSighting): void {
    const { clock } = this.#ports;
    const summary = `${roomId}${JSON.stringify(sighting)}`;
    const notedAt = this.#recent.get(summary);
    if (notedAt !== undefined && msBetween(notedAt, clock.now()) < REPEAT_MS) return;
    const waiting = this.#waiting.get(roomId);
    if (waiting === undefined && this.#waiting.size >= WAITING_MAX) return;
    if (this.#recent.size >= RECENT_MAX) this.#recent.clear();
    this.#recent.set(summary, clock.now());
    const contact = { ...sighting, seen_at: unixSeconds(clock.wallMs()) };
    this.#waiting.set(roomId, mergeContacts(waiting ?? [], [contact]));
    this.#writing ??= this.#writeWaiting();
  }

  /** Returns the room's contacts, with those that are not written yet. Rejects if the store fails. */
  async read(roomId: RoomId): Promise<Contact[]> {
    const waiting = this.#waiting.get(roomId) ?? [];
    return mergeContacts(parse(await this.#ports.store.readContacts(roomId) ?? ""), waiting);
  }

  /** Waits for the writes, but no longer than `waitMs`. */
  async stop(waitMs: number): Promise<void> {
    await within(
      Promise.resolve(this.#writing),
      waitMs,
      `The store did not finish within ${waitMs} ms`,
    )
      .catch((error: unknown) => this.#report(error));
    this.#waiting.clear();
  }

  async #writeWaiting(): Promise<void> {
    for (const [roomId, contacts] of this.#waiting) {
      await this.#write(roomId, contacts).catch((error: unknown) => this.#report(error));
      const latest = this.#waiting.get(roomId);
      this.#waiting.delete(roomId);
      // The loop comes back to a room that has had another contact meanwhile.
      if (latest !== undefined && latest !== contacts) this.#waiting.set(roomId, latest);
    }
    this.#writing = undefined;
  }

  async #write(roomId: RoomId, more: readonly Contact[]): Promise<void> {
    const { store } = this.#ports;
    for (let write = 0; write < WRITES_MAX; write++) {
      const before = await store.readContacts(roomId);
      if (before === undefined) return;
      const text = JSON.stringify({ contacts: mergeContacts(parse(before), more) });
      if (await store.replaceContacts(roomId, text, before)) return;
    }
    throw new Error(`Other servers keep changing the contacts of room ${roomId}`);
  }

  /** Nothing is retried, which would burden a failing store. The next contact brings the same names. */
  #report(error: unknown): void {
    this.#ports.log.write("info", "Could not record the last contacts of computers", {
      error: causeChain(error),
    });
  }
}

function parse(text: string): Contact[] {
  return text === "" ? [] : contactListSchema.parse(JSON.parse(text)).contacts;
}
