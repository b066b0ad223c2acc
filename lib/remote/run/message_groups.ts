/** Groups identical messages about several workers into one sentence with all their names. */

import type { PeerId } from "../../base/id.ts";
import { namesAmong } from "../../protocol/name/peer_name.ts";

/** Maximum number of names per sentence. Any further workers are only counted. */
const NAMES_MAX = 12;

/** A message from or about one worker. */
export interface WorkerRemark {
  readonly worker: PeerId;
  readonly text: string;
}

/** A message, and the names of the workers that it applies to: `box, crate and tub`. */
export interface RemarkGroup {
  readonly names: string;
  readonly isOne: boolean;
  readonly text: string;
}

/**
 * Groups messages by text, in order of first occurrence.
 *
 * @param room The workers among which names must be unique. Defaults to those with a message.
 */
export function groupRemarks(
  remarks: readonly WorkerRemark[],
  room: Iterable<PeerId> = remarks.map(({ worker }) => worker),
): readonly RemarkGroup[] {
  const everybody = [...room];
  return [...Map.groupBy(remarks, ({ text }) => text)].map(([text, alike]) => ({
    names: joinWorkerNames(alike.map(({ worker }) => worker), everybody),
    isOne: alike.length === 1,
    text,
  }));
}

/**
 * Returns one sentence per text: `box is busy`, or `box and crate: each is busy`.
 *
 * @param room The workers among which names must be unique.
 */
export function groupedSentences(
  remarks: readonly WorkerRemark[],
  room?: Iterable<PeerId>,
): readonly string[] {
  return groupRemarks(remarks, room).map(({ names, text, isOne }) =>
    isOne ? `${names} ${text}` : `${names}: each ${text}`
  );
}

/** Joins the display names of `workers` for a sentence. Each name is unique within `room`. */
export function joinWorkerNames(
  workers: readonly PeerId[],
  room: Iterable<PeerId> = workers,
): string {
  const names = workers.map(namesAmong(room));
  const shown = names.length > NAMES_MAX
    ? [...names.slice(0, NAMES_MAX), `${names.length - NAMES_MAX} more`]
    : names;
  return shown.length < 2 ? shown.join() : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}
