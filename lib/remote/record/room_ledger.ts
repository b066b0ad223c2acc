/** Reads a room's ledger, and updates its holds and limits. */

import { Failure } from "../../base/failure.ts";
import { LedgerFiles } from "../../files/record/ledger_files.ts";
import { recordFolder } from "../../files/record/record_folder.ts";
import { limitsIn } from "../../mesh/ledger/allowance.ts";
import { systemClock as clock } from "../../os/clock.ts";
import { roomKeyOf } from "../../protocol/member/room_key.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import {
  type LedgerRecord,
  type LimitsRecord,
  signRecord,
} from "../../protocol/record/ledger_record.ts";
import type { HoldRequest } from "../../protocol/record/record_message.ts";
import { isPool } from "../../protocol/worker/pool.ts";
import type { WorkerView } from "../../protocol/worker/worker.ts";
import { type LinkedOptions, LinkedSession } from "../room/linked_session.ts";
import { findNamedWorker } from "../room/named_worker.ts";
import type { WorkerClient } from "../room/worker_client.ts";
import { withAnyWorker, withWorker } from "../room/worker_request.ts";
import { LedgerCopy } from "./ledger_copy.ts";

/** A snapshot of the ledger. */
export interface LedgerReading {
  readonly records: readonly LedgerRecord[];
  /** Why this is only the copy on this machine; absent if a worker brought it up to date. */
  readonly staleBecause?: string;
}

/**
 * Brings the copy in the installation folder `home` up to date, and returns it.
 *
 * @throws {Failure} If the room refuses us, or no worker answers and this machine has no copy.
 */
export async function readLedger(home: string, options: LinkedOptions): Promise<LedgerReading> {
  const copy = new LedgerCopy(options);
  await using files = await loadInto(copy, home, options);
  try {
    for (const day of await atSomeWorker(options, (link) => copy.pull(link))) files.save(day);
    return { records: copy.records };
  } catch (error) {
    const isOutOfReach = error instanceof Failure && error.kind !== "room_refused";
    if (!isOutOfReach || copy.records.length === 0) throw error;
    return { records: copy.records, staleBecause: error.message };
  }
}

/**
 * Applies `change` to the room's limits. `options` must have the room's own invite.
 *
 * @throws {Failure} If no worker accepts the new limits.
 */
export async function changeLimits(
  home: string,
  change: (limits: LimitsRecord) => LimitsRecord,
  options: LinkedOptions,
): Promise<LedgerReading> {
  const { roomId, token } = options.room;
  const copy = new LedgerCopy(options);
  await using files = await loadInto(copy, home, options);
  return await atSomeWorker(options, async (link) => {
    for (const day of await copy.pull(link)) files.save(day);
    const before = limitsIn(copy.records);
    const written_at_ms = Math.max(before.written_at_ms + 1, clock.wallMs());
    const record = signRecord(roomId, { ...change(before), written_at_ms }, roomKeyOf(token));
    link.say({ type: "ledger_news", record });
    for (const day of await copy.pull(link)) files.save(day);
    if (limitsIn(copy.records).written_at_ms === written_at_ms) return { records: copy.records };
    throw new Failure(
      "room_refused",
      `${workerName(link.worker)} rejected the limits. Only the room's owner can set them.`,
    );
  });
}

/**
 * Holds the worker called `name` until `untilMs`, by this machine's clock. A time in the past ends
 * the hold. Returns the holder's name and the worker's state.
 *
 * @throws {Failure} If there is no such worker, or it refuses.
 */
export async function holdWorker(
  name: string,
  { untilMs, is_forced }: { readonly untilMs: number } & Pick<HoldRequest, "is_forced">,
  options: LinkedOptions,
): Promise<{ readonly person: string; readonly worker: WorkerView }> {
  await using linked = await LinkedSession.open(options);
  const peerId = await findNamedWorker(name, linked.session, options.signal);
  return await withWorker(peerId, linked, options, async (link) => {
    const worker = (await link.discover({})).workers.find(({ peer_id }) => peer_id === peerId);
    if (worker === undefined) throw new Failure("no_worker", `${name} is leaving the room`);
    if (isPool(worker)) {
      throw new Failure(
        "no_worker",
        `${name} is a pool and does not run jobs itself. Hold one of its workers instead.`,
      );
    }
    const duration_ms = Math.max(0, untilMs - clock.wallMs());
    const { person, refusal } = await link.request(
      { type: "hold_request", duration_ms, is_forced },
      "hold_answer",
    );
    if (refusal !== undefined) throw new Failure("no_worker", `${name} refused: ${refusal}`);
    return { person, worker };
  });
}

async function loadInto(
  { ledger }: LedgerCopy,
  home: string,
  { room, log }: LinkedOptions,
): Promise<LedgerFiles> {
  const folder = recordFolder(home, room.roomId, "ledger");
  const files = new LedgerFiles(ledger, { folder, clock, log });
  await files.load();
  return files;
}

async function atSomeWorker<T extends object>(
  options: LinkedOptions,
  use: (link: WorkerClient) => Promise<T>,
): Promise<T> {
  await using linked = await LinkedSession.open(options);
  const result = await withAnyWorker(linked, options, use);
  if (result !== undefined) return result;
  throw new Failure(
    "no_worker",
    "The room has no workers, and workers store its history and limits. " +
      "Start one with `sleap-rtc worker`.",
  );
}
