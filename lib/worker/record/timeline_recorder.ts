/**
 * Records a worker's log in its timeline, with its clock offsets from the other workers
 * (docs/dev/mesh.md#timelines).
 */

import type { LinkId, PeerId, RequestId } from "../../base/id.ts";
import { SHARED_ENTRIES_MAX } from "../../base/limits.ts";
import type { Log, LogFields, LogLevel } from "../../base/log.ts";
import {
  addMs,
  type Clock,
  FAR_PAST,
  type Instant,
  MINUTE_MS,
  msBetween,
} from "../../base/time.ts";
import { newRequestId } from "../../os/random_ids.ts";
import { redactedFields, withoutInvites } from "../../os/redaction.ts";
import { PAGE_LENGTH_MAX, type RecordMessage } from "../../protocol/record/record_message.ts";
import {
  ENTRY_FIELDS_MAX,
  ENTRY_MESSAGE_MAX,
  SHARED_EVENTS,
  type TimelineEntry,
} from "../../protocol/record/timeline_entry.ts";

/** If the wall clock moves this far against the monotonic one, it was set or the machine slept. */
const JUMP_MS = 100;
/** Interval between comparisons, each with the next worker. Higher: more unnoticed drift. */
const COMPARE_EVERY_MS = 15 * MINUTE_MS;
/** Round trips per comparison. The fastest is used, because it has the smallest error bound. */
const ROUND_TRIPS = 5;

export interface TimelineRecorderOptions {
  readonly self: PeerId;
  readonly clock: Clock;
  /** Entries recorded before the last restart. */
  readonly earlier: readonly TimelineEntry[];
  append(entry: TimelineEntry): void;
  send(linkId: LinkId, message: RecordMessage): void;
}

type Sample = NonNullable<TimelineEntry["compared"]>;

interface Comparing {
  readonly requestId: RequestId;
  readonly askedAt: Instant;
  readonly samples: readonly Sample[];
}

export class TimelineRecorder implements Log {
  readonly #options: TimelineRecorderOptions;
  readonly #shared: TimelineEntry[];
  /** Links to other workers, least recently compared first. */
  readonly #links = new Map<LinkId, Comparing | undefined>();
  #sequence: number;
  #clockId = "";
  /** The readings of both clocks when the current clock ID was made. */
  #origin = { at: FAR_PAST, wallMs: 0 };
  #compareAt: Instant = FAR_PAST;

  constructor(options: TimelineRecorderOptions) {
    const { earlier, clock } = options;
    this.#options = options;
    this.#shared = earlier.filter(({ event }) => SHARED_EVENTS.has(event)).slice(
      -SHARED_ENTRIES_MAX,
    );
    // Also at least the current time, so that numbers are not reused if the file was lost.
    this.#sequence = Math.max(earlier.at(-1)?.sequence ?? 0, Math.round(clock.wallMs()));
  }

  /** Records a log line, unless its level is `debug`. */
  write(level: LogLevel, message: string, { event, ...fields }: LogFields = {}): void {
    if (level === "debug") return;
    const info = Object.entries(redactedFields(fields)).slice(0, ENTRY_FIELDS_MAX).map((
      [name, value],
    ) => [name, typeof value === "number" ? value : String(value).slice(0, ENTRY_MESSAGE_MAX)]);
    this.#record({
      level,
      event: typeof event === "string" ? event : "notice",
      message: withoutInvites(message).slice(0, ENTRY_MESSAGE_MAX),
      fields: Object.fromEntries(info),
    });
  }

  /** Starts comparing clocks on a new link to a worker that records a timeline. */
  open(linkId: LinkId): void {
    this.#ask(linkId, []);
  }

  close(linkId: LinkId): void {
    this.#links.delete(linkId);
  }

  /** Compares clocks with the next worker if that is due. Call it about once a minute. */
  tick(): void {
    this.#read();
    const [linkId] = this.#links.keys();
    if (linkId !== undefined && this.#options.clock.now() >= this.#compareAt) this.#ask(linkId, []);
  }

  /** Handles a query, or another worker's clock reading. */
  hear(
    linkId: LinkId,
    message: Extract<RecordMessage, { type: "timeline_query" | `clock_${string}` }>,
  ): void {
    const { send, clock } = this.#options;
    const { request_id } = message;
    if (message.type === "timeline_query") {
      const entries = this.#shared.filter(({ sequence }) => sequence > message.after)
        .slice(0, PAGE_LENGTH_MAX);
      return send(linkId, { type: "timeline_page", request_id, entries });
    }
    const own = this.#read();
    if (message.type === "clock_query") {
      return send(linkId, { type: "clock_reading", request_id, ...own });
    }
    const comparing = this.#links.get(linkId);
    if (comparing?.requestId !== request_id) return;
    this.#links.set(linkId, undefined);
    const round_trip_ms = Math.ceil(msBetween(comparing.askedAt, clock.now()));
    if (round_trip_ms > MINUTE_MS) return;
    // Cristian's algorithm: the other clock was read about halfway through the round trip.
    const ahead_ms = message.at_ms - (own.at_ms - round_trip_ms / 2);
    const samples = [...comparing.samples, { clock: message.clock, ahead_ms, round_trip_ms }];
    if (samples.length < ROUND_TRIPS) return this.#ask(linkId, samples);
    const [compared] = samples.sort((one, other) => one.round_trip_ms - other.round_trip_ms);
    this.#record({ level: "debug", event: "clock", message: "", fields: {}, compared });
  }

  #ask(linkId: LinkId, samples: readonly Sample[]): void {
    const requestId = newRequestId();
    const askedAt = this.#options.clock.now();
    this.#compareAt = addMs(askedAt, COMPARE_EVERY_MS);
    this.#links.delete(linkId);
    this.#links.set(linkId, { requestId, askedAt, samples });
    this.#options.send(linkId, { type: "clock_query", request_id: requestId });
  }

  /** Reads the wall clock. After a jump it gets a new clock ID and is compared again. */
  #read(): Pick<TimelineEntry, "clock" | "at_ms"> {
    const { clock } = this.#options;
    const at_ms = Math.round(clock.wallMs());
    const now = clock.now();
    const jumpMs = at_ms - this.#origin.wallMs - msBetween(this.#origin.at, now);
    if (Math.abs(jumpMs) > JUMP_MS) {
      this.#origin = { at: now, wallMs: at_ms };
      this.#clockId = newRequestId();
      for (const linkId of [...this.#links.keys()]) this.#ask(linkId, []);
    }
    return { clock: this.#clockId, at_ms };
  }

  #record(info: Pick<TimelineEntry, "level" | "event" | "message" | "fields" | "compared">): void {
    const time = this.#read();
    const entry = { worker: this.#options.self, sequence: ++this.#sequence, ...time, ...info };
    this.#options.append(entry);
    if (!SHARED_EVENTS.has(entry.event)) return;
    if (this.#shared.push(entry) > SHARED_ENTRIES_MAX) this.#shared.shift();
  }
}
