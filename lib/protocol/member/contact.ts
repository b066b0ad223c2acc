/** Contacts: the names under which the server has seen each machine of a room, and when. */

import { z } from "zod";
import { utf8Length } from "../../base/utf8.ts";
import { PEER_NAME_LENGTH_MAX } from "../name/identity.ts";
import { publicKeySchema } from "./pass.ts";

/** The HTTP header in which a machine states its host name, since not every command registers. */
export const HOST_HEADER = "sleap-rtc-host";

/** Names of each kind per machine. Lower: nodes that share a home push each other out. */
const NAMES_MAX = 64;
/** Enough for 500 machines. Higher: less of DynamoDB's 400 KB per room is left for removals. */
export const CONTACTS_BYTES_MAX = 80 * 1024;

/** A name that a machine has given itself. A client's may have a mark in front. */
export const contactNameSchema = z.string().min(1).max(PEER_NAME_LENGTH_MAX + 1);
const namesSchema = z.array(contactNameSchema).max(NAMES_MAX);

const contactSchema = z.object({
  key: publicKeySchema,
  /** Seconds since 1970. */
  seen_at: z.int(),
  /** The names of its workers, and the host names of its commands. The newest is first. */
  workers: namesSchema,
  hosts: namesSchema,
  /** Set once it has used the owner key. */
  is_owner: z.literal(true).optional(),
  /** The computer's key, if this is a second key on it, as the shared dashboard of 0.8.0 has. */
  sponsor: publicKeySchema.optional(),
});
export type Contact = z.infer<typeof contactSchema>;

/** The contacts of a room, as the server stores and reports them. */
export const contactListSchema = z.object({ contacts: z.array(contactSchema) });

/** Returns one contact for each machine, latest first. A list that is too large loses the oldest. */
export function mergeContacts(known: readonly Contact[], more: readonly Contact[]): Contact[] {
  const contacts = new Map(known.map((contact) => [contact.key, contact]));
  for (const contact of more) {
    const before = contacts.get(contact.key) ?? contact;
    contacts.set(contact.key, {
      ...before,
      ...contact,
      seen_at: Math.max(before.seen_at, contact.seen_at),
      workers: [...new Set([...contact.workers, ...before.workers])].slice(0, NAMES_MAX),
      hosts: [...new Set([...contact.hosts, ...before.hosts])].slice(0, NAMES_MAX),
    });
  }
  let bytes = 0;
  return [...contacts.values()].sort((one, other) => other.seen_at - one.seen_at)
    .filter((contact) => (bytes += utf8Length(JSON.stringify(contact)) + 1) <= CONTACTS_BYTES_MAX);
}
