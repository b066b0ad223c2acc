/** Tests how a worker's cache and other processes share the file of a known room. */

import { equal } from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { KnownRoomFile } from "../../../lib/net/room/known_room.ts";
import {
  KnownRoomCache,
  knownRoomStore,
  REFRESH_MS,
  UNSAVED_MAX,
} from "../../../lib/net/room/known_room_cache.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { waitFor } from "../../suites/system/harness/condition.ts";
import { withFolder } from "../../support/condition.ts";
import { failCalls } from "../../support/failing_calls.ts";
import { holdTimers } from "../../support/held_timers.ts";

const ROOM = roomIdSchema.parse("abcdefghijkl");
const KEY = temporaryIdentity().publicKey;

function fileIn(home: string): KnownRoomFile {
  return new KnownRoomFile(home, ROOM, SILENT_LOG);
}

Deno.test("known room: changes during an outage are visible at once, and merged afterwards", () =>
  withFolder(async (home) => {
    {
      await using cache = await KnownRoomCache.open(home, ROOM, SILENT_LOG);
      using _failing = failCalls(home, "readTextFile");
      cache.update(KEY, (room) => ({ ...room, name: "lab" }));
      equal(knownRoomStore(home, ROOM, SILENT_LOG).read()?.name, "lab");
      fileIn(home).update(KEY, (room) => ({ ...room, max_workers: 7 }));
    }
    equal(fileIn(home).read()?.name, "lab");
    equal(fileIn(home).read()?.max_workers, 7);
  }));

Deno.test("known room: a cache learns of another process's change", () =>
  withFolder(async (home) => {
    using timers = holdTimers(REFRESH_MS);
    await using cache = await KnownRoomCache.open(home, ROOM, SILENT_LOG);
    fileIn(home).update(KEY, (room) => ({ ...room, name: "lab" }));
    timers.fire();
    await waitFor("the new name", () => cache.read()?.name === "lab");
  }));

Deno.test("known room: no change is lost beyond the limit of unsaved ones", () =>
  withFolder(async (home) => {
    fileIn(home).update(KEY, (room) => room);
    {
      await using cache = await KnownRoomCache.open(home, ROOM, SILENT_LOG);
      for (let count = 0; count < 3 * UNSAVED_MAX; count++) {
        cache.update(KEY, (room) => ({ ...room, max_workers: (room.max_workers ?? 0) + 1 }));
      }
    }
    equal(fileIn(home).read()?.max_workers, 3 * UNSAVED_MAX);
  }));

Deno.test("known room: a command does not replace a file that it cannot read", () =>
  withFolder((home) => {
    fileIn(home).update(KEY, (room) => ({ ...room, name: "lab" }));
    {
      using _failing = failCalls(home, "readTextFileSync");
      fileIn(home).update(KEY, (room) => ({ ...room, max_workers: 7 }));
    }
    equal(fileIn(home).read()?.name, "lab");
    return Promise.resolve();
  }));
