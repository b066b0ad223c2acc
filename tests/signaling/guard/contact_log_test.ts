/** Tests how often the server writes last contacts, and what it keeps. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { createHash } from "node:crypto";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { instant, MINUTE_MS } from "../../../lib/base/time.ts";
import { CONTACTS_BYTES_MAX } from "../../../lib/protocol/member/contact.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { ContactLog, type MachineSighting } from "../../../signaling/guard/contact_log.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";

const ROOM = roomIdSchema.parse("lab2room0001");

function sighting(machine: string, host = machine): MachineSighting {
  return {
    key: createHash("sha256").update(machine).digest("base64url"),
    workers: [],
    hosts: [host],
  };
}

function setUp() {
  const state = { text: "", writes: 0, nowMs: 0, isDown: false };
  const store = {
    readContacts: () => Promise.resolve(state.text),
    replaceContacts(_room: unknown, text: string, before: string) {
      if (state.isDown) return Promise.reject(new Error("The disk is full"));
      if (before !== state.text) return Promise.resolve(false);
      state.text = text;
      state.writes++;
      return Promise.resolve(true);
    },
  };
  const clock = { now: () => instant(state.nowMs), wallMs: () => 5_000_000 + state.nowMs };
  const open = () => new ContactLog({ store, clock, log: SILENT_LOG });
  return { state, open };
}

Deno.test("contacts: a computer costs one write in ten minutes, unless it has a new name", async () => {
  const { state, open } = setUp();
  const log = open();
  for (; state.nowMs < 20 * MINUTE_MS; state.nowMs += MINUTE_MS) {
    log.note(ROOM, sighting("laptop"));
    await log.stop(HANG_MS);
  }
  equal(state.writes, 2);
  log.note(ROOM, sighting("laptop", "renamed"));
  const [contact] = await log.read(ROOM);
  deepEqual([contact?.hosts, contact?.seen_at], [["renamed", "laptop"], 6_200]);
  await log.stop(HANG_MS);
  equal(state.writes, 3);
});

Deno.test("contacts: two servers keep each other's, and a burst is written together", async () => {
  const { state, open } = setUp();
  const logs = [open(), open()];
  for (const [server, log] of logs.entries()) {
    for (let node = 0; node < 250; node++) log.note(ROOM, sighting(`gpu-node-${server}-${node}`));
  }
  await Promise.all(logs.map((log) => log.stop(HANG_MS)));
  equal((await open().read(ROOM)).length, 500);
  equal(state.writes, 4);
});

Deno.test("contacts: a failed write is made up at a later contact, and a full list loses the oldest", async () => {
  const { state, open } = setUp();
  const log = open();
  state.isDown = true;
  log.note(ROOM, sighting("laptop"));
  await log.stop(HANG_MS);
  state.isDown = false;
  state.nowMs += 10 * MINUTE_MS;
  log.note(ROOM, sighting("laptop"));
  await log.stop(HANG_MS);
  ok(state.text.includes('"laptop"'));
  state.nowMs += MINUTE_MS;
  for (let node = 0; node < 800; node++) log.note(ROOM, sighting(`gpu-node-${node}`));
  await log.stop(HANG_MS);
  ok(state.text.length < CONTACTS_BYTES_MAX + 20 && !state.text.includes('"laptop"'));
});
