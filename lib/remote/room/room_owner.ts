/**
 * Implements the owner's operations on a room: inviting and removing members, rotating invites and
 * restoring the room. Anyone who has the room's own invite is its owner.
 */

import { Failure } from "../../base/failure.ts";
import type { PeerId } from "../../base/id.ts";
import { WORKERS_MAX } from "../../base/limits.ts";
import { SILENT_LOG } from "../../base/log.ts";
import { unixSeconds } from "../../base/time.ts";
import { addPass, fetchMembers, removeMembers, sendMembers } from "../../net/room/member_api.ts";
import { RoomMemory } from "../../net/room/room_memory.ts";
import { systemClock } from "../../os/clock.ts";
import { encodeTerms, type InviteTerms } from "../../protocol/member/invite_role.ts";
import { missingMembers, type RoomMembers } from "../../protocol/member/member_list.ts";
import { type Pass, signPass } from "../../protocol/member/pass.ts";
import { EVERYONE } from "../../protocol/member/person.ts";
import { inviteTime, placesIn, removalTime } from "../../protocol/member/place.ts";
import {
  isPeerRevoked,
  isRevoked,
  type Removal,
  type RemovalTerms,
  rotationTerms,
  signRemoval,
} from "../../protocol/member/removal.ts";
import { type RoomKey, roomKeyOf } from "../../protocol/member/room_key.ts";
import { ownsPeerId } from "../../protocol/name/identity.ts";
import { decodeNames } from "../../text/name_encoding.ts";
import { workersNamed } from "../../protocol/name/peer_name.ts";
import type { Invite } from "../../protocol/signal/invite.ts";
import type { RoomAccess } from "../../settings/config.ts";
import { newRoomSecret } from "../../settings/credentials.ts";
import type { PresentMembers } from "./linked_clients.ts";
import { restoreRoom } from "./room_api.ts";

/** The name, use limit, role and expiry of an invite. */
export type Invitation = Pick<Pass, "name" | "uses"> & InviteTerms;

/** The default invite for a lab's machines and people, with unlimited uses and no expiry. */
export const FOR_EVERYONE: Invitation = {
  name: EVERYONE,
  uses: null,
  expires_at: null,
  role: "worker",
};

/** The outcome of removing members on the server. */
export interface RemovalOutcome {
  /** The signed removals, to send to the workers in case the server does not forward them. */
  readonly removals: readonly Removal[];
  /** The removed peers that were connected. */
  readonly peers: readonly PeerId[];
  /** Set if the server did not accept all removals. */
  readonly failure?: Failure;
}

/** The outcome of a rotation. */
export interface Rotation {
  readonly removals: readonly Removal[];
  /** The invite that replaces the earlier ones. */
  readonly invite: Invite;
  /** The number of machines that keep their access. */
  readonly staying: number;
}

/** The outcome of a restoration. */
export interface Restoration {
  /** Whether the server lacked the room itself. */
  readonly wasMissing: boolean;
  readonly members: RoomMembers;
}

export class RoomOwner {
  readonly #room: RoomAccess;
  readonly #key: RoomKey;
  readonly #signal: AbortSignal;
  readonly #memory: RoomMemory;

  /**
   * @param room Access through the room's own invite.
   * @param home The installation folder, which keeps a copy of the members for {@linkcode
   *   RoomOwner.restore}.
   */
  constructor(room: RoomAccess, signal: AbortSignal, home?: string) {
    this.#memory = new RoomMemory(room, home, SILENT_LOG);
    this.#room = room;
    this.#key = roomKeyOf(room.token);
    this.#signal = signal;
  }

  /**
   * Creates an invite.
   *
   * @throws {Failure} If the server does not answer, or refuses.
   */
  async invite(invitation: Invitation): Promise<Invite> {
    return await this.#invite(invitation, inviteTime(await this.members(), nowSeconds()));
  }

  /**
   * Returns whether an unrevoked invite exists for `name`.
   *
   * @throws {Failure} If the server does not answer, or refuses.
   */
  async hasInvited(name: string): Promise<boolean> {
    return invitesFor(name, await this.members()).length > 0;
  }

