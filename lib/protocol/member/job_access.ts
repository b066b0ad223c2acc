/** Decides what a member of a room may do with a job. */

import type { PeerId } from "../../base/id.ts";
import { haveOneKey } from "../name/identity.ts";
import { EVERYONE } from "./person.ts";

/**
 * `full`: follow, stop and cancel the job, and download its results. `supervise`: follow and cancel it.
 * `none`: learn nothing about it.
 */
export type JobAccess = "full" | "supervise" | "none";

/** The submitter of a job, or a client that asks about one. */
export interface JobParty {
  readonly client_id: PeerId;
  /** The invite that it joined with; absent for the room's own key. Some queue rows omit the key. */
  readonly pass?: { readonly name: string; readonly key?: string } | undefined;
}

/** What a worker knows about a stored job besides its submitter. */
export interface JobProvenance {
  /** Whether the submitter was removed. A new invite with the same name may be for someone else. */
  readonly isRevoked?: boolean | undefined;
  /**
   * Set unless the job is known to be from this room. Names and the owner's key mean nothing across
   * rooms, and earlier releases did not record the room.
   */
  readonly room?: "other" | "unrecorded" | undefined;
}

/**
 * The access that `requester` has to a job submitted by `owner`.
 *
 * @param requester Must come from a verified handshake, because a missing pass means the room's owner.
 */
export function jobAccess(
  owner: JobParty,
  requester: JobParty,
  { isRevoked = false, room }: JobProvenance = {},
): JobAccess {
  if (haveOneKey(owner.client_id, requester.client_id)) return "full";
  if (room === "other") return "none";
  const theirs = owner.pass;
  const ours = requester.pass;
  if (ours === undefined) return theirs === undefined && room === undefined ? "full" : "supervise";
  if (theirs === undefined || theirs.name !== ours.name || ours.name === EVERYONE) return "none";
  const isSameInvite = ours.key !== undefined && ours.key === theirs.key;
  return isSameInvite || (!isRevoked && room === undefined) ? "full" : "none";
}
