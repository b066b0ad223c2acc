/** Resolves what an owner types for `room kick` to a person or one computer. */

import { Failure } from "../../base/failure.ts";
import { UsageError } from "../../base/usage_error.ts";
import { decodeNames } from "../../text/name_encoding.ts";
import { labelOf } from "../name/identity.ts";
import { type Computer, SHORT_ID_LENGTH, shortId } from "./computer.ts";
import type { MemberList } from "./member_list.ts";
import type { Pass } from "./pass.ts";
import { isBarred } from "./place.ts";
import { isClosed } from "./removal.ts";

/** Characters of an ID that must follow a name. With fewer, `gpu-3` could mean the computer `gpu`. */
const SUFFIX_LENGTH_MIN = 4;

/** A person, or any group that has invites in one name, or else one computer. */
export type NamedMember =
  | { readonly kind: "person"; readonly invites: readonly Pass[] }
  | { readonly kind: "computer"; readonly computer: Computer };

/** Returns the invites for `name` that still admit any machine. */
export function invitesFor(name: string, list: MemberList): Pass[] {
  return list.passes.filter(({ pass, machines }) =>
    isSameName(pass.name, name) &&
    (!isClosed(pass, list.removals) || machines.some(({ key }) => !isBarred(key, pass, list)))
  ).map(({ pass }) => pass);
}

/**
 * Resolves `text`: the name on an invite, or a computer's name or ID. As in `ann@laptop`, `ann@` is
 * always the person and `@laptop` always a computer.
 *
 * @throws {Failure} If nobody has that name.
 * @throws {UsageError} If it is ambiguous.
 */
export function findMember(
  text: string,
  list: MemberList,
  computers: readonly Computer[],
): NamedMember {
  // A computer can give itself any name, but not another's whole ID.
  const exact = computers.find(({ id }) => text === id || text.endsWith(`-${id}`));
  if (exact !== undefined) return { kind: "computer", computer: exact };
  const ownInvites = invitesFor(text, list);
  const isMarked = ownInvites.length === 0 && text.endsWith("@");
  const invites = isMarked ? invitesFor(text.slice(0, -1), list) : ownInvites;
  const named = computers.filter((computer) => answersTo(computer, text));
  const theirs = computers.filter((one) => one.invites.some((pass) => invites.includes(pass)));
  const [computer] = named;
  if (computer === undefined) {
    if (invites.length > 0) return { kind: "person", invites };
    throw unknownMember(text, list);
  }
  if (named.length === 1 && invites.length === 0) return { kind: "computer", computer };
  const isTheirOnly = named.length === 1 && theirs.length === 1 && theirs[0] === computer;
  if (isTheirOnly) return { kind: "person", invites };
  const choices = named.map((one) => choiceOf(one, computers));
  if (invites.length > 0) choices.unshift(`\`${text}@\` (that invite, with all its computers)`);
  throw new UsageError(
    `\`${text}\` is ambiguous, so nobody was removed. Use ${choices.join(" or ")}.`,
  );
}

function answersTo({ id, names, invites }: Computer, text: string): boolean {
  if (text.length >= SHORT_ID_LENGTH && id.startsWith(text)) return true;
  const wanted = fold(text);
  const prefixes = ["", "@", ...invites.map(({ name }) => `${decodeNames(name)}@`)];
  return names.flatMap((name) => [name, labelOf(name)])
    .flatMap((name) => prefixes.map((prefix) => fold(prefix + name)))
    .some((name) =>
      wanted === name ||
      (wanted.length > name.length + SUFFIX_LENGTH_MIN && `${name}-${id}`.startsWith(wanted))
    );
}

function choiceOf(computer: Computer, computers: readonly Computer[]): string {
  const isUnique = computers.filter((one) => answersTo(one, shortId(computer))).length === 1;
  const invite = computer.isOwner ? "owner key" : `invite for ${computer.invites[0]?.name}`;
  const details = [...computer.names, computer.isOnline ? "online" : "offline", invite];
  return `\`${isUnique ? shortId(computer) : computer.id}\` (${details.join(", ")})`;
}

function unknownMember(text: string, list: MemberList): Failure {
  const names = new Set(list.passes.map(({ pass }) => pass.name));
  const known = [...names].filter((name) => invitesFor(name, list).length > 0).join(", ");
  return new Failure(
    "room_refused",
    `No member is named \`${text}\`. \`sleap-rtc room members\` lists the computers. ` +
      `There are invites for: ${known || "nobody"}`,
  );
}

function isSameName(one: string, other: string): boolean {
  return decodeNames(one).normalize() === decodeNames(other).normalize();
}

function fold(name: string): string {
  return name.normalize().toLowerCase();
}
