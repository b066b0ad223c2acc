/** Defines who counts as one person, and the name under which every list shows them. */

import { z } from "zod";
import { clientName, type JobClient } from "../name/peer_name.ts";

/** The name on the invite that a whole lab shares. */
export const EVERYONE = "everyone";

/** The name on a personal invite, or `@` and the name of a machine. */
export const personSchema = z.string().min(1).max(65);

/**
 * The person behind a client: `ann` on all her machines if she has her own invite, otherwise the
 * machine, as `@laptop`. No invite's name starts with `@`, so a machine cannot pass for Ann.
 */
export function personOf({ client_id, pass }: JobClient): string {
  return pass === undefined || pass.name === EVERYONE ? `@${clientName(client_id)}` : pass.name;
}

/**
 * Names the computer that a client runs on too, for a worker's log and the `owner` key of JSON:
 * `ann@laptop` from the invite and the machine, or the machine alone for the owner's invite. Machine
 * names cannot contain `@`, so they cannot impersonate an invite.
 */
export function ownerName({ client_id, pass }: JobClient): string {
  const machine = clientName(client_id);
  return pass === undefined ? machine : `${pass.name}@${machine}`;
}
