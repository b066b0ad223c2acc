/**
 * Keeps a known room in a worker's memory, and merges it with its file in the background. The file is in
 * the home folder, which may hang while the worker must answer its peers.
 *
 * Invariants
 *  1. The room in memory is the file as it was last read, with the unsaved changes applied.
 *  2. At most one call to the disk is in progress.
 *  3. A file that cannot be read is not replaced.
 */

import { dirname } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import type { RoomId } from "../../base/id.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { unlessMissing } from "../../os/folder_content.ts";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { mergeMembers } from "../../protocol/member/member_list.ts";
import { knownRoomPath } from "../../settings/saved_rooms.ts";
import {
  changedRoom,
  type KnownRoom,
  type KnownRoomChange,
  KnownRoomFile,
  knownRoomSchema,
  type KnownRoomStore,
} from "./known_room.ts";

/** Higher: the changes of other processes arrive later; lower: more reads on a shared disk. */
export const REFRESH_MS = 5 * SECOND_MS;
/** More unsaved changes are replaced by their result, which overrides all of the file but its members. */
export const UNSAVED_MAX = 100;

interface Update {
  readonly roomKey: string;
  readonly change: KnownRoomChange;
}

/** The open caches by their file, so that every session of a worker finds its cache. */
const caches = new Map<string, KnownRoomCache>();

/** Returns this process's cache of a room, or else the room's file. */
export function knownRoomStore(home: string | undefined, roomId: RoomId, log: Log): KnownRoomStore {
  const cache = home === undefined ? undefined : caches.get(knownRoomPath(home, roomId));
  return cache ?? new KnownRoomFile(home, roomId, log);
}

export class KnownRoomCache implements KnownRoomStore, AsyncDisposable {
  readonly #path: string;
  readonly #log: Log;
  readonly #timer = setInterval(() => this.#sync(), REFRESH_MS);
  readonly #unsaved = new Set<Update>();
  #room: KnownRoom | undefined;
  #syncing: Promise<void> | undefined;
  #isFailing = false;

  private constructor(path: string, log: Log) {
    this.#path = path;
    this.#log = log;
  }

  /** Reads the room's file. Until the cache is disposed of, {@linkcode knownRoomStore} returns it. */
  static async open(home: string, roomId: RoomId, log: Log): Promise<KnownRoomCache> {
    const cache = new KnownRoomCache(knownRoomPath(home, roomId), log);
    await cache.#sync();
    caches.set(cache.#path, cache);
    return cache;
  }

  read(): KnownRoom | undefined {
    return this.#room;
  }

  update(roomKey: string, change: KnownRoomChange): void {
    const room = changedRoom(this.#room, roomKey, change);
    this.#room = room;
    this.#unsaved.add({ roomKey, change });
    if (this.#unsaved.size > UNSAVED_MAX) {
      this.#unsaved.clear();
      this.#unsaved.add({
        roomKey,
        change: ({ members }) => ({ ...room, members: mergeMembers(members, room.members) }),
      });
    }
    this.#sync();
  }

  /** Saves the remaining changes. */
  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    caches.delete(this.#path);
    await this.#syncing;
    if (this.#unsaved.size > 0) await this.#sync();
  }

  /** Never rejects. The timer repeats what has failed. */
  #sync(): Promise<void> {
    return this.#syncing ??= this.#mergeAll();
  }

  async #mergeAll(): Promise<void> {
    try {
      do await this.#merge(); while (this.#unsaved.size > 0);
      this.#isFailing = false;
    } catch (error) {
      const text = `Cannot update the room's details in ${this.#path}: ${errorMessage(error)}`;
      if (!this.#isFailing) this.#log.write("info", text);
      this.#isFailing = true;
    }
    this.#syncing = undefined;
  }

  async #merge(): Promise<void> {
    const text = await unlessMissing(Deno.readTextFile(this.#path));
    const stored = decodeJson(text ?? "", knownRoomSchema);
    const updates = [...this.#unsaved];
    if (stored.ok) {
      this.#room = updates.reduce(
        (room, { roomKey, change }) => changedRoom(room, roomKey, change),
        stored.value,
      );
    }
    if (updates.length === 0) return;
    const merged = `${JSON.stringify(this.#room)}\n`;
    if (merged !== text) await this.#write(merged);
    for (const update of updates) this.#unsaved.delete(update);
  }

  async #write(text: string): Promise<void> {
    try {
      // Not recursive: an installation folder that was removed stays removed.
      await Deno.mkdir(dirname(this.#path), { mode: 0o700 });
    } catch (error) {
      if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
    }
    await writeWhole(this.#path, text);
  }
}