  async #invite(invitation: Invitation, made_at: number): Promise<Invite> {
    const { server, roomId: room_id, secret } = this.#room;
    const token = newRoomSecret();
    const { name, uses } = invitation;
    const expires_at = encodeTerms(invitation);
    const info = { name, uses, expires_at, room_id, key: roomKeyOf(token).publicKey, made_at };
    const pass = signPass(info, this.#key);
    await addPass(this.#room, pass, this.#signal);
    this.#memory.addMembers({ passes: [{ pass, machines: [] }], removals: [] });
    return { server, room_id, token, secret, room_key: this.#key.publicKey };
  }

  /**
   * Returns the room's invites, removals and connected peers.
   *
   * @throws {Failure} If the server does not answer, or refuses.
   */
  async members(): Promise<RoomMembers> {
    const members = await fetchMembers(this.#room, this.#signal);
    this.#memory.addMembers(members);
    return members;
  }

  /**
   * Creates the room on a server that has lost it, and adds the members that this computer knows and the
   * server does not. Workers add theirs when they reconnect.
   *
   * @throws {Failure} If the server does not answer, or the room was deleted, or its ID is taken.
   */
  async restore(name: string | undefined): Promise<Restoration> {
    const found = await this.members().catch((error: unknown) => {
      if (error instanceof Failure && error.kind === "room_refused") return undefined;
      throw error;
    });
    const { settings, members } = this.#memory;
    if (found === undefined) {
      const max_workers = settings.max_workers ?? WORKERS_MAX;
      await restoreRoom(this.#room, { name: name ?? settings.name, max_workers }, this.#signal);
    }
    const copy = found === undefined ? members : missingMembers(found, members);
    await sendMembers(this.#room, { copy }, this.#signal);
    return { wasMissing: found === undefined, members: await this.members() };
  }

  /**
   * Removes members by invite name, or single machines by peer name. Removing a machine also closes
   * its invite to new machines. Otherwise it could rejoin with a new key.
   *
   * @param addClients Adds the connected peers that the server does not know of.
   * @throws {Failure} If a name is unknown, or the server does not return the members.
   */
  async revokeMembers(
    names: readonly string[],
    addClients?: (members: RoomMembers) => Promise<PresentMembers>,
  ): Promise<RemovalOutcome> {
    const registered = await this.members().catch((cause) => {
      if (!(cause instanceof Failure)) throw cause;
      throw new Failure(cause.kind, `Nobody was removed. ${cause.message}`, { cause });
    });
    const members = await addClients?.(registered) ?? registered;
    // Resolve all names first, so that a typo changes nothing.
    const info = names.flatMap((name) => removalsOf(name, members));
    const at = removalTime(members, nowSeconds());
    const outcome = await this.#remove(info.map((each) => ({ ...each, at })));
    const removed = members.present.filter(({ peer_id: client_id, member_key }) => {
      const pass = members.passes.find(({ pass }) => pass.key === member_key)?.pass;
      return isPeerRevoked({ client_id, pass }, outcome.removals);
    }).map(({ peer_id }) => peer_id);
    return { ...outcome, peers: [...new Set([...outcome.peers, ...removed])] };
  }

  /**
   * Closes all existing invites to new machines, and returns a new invite. Machines that have
   * already joined keep their access.
   *
   * @throws {Failure} If the server does not answer, or refuses.
   */
  async rotate(): Promise<Rotation> {
    const members = await this.members();
    const places = placesIn(members);
    const sponsored = members.passes.flatMap((invite) =>
      sponsoredKeys(invite, members).map((machineKey) => ({
        inviteKey: invite.pass.key,
        machineKey,
      }))
    );
    const at = removalTime(members, nowSeconds());
    const { removals, failure } = await this.#remove(rotationTerms([...places, ...sponsored], at));
    if (failure !== undefined) throw failure;
    const invite = await this.invite(FOR_EVERYONE);
    return { removals, invite, staying: new Set(places.map(({ machineKey }) => machineKey)).size };
  }

  async #remove(info: readonly RemovalTerms[]): Promise<RemovalOutcome> {
    const removals = info.map((each) =>
      signRemoval({ room_id: this.#room.roomId, ...each }, this.#key)
    );
    this.#memory.addMembers({ passes: [], removals });
    const peers: PeerId[] = [];
    try {
      for (const removal of removals) {
        peers.push(...await removeMembers(this.#room, removal, this.#signal));
      }
      return { removals, peers };
    } catch (failure) {
      if (!(failure instanceof Failure)) throw failure;
      return { removals, peers, failure };
    }
  }
}

/** Returns the invites for `name` that still admit any machine. */
function invitesFor(name: string, { passes, removals }: PresentMembers): PresentMembers["passes"] {
  return passes.filter(({ pass, machines }) =>
    decodeNames(pass.name).normalize() === decodeNames(name).normalize() &&
    [pass.key, ...machines.map(({ key }) => key)].some((key) => !isRevoked(key, pass, removals))
  );
}

/** Returns the removals for `name`, which names either invites or a connected machine. */
function removalsOf(
  name: string,
  members: PresentMembers,
): readonly Pick<Removal, "key" | "staying">[] {
  const { passes, removals, present } = members;
  const invites = invitesFor(name, members);
  if (invites.length > 0) return invites.map(({ pass }) => ({ key: pass.key, staying: [] }));
  const peers = workersNamed(name, present.map(({ peer_id }) => peer_id));
  const [machine] = present.filter(({ peer_id }) => peers.includes(peer_id));
  if (machine === undefined) {
    const names = new Set(passes.map(({ pass }) => pass.name));
    const known = [...names].filter((each) => invitesFor(each, members).length > 0).join(", ");
    throw new Failure(
      "room_refused",
      `No member is named \`${name}\`. There are invites for: ${known || "nobody"}`,
    );
  }
  const invite = passes.find(({ pass }) => pass.key === machine.member_key);
  if (invite === undefined) {
    throw new Failure(
      "room_refused",
      `Cannot remove ${name} because it has the owner key and could rejoin. ` +
        "Create a new room instead.",
    );
  }
  const staying = [...invite.machines.map(({ key }) => key), ...sponsoredKeys(invite, members)]
    .filter((key) => !ownsPeerId(key, machine.peer_id) && !isRevoked(key, invite.pass, removals));
  return [{ key: invite.pass.key, staying }];
}

/** Returns the connected keys that use another's place of an invite, as a shared dashboard does. */
function sponsoredKeys(
  { pass, machines }: PresentMembers["passes"][number],
  { present, removals }: PresentMembers,
): string[] {
  const keys = present.flatMap((one) => one.member_key === pass.key ? one.machine_key ?? [] : []);
  return [...new Set(keys)].filter((key) =>
    !machines.some((machine) => machine.key === key) && !isRevoked(key, pass, removals)
  );
}

function nowSeconds(): number {
  return unixSeconds(systemClock.wallMs());
}
