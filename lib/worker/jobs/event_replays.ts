/**
 * Replays a job's event log to late subscribers, with backpressure. Access control and live events
 * are the caller's responsibility.
 */

import { setImmediate } from "node:timers/promises";
import type { LinkId } from "../../base/id.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import { type JobEvent, jobEventSchema } from "../../protocol/link/job_message.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";

/** Size of one read. */
const CHUNK_BYTES = 64 * 1024;
/** Bytes that a link may buffer before the next read. Higher: more memory; lower: an idle link. */
const BUFFERED_BYTES = 1024 * 1024;

/** The events that a link has missed. */
export interface Missed {
  /** Opens the job's event log. */
  readonly open: () => Promise<Deno.FsFile>;
  /** The sequence number of the last event that the client has. */
  readonly afterSequence: number;
  /** Returns the events that are not on disk yet, in order. */
  readonly unwritten: () => readonly JobEvent[];
  /** Called when the replay is complete. The caller must send every event from this call on. */
  readonly caughtUp: () => void;
}

/** Runs at most one replay per link. */
export class EventReplays {
  /** Resolving one aborts its replay, even while that waits for the link to drain. */
  readonly #active = new Map<LinkId, PromiseWithResolvers<void>>();

  /**
   * Sends `link` the events that it has missed.
   *
   * @throws {Error} If the log cannot be read. The link is then closed.
   */
  async begin(link: PeerLink, missed: Missed): Promise<void> {
    this.end(link.id);
    const ended = Promise.withResolvers<void>();
    this.#active.set(link.id, ended);
    const isWanted = () => this.#active.get(link.id) === ended;
    try {
      await replay(link, missed, isWanted, ended.promise);
    } catch (error) {
      link.close("Cannot read the job's event log");
      throw error;
    } finally {
      if (isWanted()) this.#active.delete(link.id);
    }
  }

  /** Aborts the replay on a link. */
  end(linkId: LinkId): void {
    this.#active.get(linkId)?.resolve();
    this.#active.delete(linkId);
  }

  /** Aborts all replays, so that a slow link cannot delay the shutdown. */
  endAll(): void {
    for (const linkId of [...this.#active.keys()]) this.end(linkId);
  }
}

async function replay(
  link: PeerLink,
  { open, afterSequence, unwritten, caughtUp }: Missed,
  isWanted: () => boolean,
  ended: Promise<void>,
): Promise<void> {
  using log = await open();
  const lines = new EventLines();
  const buffer = new Uint8Array(CHUNK_BYTES);
  while (isWanted()) {
    // Read synchronously, so that no event falls between the end of the log and the live events.
    const length = log.readSync(buffer);
    const events = length === null ? unwritten() : lines.push(buffer.subarray(0, length));
    for (const event of events) if (event.sequence > afterSequence) sendToPeer(link, event);
    if (length === null) return caughtUp();
    await Promise.race([link.drainedTo(BUFFERED_BYTES), ended]);
    // Yield to the event loop. Skipping events that the client has never blocks on the link.
    await setImmediate();
  }
}

/** Parses an event log incrementally. */
export class EventLines {
  readonly #decoder = new TextDecoder();
  #rest = "";

  /** @throws {Error} If a line is not a valid event. */
  push(bytes: Uint8Array): JobEvent[] {
    const lines = (this.#rest + this.#decoder.decode(bytes, { stream: true })).split("\n");
    this.#rest = lines.pop() ?? "";
    return lines.map((line) => {
      const decoded = decodeJson(line, jobEventSchema);
      if (decoded.ok) return decoded.value;
      throw new Error(`Invalid line in the job's event log: ${decoded.reason}`);
    });
  }
}
