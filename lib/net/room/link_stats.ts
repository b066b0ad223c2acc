/** Measures a worker's links and answers clients' `link_query`. */

import { type Clock, FAR_PAST, type Instant, msBetween } from "../../base/time.ts";
import {
  LINK_QUERY_MS,
  type LinkRow,
  LINKS_REPORTED_MAX,
} from "../../protocol/link/watch_message.ts";
import type { PeerLink } from "../link/peer_link.ts";
import { sendToPeer } from "./link_sending.ts";

/**
 * The minimum of this many round trips is reported, since a single one mostly shows how busy the
 * two ends were.
 */
const SAMPLES = 5;

/**
 * The pings on one link. Only one is outstanding, so a peer that does not support them gets just
 * one.
 */
interface Pings {
  readonly sentAt: Instant;
  readonly isAnswered: boolean;
  readonly samplesMs: readonly number[];
}

export class LinkStats {
  readonly #links: () => Iterable<PeerLink>;
  readonly #clock: Pick<Clock, "now">;
  /** When the client on each link was last answered. */
  readonly #answeredAt = new WeakMap<PeerLink, Instant>();
  readonly #pings = new WeakMap<PeerLink, Pings>();

  /** @param links All links of this process, open or not. */
  constructor(links: () => Iterable<PeerLink>, clock: Pick<Clock, "now">) {
    this.#links = links;
    this.#clock = clock;
  }

  /** Sends a link report to `asker`, at most once per `LINK_QUERY_MS`. */
  answer(asker: PeerLink): void {
    const now = this.#clock.now();
    if (msBetween(this.#answeredAt.get(asker) ?? FAR_PAST, now) < LINK_QUERY_MS) return;
    this.#answeredAt.set(asker, now);
    const links = [...this.#links()].flatMap((link) =>
      rowOf(link).map((row) => ({ ...row, rtt_ms: this.#ping(link, now) ?? row.rtt_ms }))
    );
    sendToPeer(asker, { type: "link_report", links: links.slice(0, LINKS_REPORTED_MAX) });
  }

  /** Records the answer to a ping. */
  ponged(link: PeerLink): void {
    const pings = this.#pings.get(link);
    if (pings === undefined || pings.isAnswered) return;
    const samplesMs = [...pings.samplesMs, msBetween(pings.sentAt, this.#clock.now())].slice(
      -SAMPLES,
    );
    this.#pings.set(link, { ...pings, isAnswered: true, samplesMs });
  }

  /** Returns the best recent round trip, and starts to measure the next. */
  #ping(link: PeerLink, now: Instant): number | null {
    const { sentAt = FAR_PAST, isAnswered = true, samplesMs = [] } = this.#pings.get(link) ?? {};
    if (isAnswered && msBetween(sentAt, now) >= LINK_QUERY_MS) {
      this.#pings.set(link, { sentAt: now, isAnswered: false, samplesMs });
      sendToPeer(link, { type: "link_ping" });
    }
    return samplesMs.length === 0 ? null : Math.min(...samplesMs);
  }
}

/** Returns the link's statistics, or an empty list if it is not open. */
export function rowOf(link: PeerLink): readonly LinkRow[] {
  const { hello } = link;
  if (hello === undefined) return [];
  const { path, rttMs, bytesSent, bytesReceived } = link.info();
  return [{
    peer_id: hello.peer_id,
    role: hello.role,
    rtc: link.backend,
    path,
    rtt_ms: rttMs ?? null,
    bytes_sent: bytesSent,
    bytes_received: bytesReceived,
  }];
}
