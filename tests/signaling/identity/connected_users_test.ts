/** Tests how the identity provider is told which users are connected. */

import assert from "node:assert/strict";
import { ConnectedUsers } from "../../../signaling/identity/connected_users.ts";

function watched(answer: () => Promise<void> = () => Promise.resolve()) {
  const told: string[] = [];
  const log: string[] = [];
  const tell = (word: string) => (subject: string) => {
    told.push(`${word} ${subject}`);
    return answer();
  };
  const connectedUsers = new ConnectedUsers(
    { keep: tell("keep"), forget: tell("forget") },
    { write: (level) => void log.push(level) },
  );
  return { connectedUsers, told, log };
}

Deno.test("user presence: a user is forgotten when its last peer has gone, and once", async () => {
  const { connectedUsers, told, log } = watched();
  connectedUsers.arrived("ann");
  connectedUsers.arrived("ann");
  connectedUsers.arrived("bob");
  connectedUsers.left("ann");
  await connectedUsers.finished();
  assert.deepEqual(told, ["keep ann", "keep bob"]);
  connectedUsers.left("ann");
  connectedUsers.left("ann");
  connectedUsers.left("stranger");
  await connectedUsers.finished();
  assert.deepEqual(told.slice(2), ["forget ann"]);
  connectedUsers.keepAll();
  await connectedUsers.finished();
  assert.deepEqual(told.slice(3), ["keep bob"]);
  assert.deepEqual(log, []);
});

Deno.test("user presence: a user who reconnects is not forgotten", async () => {
  const { connectedUsers, told } = watched();
  connectedUsers.arrived("ann");
  connectedUsers.left("ann");
  connectedUsers.arrived("ann");
  await connectedUsers.finished();
  assert.equal(told.includes("forget ann"), false);
});

Deno.test("user presence: a provider that does not answer is logged and stops nothing", async () => {
  const { connectedUsers, told, log } = watched(() => Promise.reject(new Error("Down")));
  connectedUsers.arrived("ann");
  await connectedUsers.finished();
  connectedUsers.left("ann");
  await connectedUsers.finished();
  connectedUsers.arrived("ann");
  connectedUsers.arrived("bob");
  connectedUsers.keepAll();
  await connectedUsers.finished();
  const each = ["keep ann", "forget ann", "keep ann", "keep bob", "keep ann", "keep bob"];
  assert.deepEqual(told, each);
  assert.deepEqual(log, each.map(() => "warning"));
});

Deno.test("user presence: calls to the provider are serialized", async () => {
  let open = 0;
  let openMost = 0;
  const { connectedUsers, told } = watched(async () => {
    openMost = Math.max(openMost, ++open);
    await Promise.resolve();
    open--;
  });
  for (let peer = 0; peer < 50; peer++) connectedUsers.arrived(`user${peer}`);
  connectedUsers.keepAll();
  await connectedUsers.finished();
  assert.equal(told.length, 100);
  assert.equal(openMost, 1);
});

Deno.test("user presence: a server that stops forgets nobody, and does not wait", async () => {
  const { connectedUsers, told } = watched();
  connectedUsers.arrived("ann");
  await connectedUsers.finished();
  connectedUsers.drain();
  connectedUsers.left("ann");
  await connectedUsers.finished();
  assert.deepEqual(told, ["keep ann"]);
});

Deno.test("user presence: the queue for a silent provider is bounded", async () => {
  let answer = () => {};
  const silence = new Promise<void>((resolve) => answer = resolve);
  const { connectedUsers, told, log } = watched(() => silence);
  for (let peer = 0; peer < 10_100; peer++) connectedUsers.arrived(`user${peer}`);
  assert(log.length >= 99 && log.length <= 100, `${log.length} dropped`);
  answer();
  await connectedUsers.finished();
  assert.equal(told.length, 10_100 - log.length);
});
