/**
 * Schedules the ledger's anti-entropy. A worker pulls from each peer once when their link opens,
 * and then from one peer in rotation every few minutes. Pulls run one at a time, so that a newcomer
 * receives the ledger only once.
 */

import { isRequestId, type LinkId, type RequestId } from "../../base/id.ts";
import { addMs, FAR_PAST, type Instant, MINUTE_MS, SECOND_MS } from "../../base/time.ts";
import type { LedgerPage, LedgerQuery } from "../../protocol/record/record_message.ts";
import { type Ledger, PAGES_MAX } from "./ledger.ts";

/**
 * Interval between pulls while idle. Higher: a missed record stays missing longer; lower: more
 * traffic.
 */
const PULL_EVERY_MS = 10 * MINUTE_MS;
/** The timeout for one pull. Its records are kept, and the next pull continues from there. */
const PULL_MS = 30 * SECOND_MS;

interface Pull {
  readonly linkId: LinkId;
  readonly requestId: RequestId;
  readonly until: Instant;
  pages: number;
}

export class LedgerPulls {
  readonly #ledger: Ledger;
  readonly #send: (linkId: LinkId, query: LedgerQuery) => void;
  /** Ordered by last pull, oldest first. */
  readonly #links = new Set<LinkId>();
  readonly #unasked = new Set<LinkId>();
  #pull: Pull | undefined;
  #restUntil: Instant = FAR_PAST;
  #count = 0;

  constructor(ledger: Ledger, send: (linkId: LinkId, query: LedgerQuery) => void) {
    this.#ledger = ledger;
    this.#send = send;
  }

  /** The links to workers that keep a ledger. */
  get links(): ReadonlySet<LinkId> {
    return this.#links;
  }

  /** Adds a link to a worker that keeps a ledger. */
  open(linkId: LinkId): void {
    this.#links.add(linkId);
    this.#unasked.add(linkId);
  }

  /** Removes a closed link. */
  close(linkId: LinkId): void {
    this.#links.delete(linkId);
    this.#unasked.delete(linkId);
    if (this.#pull?.linkId === linkId) this.#pull = undefined;
  }

  /** Requests the page after `page`. Returns false if `page` was unsolicited. */
  onPage(linkId: LinkId, page: LedgerPage): boolean {
    const pull = this.#pull;
    if (pull?.linkId !== linkId || pull.requestId !== page.request_id) return false;
    if (page.next === undefined || ++pull.pages >= PAGES_MAX) this.#pull = undefined;
    else this.#ask(pull, page.next);
    return true;
  }

  /** Starts the next pull, if one is due. */
  reconcile(now: Instant): void {
    if (this.#pull !== undefined && now < this.#pull.until) return;
    const [linkId] = this.#unasked.size > 0 || now < this.#restUntil ? this.#unasked : this.#links;
    if (linkId === undefined) return;
    const requestId = `pull-${++this.#count}`;
    if (!isRequestId(requestId)) throw new Error(`Invalid request ID: ${requestId}`);
    this.close(linkId);
    this.#links.add(linkId);
    this.#restUntil = addMs(now, PULL_EVERY_MS);
    this.#pull = { linkId, requestId, until: addMs(now, PULL_MS), pages: 0 };
    this.#ask(this.#pull, undefined);
  }

  #ask({ linkId, requestId: request_id }: Pull, before: string | undefined): void {
    this.#send(linkId, { type: "ledger_query", request_id, digests: this.#ledger.digests, before });
  }
}
