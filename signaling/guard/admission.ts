/** Checks a registration's versions, identity and invite. The rooms check capacity. */

import { causeChain } from "../../lib/base/failure.ts";
import type { Log } from "../../lib/base/log.ts";
import { type Clock, SECOND_MS } from "../../lib/base/time.ts";
import { isSignedBy, ownsPeerId } from "../../lib/protocol/name/identity.ts";
import { workerName } from "../../lib/protocol/name/peer_name.ts";
import { PROTOCOL_VERSION } from "../../lib/protocol/name/version.ts";
import type { LinkHelp } from "../../lib/protocol/signal/ice_server.ts";
import { registrationBytes } from "../../lib/protocol/signal/registration.ts";
import type { RefusalCode } from "../../lib/protocol/signal/refusal_code.ts";
import { outdatedReason, outdatedWorkerReason } from "../../lib/protocol/worker/oldest_peer.ts";
import { type Identity, IdentityUnavailable } from "../identity/identity.ts";
import type { AdmittedRoom, Registration } from "../rooms/room_event.ts";
import {
  DISK_FULL_REASON,
  DiskFull,
  MembersFull,
  type Store,
  type StoredRoom,
} from "../store/store.ts";
import type { AuthThrottle } from "./auth_throttle.ts";
import { wasDeleted } from "./deleted_rooms.ts";
import { tooMany } from "./http_refusal.ts";
import {
  checkInvite,
  type Entry,
  type Newcomer,
  readMembers,
  writeMembers,
} from "./member_list.ts";
import { predates } from "./member_merge.ts";
import { upgradeRoom } from "./room_upgrade.ts";

/** The services that admission uses. */
export interface AdmissionPorts {
  readonly store: Store;
  readonly identity: Pick<Identity, "verify">;
  readonly log: Log;
  readonly clock: Clock;
  readonly authThrottle: AuthThrottle;
  /** The STUN, TURN and relay settings that admitted peers receive. */
  readonly linkHelp?: LinkHelp;
}

/** The room that a registration may enter, or the reason why it is refused. */
export type Admission =
  | {
    readonly ok: true;
    readonly room: AdmittedRoom;
    /** The peer's signed-in user, if it sent an ID token. */
    readonly username?: string;
  }
  | {
    readonly ok: false;
    readonly code: RefusalCode;
    readonly reason: string;
    /** The delay after which the peer should try again, if the server asks for one. */
    readonly retryAfterMs?: number;
  };

/** Checks `registration`, which answers the challenge `nonce`. Rejects if the store fails. */
export function admit(...request: Parameters<typeof check>): Promise<Admission> {
  return check(...request).catch((error: unknown) => {
    // A personal invite's first use on a computer has to be stored.
    if (error instanceof MembersFull) {
      return { ok: false, code: "ROOM_REFUSED", reason: error.message } as const;
    }
    if (!(error instanceof DiskFull)) throw error;
    return { ok: false, code: "SERVER_BUSY", reason: DISK_FULL_REASON } as const;
  });
}

