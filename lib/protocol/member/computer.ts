/** Lists a room's computers, from its member list, its contacts and its connected peers. */

import type { PeerId } from "../../base/id.ts";
import { decodeNames } from "../../text/name_encoding.ts";
import { bindingFor, bindingIn, labelOf, type PublicKey } from "../name/identity.ts";
import type { Role } from "../name/name.ts";
import { hostIn, workerName } from "../name/peer_name.ts";
import type { Contact } from "./contact.ts";
import type { MemberList } from "./member_list.ts";
import type { Pass } from "./pass.ts";
import { isBarred } from "./place.ts";

/** Characters of a computer's short ID. */
export const SHORT_ID_LENGTH = 8;

/** A peer that is connected to the server or to a worker. */
export interface ConnectedPeer {
  readonly peer_id: PeerId;
  readonly role: Role;
  /** The key of its invite. For the owner's invite, it is absent or matches no pass. */
  readonly member_key: PublicKey | undefined;
  /** Only the server tells it. */
  readonly machine_key?: PublicKey;
}

/** A member list with its connected peers. */
export type PresentMembers = MemberList & { readonly present: readonly ConnectedPeer[] };
/** All that is known about a room's members. */
export type MemberRoster = PresentMembers & { readonly contacts: readonly Contact[] };

/** One data folder with access to the room. Nodes that share a home are therefore one computer. */
export interface Computer {
  /** The end of its peer IDs. */
  readonly id: string;
  /** Its key, and then any second keys. None for an owner's computer that only a worker knows of. */
  readonly keys: readonly PublicKey[];
  /** Its workers' names, and then its host names. */
  readonly names: readonly string[];
  /** The invites that admit it, starting with the one that it joined with last. */
  readonly invites: readonly Pass[];
  readonly isOwner: boolean;
  readonly isOnline: boolean;
  /** Its last contact with the server, in seconds since 1970. */
  readonly seenAt: number | undefined;
}

/** The ID of the computer that has `key`. */
export function computerId(key: PublicKey): string {
  return bindingFor(key).slice(1);
}

/** The start of a computer's ID, which people see and type. */
export function shortId({ id }: Pick<Computer, "id">): string {
  return id.slice(0, SHORT_ID_LENGTH);
}

/** Names a computer in a sentence, as `laptop (x7kq2mza)`. */
export function computerLabel(computer: Pick<Computer, "id" | "names">): string {
  const { names } = computer;
  return names.length === 0 ? shortId(computer) : `${names.join(", ")} (${shortId(computer)})`;
}

/** Returns the computers that have access: the owner's, and then the others by their invites. */
export function computersIn(roster: MemberRoster): Computer[] {
  const { passes, contacts, present } = roster;
  const joins = Map.groupBy(
    passes.flatMap(({ pass, machines }) => machines.map((machine) => ({ ...machine, pass }))),
    ({ key }) => key,
  );
  const invited = new Set<string | undefined>(passes.map(({ pass }) => pass.key));
  const peersById = Map.groupBy(present, ({ peer_id }) => bindingIn(peer_id).slice(1));
  const contactsByKey = new Map(contacts.map((contact) => [contact.key, contact]));
  const seconds = contacts.filter(({ key, sponsor }) => sponsor !== undefined && !joins.has(key));
  const secondsBySponsor = Map.groupBy(seconds, ({ sponsor }) => sponsor);

  const describe = (id: string, key: PublicKey | undefined): Computer => {
    const contact = key === undefined ? undefined : contactsByKey.get(key);
    const ownSeconds = key === undefined ? [] : secondsBySponsor.get(key) ?? [];
    const ownJoins = key === undefined ? [] : joins.get(key) ?? [];
    const peers = peersById.get(id) ?? [];
    const times = [contact ?? [], ownSeconds].flat().map(({ seen_at }) => seen_at);
    return {
      id,
      keys: key === undefined ? [] : [key, ...ownSeconds.map((second) => second.key)],
      names: namesOf(contact, peers),
      invites: ownJoins.filter((join) => !isBarred(join.key, join.pass, roster))
        .sort((one, other) => one.since - other.since).map(({ pass }) => pass).reverse(),
      isOwner: contact?.is_owner ?? peers.some(({ member_key }) => !invited.has(member_key)),
      isOnline: peers.length > 0 || ownSeconds.some(({ key }) => peersById.has(computerId(key))),
      seenAt: times.length === 0 ? undefined : Math.max(...times),
    };
  };

  const keys = [...joins.keys(), ...contactsByKey.keys()];
  const keysById = new Map(keys.map((key) => [computerId(key), key]));
  const secondIds = new Set(seconds.map(({ key }) => computerId(key)));
  return [...new Set([...keysById.keys(), ...peersById.keys()])]
    .filter((id) => !secondIds.has(id))
    .map((id) => describe(id, keysById.get(id)))
    .filter(({ isOwner, invites }) => isOwner || invites.length > 0)
    .sort((one, other) => Number(other.isOwner) - Number(one.isOwner));
}

function namesOf(contact: Contact | undefined, peers: readonly ConnectedPeer[]): string[] {
  const recorded = contact?.workers ?? [];
  // A peer ID has only an approximation of the name that the server has recorded.
  const labels = new Set(recorded.map(labelOf));
  const workers = peers.filter(({ role }) => role === "worker")
    .map(({ peer_id }) => workerName(peer_id)).filter((name) => !labels.has(labelOf(name)));
  const hosts = peers.filter(({ role }) => role === "client")
    .flatMap(({ peer_id }) => hostIn(peer_id) ?? []);
  return [
    ...new Set([...recorded, ...workers, ...contact?.hosts.map(decodeNames) ?? [], ...hosts]),
  ];
}
