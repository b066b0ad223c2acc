/** Tests how the identity provider is told which users are connected. */

import assert from "node:assert/strict";
import { UserPresence } from "../../../signaling/identity/user_presence.ts";

function watched(answer: () => Promise<void> = () => Promise.resolve()) {
  const told: string[] = [];
  const log: string[] = [];
  const tell = (word: string) => (subject: string) => {
    told.push(`${word} ${subject}`);
    return answer();
  };
  const userPresence = new UserPresence(
    { keep: tell("keep"), forget: tell("forget") },
    { write: (level) => void log.push(level) },
  );
  return { userPresence, told, log };
}

Deno.test("user presence: a user is forgotten when its last peer has gone, and once", async () => {
  const { userPresence, told, log } = watched();
  userPresence.arrived("ann");
  userPresence.arrived("ann");
  userPresence.arrived("bob");
  userPresence.left("ann");
  await userPresence.finished();
  assert.deepEqual(told, ["keep ann", "keep bob"]);
  userPresence.left("ann");
  userPresence.left("ann");
  userPresence.left("stranger");
  await userPresence.finished();
  assert.deepEqual(told.slice(2), ["forget ann"]);
  userPresence.keepAll();
  await userPresence.finished();
  assert.deepEqual(told.slice(3), ["keep bob"]);
  assert.deepEqual(log, []);
});

Deno.test("user presence: a user who reconnects is not forgotten", async () => {
  const { userPresence, told } = watched();
  userPresence.arrived("ann");
  userPresence.left("ann");
  userPresence.arrived("ann");
  await userPresence.finished();
  assert.equal(told.includes("forget ann"), false);
});

Deno.test("user presence: a provider that does not answer is logged and stops nothing", async () => {
  const { userPresence, told, log } = watched(() => Promise.reject(new Error("Down")));
  userPresence.arrived("ann");
  await userPresence.finished();
  userPresence.left("ann");
  await userPresence.finished();
  userPresence.arrived("ann");
  userPresence.arrived("bob");
  userPresence.keepAll();
  await userPresence.finished();
  const each = ["keep ann", "forget ann", "keep ann", "keep bob", "keep ann", "keep bob"];
  assert.deepEqual(told, each);
  assert.deepEqual(log, each.map(() => "warning"));
});

Deno.test("user presence: calls to the provider are serialized", async () => {
  let open = 0;
  let openMost = 0;
  const { userPresence, told } = watched(async () => {
    openMost = Math.max(openMost, ++open);
    await Promise.resolve();
    open--;
  });
  for (let peer = 0; peer < 50; peer++) userPresence.arrived(`user${peer}`);
  userPresence.keepAll();
  await userPresence.finished();
  assert.equal(told.length, 100);
  assert.equal(openMost, 1);
});

Deno.test("user presence: a server that stops forgets nobody, and does not wait", async () => {
  const { userPresence, told } = watched();
  userPresence.arrived("ann");
  await userPresence.finished();
  userPresence.drain();
  userPresence.left("ann");
  await userPresence.finished();
  assert.deepEqual(told, ["keep ann"]);
});

Deno.test("user presence: the queue for a silent provider is bounded", async () => {
  let answer = () => {};
  const silence = new Promise<void>((resolve) => answer = resolve);
  const { userPresence, told, log } = watched(() => silence);
  for (let peer = 0; peer < 10_100; peer++) userPresence.arrived(`user${peer}`);
  assert(log.length >= 99 && log.length <= 100, `${log.length} dropped`);
  answer();
  await userPresence.finished();
  assert.equal(told.length, 10_100 - log.length);
});