async function check(
  registration: Registration,
  nonce: string,
  address: string,
  gate: AdmissionPorts,
): Promise<Admission> {
  const { store, clock, authThrottle, linkHelp = {} } = gate;
  const { room_id, peer_id, role, incarnation, protocol, public_key, signature } = registration;
  if (protocol !== PROTOCOL_VERSION) {
    const older = protocol > PROTOCOL_VERSION ? "the server" : "this computer";
    const reason =
      `The server uses protocol ${PROTOCOL_VERSION}, but this computer uses ${protocol}; ` +
      `update sleap-rtc on ${older}`;
    return { ok: false, code: "PROTOCOL_VERSION", reason };
  }
  const outdated = outdatedReason(registration.version) ?? outdatedWorkerReason(registration);
  if (outdated !== undefined) {
    const name = role === "worker" ? workerName(peer_id) : "Your computer";
    return { ok: false, code: "PROTOCOL_VERSION", reason: `${name} ${outdated}` };
  }
  if (!ownsPeerId(public_key, peer_id)) {
    const reason = `The peer ID ${peer_id} does not match its public key`;
    return { ok: false, code: "IDENTITY_REFUSED", reason };
  }
  const claim = registrationBytes({ nonce, room_id, peer_id, role, incarnation });
  const { sponsor } = registration;
  const isSponsored = !sponsor || isSignedBy(sponsor.public_key, claim, sponsor.signature);
  if (!isSignedBy(public_key, claim, signature) || !isSponsored) {
    const reason = "The challenge was not signed with the peer's key";
    return { ok: false, code: "IDENTITY_REFUSED", reason };
  }
  const isMember = isSignedBy(registration.member_key, claim, registration.member_signature);
  const atSeconds = Math.floor(clock.wallMs() / SECOND_MS);
  const claims = [{ key: registration.member_key, proof: registration.token_proof }];
  const found = await upgradeRoom(
    await store.findRoom(room_id, atSeconds),
    claims,
    store,
    atSeconds,
  );
  const newcomer = {
    memberKey: registration.member_key,
    machineKey: public_key,
    sponsorKey: sponsor?.public_key,
    role,
    atSeconds,
  };
  const { room_key: pinnedKey } = registration;
  const isSameRoom = found !== undefined && (pinnedKey ?? found.token_key) === found.token_key;
  const entered = isSameRoom && isMember ? await redeemInvite(found, newcomer, store) : undefined;
  if (entered !== undefined) {
    const { entry, room: { name, expires_at, max_workers, token_key: roomKey } } = entered;
    if (!entry.ok) {
      const mayBeLost = pinnedKey !== undefined && entry.closed !== undefined &&
        predates(entry.closed, entered.room);
      return { ok: false, code: mayBeLost ? "ROOM_MISSING" : "ROOM_REFUSED", reason: entry.reason };
    }
    const { pass, list: { removals } } = entry;
    const room = {
      room_id,
      name,
      expires_at,
      max_workers,
      removals,
      linkHelp,
      ...(pass && { pass, roomKey }),
    };
    const admitted = { ok: true, room } as const;
    const { id_token: idToken, ...others } = registration;
    if (idToken === undefined) return admitted;
    const signedIn = await withUser(admitted, idToken, gate);
    if (!signedIn.ok) return signedIn;
    // Check again: the owner may have revoked the invite while the token was verified.
    const again = await admit(others, nonce, address, gate);
    return again.ok ? { ...signedIn, room: again.room } : again;
  }
  if (pinnedKey !== undefined) {
    // Not throttled: a whole lab waits from one address, and the answer is the same for any token.
    if (await wasDeleted({ roomId: room_id, roomKey: pinnedKey }, store, atSeconds)) {
      const reason = `Room ${room_id} does not exist any more: its owner deleted it`;
      return { ok: false, code: "ROOM_REFUSED", reason };
    }
    const reason = `Room ${room_id} does not exist, has expired, or has lost this invite; ask ` +
      "the room's owner to run `sleap-rtc room restore`";
    return { ok: false, code: "ROOM_MISSING", reason };
  }
  const waitMs = authThrottle.recordFailure(address, room_id, clock.now());
  if (waitMs > 0) {
    const { message: reason } = tooMany("wrong tokens from this address", waitMs);
    return { ok: false, code: "RATE_LIMITED", reason };
  }
  const reason =
    `Room ${room_id} does not exist, has expired, or has a different token; ask the room's ` +
    "owner for a new invite";
  return { ok: false, code: "ROOM_REFUSED", reason };
}

/**
 * Checks the newcomer's invite, and returns `undefined` if the room does not know it. A new machine
 * is recorded by compare-and-set, so that concurrent registrations cannot exceed the invite's
 * limit.
 */
async function redeemInvite(
  room: StoredRoom,
  newcomer: Newcomer,
  store: Store,
): Promise<{ readonly entry: Entry; readonly room: StoredRoom } | undefined> {
  for (let current: StoredRoom | undefined = room; current !== undefined;) {
    const list = readMembers(current.members);
    const entry = checkInvite(list, current.token_key, newcomer);
    if (entry === undefined) return undefined;
    if (!entry.ok || entry.list === list) return { entry, room: current };
    const members = writeMembers(entry.list);
    if (await store.replaceMembers(room.room_id, members, current.members)) {
      return { entry, room: current };
    }
    // Another request changed the list. Reload it and retry.
    current = await store.findRoom(room.room_id, newcomer.atSeconds);
  }
  return undefined;
}

/**
 * Adds the signed-in user. It only protects that user from cleanup, so a provider outage blocks
 * nobody.
 */
async function withUser(
  admitted: Extract<Admission, { ok: true }>,
  idToken: string,
  { identity, log }: AdmissionPorts,
): Promise<Admission> {
  try {
    const verdict = await identity.verify(idToken);
    return verdict.ok
      ? { ...admitted, username: verdict.username }
      : { ok: false, code: "IDENTITY_REFUSED", reason: verdict.reason };
  } catch (error) {
    if (!(error instanceof IdentityUnavailable)) throw error;
    log.write("warning", "A sign-in could not be checked", { error: causeChain(error) });
    return admitted;
  }
}
