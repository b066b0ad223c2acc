/** Stores what this computer last knew of a room, in `known_rooms/ID.json` of the installation folder. */

import { dirname } from "node:path";
import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import type { RoomId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { writeWholeSync } from "../../os/disk/whole_file.ts";
import { memberListSchema } from "../../protocol/member/member_list.ts";
import { passSchema, publicKeySchema } from "../../protocol/member/pass.ts";
import { peerIdSchema } from "../../protocol/name/name.ts";
import { portAddressSchema } from "../../protocol/worker/port.ts";
import { knownRoomPath, readRecord } from "../../settings/saved_rooms.ts";

const knownWorkerSchema = portAddressSchema.extend({
  peer_id: peerIdSchema,
  /** Days since 1970. A finer time would rewrite the file on every command. */
  seen_day: z.int(),
  /** Consecutive calls that this port has not answered in time, and when the last one was. */
  missed: z.object({ count: z.int().min(1), at_ms: z.number() }).optional(),
});
/** A worker's last known port. */
export type RememberedWorker = z.infer<typeof knownWorkerSchema>;

export const knownRoomSchema = z.object({
  version: z.literal(1),
  room_key: publicKeySchema,
  name: z.string().optional(),
  max_workers: z.int().optional(),
  /** Which server admitted this computer with which invite, newest first. */
  admissions: z.array(z.object({
    server: z.string(),
    member_key: publicKeySchema,
    pass: passSchema.optional(),
  })),
  workers: z.array(knownWorkerSchema),
  /** The admin at the last registration, if it can answer in place of the server. */
  admin: peerIdSchema.optional(),
  /** When the server last listed the removals, in minutes since 1970. */
  checked_minute: z.int().optional(),
  members: memberListSchema,
});
/** What this computer last knew of a room. */
export type KnownRoom = z.infer<typeof knownRoomSchema>;

/** An update. It may be applied again, to a newer state of the room. */
export type KnownRoomChange = (room: KnownRoom) => KnownRoom;

/** Holds what is known of one room. */
export interface KnownRoomStore {
  read(): KnownRoom | undefined;
  /** Applies `change` to the room with that key. */
  update(roomKey: string, change: KnownRoomChange): void;
}

/** A room's file, which several processes share. A file that cannot be used never fails a command. */
export class KnownRoomFile implements KnownRoomStore {
  readonly #path: string | undefined;
  readonly #log: Log;
  #room: KnownRoom | undefined;
  /** Cleared by an error. From then on the room is known only to this process. */
  #isShared = true;

  /** @param home Without one, nothing is stored. */
  constructor(home: string | undefined, roomId: RoomId, log: Log) {
    this.#path = home === undefined ? undefined : knownRoomPath(home, roomId);
    this.#log = log;
  }

  /** Returns the room, with the changes of other processes. */
  read(): KnownRoom | undefined {
    if (this.#path === undefined || !this.#isShared) return this.#room;
    try {
      this.#room = readRecord(this.#path, knownRoomSchema) ?? this.#room;
    } catch (error) {
      // A damaged file is replaced. One that cannot be read may list removals, and is left alone.
      if (error instanceof Error && error.cause !== undefined) this.#isShared = false;
      this.#log.write("info", `Ignoring the last known state of the room: ${errorMessage(error)}`);
    }
    return this.#room;
  }

  /** Applies `change` to the room with that key, and writes the file if that changes it. */
  update(roomKey: string, change: KnownRoomChange): void {
    const before = this.read();
    const room = changedRoom(before, roomKey, change);
    const text = JSON.stringify(room);
    this.#room = room;
    if (this.#path === undefined || !this.#isShared || text === JSON.stringify(before)) return;
    try {
      makeFolder(dirname(this.#path));
      writeWholeSync(this.#path, `${text}\n`);
    } catch (error) {
      this.#isShared = false;
      this.#log.write(
        "info",
        `Cannot save the room's details to ${this.#path}: ${errorMessage(error)}`,
      );
    }
  }
}

/** Applies `change` to `room`, or to an empty room if that has another key. */
export function changedRoom(
  room: KnownRoom | undefined,
  roomKey: string,
  change: KnownRoomChange,
): KnownRoom {
  return knownRoomSchema.parse(change(room?.room_key === roomKey ? room : emptyRoom(roomKey)));
}

function emptyRoom(room_key: string): KnownRoom {
  const members = { passes: [], removals: [] };
  return { version: 1, room_key, admissions: [], workers: [], members };
}

/** Not recursive: an installation folder that was removed stays removed. */
function makeFolder(path: string): void {
  try {
    Deno.mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
  }
}
