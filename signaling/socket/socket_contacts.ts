/** Reports registered sockets to the contact log: when they open, when they close, and every hour. */

import type { RoomId } from "../../lib/base/id.ts";
import { addMs, FAR_PAST, HOUR_MS, type Instant } from "../../lib/base/time.ts";
import { contactNameSchema } from "../../lib/protocol/member/contact.ts";
import { hostIn, workerName } from "../../lib/protocol/name/peer_name.ts";
import type { AdmittedRoom, Registration, SocketId } from "../rooms/room_event.ts";
import type { ContactLog, MachineSighting } from "../guard/contact_log.ts";

export class SocketContacts {
  readonly #contacts: Pick<ContactLog, "note">;
  readonly #open = new Map<SocketId, readonly [RoomId, MachineSighting]>();
  #nextRoundAt: Instant = FAR_PAST;

  constructor(contacts: Pick<ContactLog, "note">) {
    this.#contacts = contacts;
  }

  registered(socket: SocketId, { room_id, pass }: AdmittedRoom, registration: Registration): void {
    const { role, peer_id, public_key: key, sponsor } = registration;
    const isWorker = role === "worker";
    const name = isWorker ? workerName(registration) : hostIn(peer_id);
    const names = [contactNameSchema.safeParse(name).data ?? []].flat();
    const sighting: MachineSighting = {
      key,
      workers: isWorker ? names : [],
      hosts: isWorker ? [] : names,
      ...(pass === undefined && { is_owner: true }),
      ...(sponsor && { sponsor: sponsor.public_key }),
    };
    this.#open.set(socket, [room_id, sighting]);
    this.#contacts.note(room_id, sighting);
  }

  closed(socket: SocketId): void {
    const contact = this.#open.get(socket);
    this.#open.delete(socket);
    if (contact !== undefined) this.#contacts.note(...contact);
  }

  /** A server that stops or crashes reports no closes, so its last round stands for them. */
  tick(now: Instant): void {
    if (now < this.#nextRoundAt) return;
    this.#nextRoundAt = addMs(now, HOUR_MS);
    for (const contact of this.#open.values()) this.#contacts.note(...contact);
  }

  /** Spares a stopping server a write for every room. */
  drain(): void {
    this.#open.clear();
  }
}
