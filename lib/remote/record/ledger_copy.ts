/** A client's copy of its room's ledger, checked as workers check theirs. */

import { Failure } from "../../base/failure.ts";
import { Ledger, PAGES_MAX } from "../../mesh/ledger/ledger.ts";
import { nodeSigner } from "../../net/room/node_signer.ts";
import { systemClock } from "../../os/clock.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import type { LedgerRecord } from "../../protocol/record/ledger_record.ts";
import type { SessionOptions } from "../room/session.ts";
import type { WorkerClient } from "../room/worker_client.ts";

export class LedgerCopy {
  readonly ledger: Ledger;
  /** Set on the first `pull`, before any record has to be verified. */
  #roomKey = "";

  constructor({ room: { roomId }, identity }: Pick<SessionOptions, "room" | "identity">) {
    this.ledger = new Ledger({
      roomId,
      signer: nodeSigner(identity),
      roomKey: () => this.#roomKey,
    });
  }

  /** All records. The same array as long as nothing changes. */
  get records(): readonly LedgerRecord[] {
    return this.ledger.records;
  }

  /**
   * Fetches what the worker has and this copy lacks: one round trip if there is nothing. Returns the
   * days that changed, counted from 1970.
   *
   * @throws {Failure} If the worker is lost.
   */
  async pull(link: WorkerClient): Promise<ReadonlySet<number>> {
    const { digests } = this.ledger;
    const days = new Set<number>();
    this.#roomKey = link.roomKey;
    let before: string | undefined;
    for (let pages = 0; pages < PAGES_MAX; pages++) {
      const query = { type: "ledger_query", digests, before } as const;
      const { records, next } = await link.request(query, "ledger_page");
      for (const { day } of this.ledger.merge(records, systemClock.wallMs())) days.add(day);
      if (next === undefined) return days;
      before = next;
    }
    const name = workerName(link.worker);
    throw new Failure("protocol", `${name} sent more than ${PAGES_MAX} pages of job history`);
  }
}
