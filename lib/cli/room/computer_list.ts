/** Shows a room's computers, as a table or as JSON. */

import { SECOND_MS } from "../../base/time.ts";
import { type Computer, shortId } from "../../protocol/member/computer.ts";
import { type InviteRole, roleOf } from "../../protocol/member/invite_role.ts";
import type { Io } from "../terminal/io.ts";
import { tableLines } from "../view/table.ts";

/** Stands for the invite of a computer that has the owner key. */
export const OWNER_NAME = "(the owner)";

export interface ComputerInfo {
  readonly id: string;
  /** Null until the server has seen it. */
  readonly name: string | null;
  /** Those of its workers and hosts. */
  readonly names: readonly string[];
  /** The name on the invite that it joined with last. */
  readonly invite: string;
  /** The names on all invites that admit it. */
  readonly invites: readonly string[];
  /** The highest role that these give it. */
  readonly role: InviteRole | "owner";
  readonly is_online: boolean;
  /** Unix time in seconds. */
  readonly last_contact_at: number | null;
}

/** Returns a computer's JSON. */
export function describeComputer(computer: Computer): ComputerInfo {
  const { names, isOwner } = computer;
  const held = computer.invites.map(({ name }) => name);
  const invites = [...new Set(isOwner ? [OWNER_NAME, ...held] : held)];
  const canWork = computer.invites.some((pass) => roleOf(pass) === "worker");
  return {
    id: shortId(computer),
    name: names[0] ?? null,
    names,
    invite: invites[0] ?? OWNER_NAME,
    invites,
    role: isOwner ? "owner" : canWork ? "worker" : "user",
    is_online: computer.isOnline,
    last_contact_at: computer.seenAt ?? null,
  };
}

/** Formats the computers as a table. */
export function computerLines(computers: readonly Computer[], io: Io): readonly string[] {
  return tableLines(computers.map(describeComputer), [
    { head: "COMPUTER", droppedAt: 0, widthMin: 20, cell: (one) => one.names.join(", ") || one.id },
    { head: "ID", droppedAt: 0, cell: ({ id }) => id },
    { head: "INVITE", droppedAt: 1, widthMin: 14, cell: ({ invites }) => invites.join(", ") },
    { head: "ROLE", droppedAt: 2, cell: ({ role }) => role },
    { head: "LAST CONTACT", droppedAt: 0, cell: lastContact },
  ], io);
}

function lastContact({ is_online, last_contact_at }: ComputerInfo): string {
  if (is_online) return "online";
  if (last_contact_at === null) return "-";
  const time = new Date(last_contact_at * SECOND_MS).toISOString();
  return `${time.slice(0, 10)} ${time.slice(11, 16)} UTC`;
}
