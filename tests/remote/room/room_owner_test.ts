/** Tests invites, member removal and rotation, with a real server and in-memory links. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { SECOND_MS } from "../../../lib/base/time.ts";
import { FOR_EVERYONE, RoomOwner } from "../../../lib/remote/room/room_owner.ts";
import { Session } from "../../../lib/remote/room/session.ts";
import { fetchMembers } from "../../../lib/net/room/member_api.ts";
import type { Invite } from "../../../lib/protocol/signal/invite.ts";
import { registrationBytes } from "../../../lib/protocol/signal/registration.ts";
import type { RoomAccess } from "../../../lib/settings/config.ts";
import { type PeerIdentity, temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { Process } from "../../net/room/worker_process.ts";
import { eventually, LabSocket, PeerKey, registration } from "../../signaling/lab_peer.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { until } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { OfferingBackend } from "./memory_room.ts";

await automergeReady();
const SIGNAL = new AbortController().signal;
const ANN = { name: "ann", uses: 1, expires_at: null, role: "worker" } as const;

function accessBy({ server, room_id: roomId, token, secret, room_key }: Invite): RoomAccess {
  return { server, roomId, token, secret, ...(room_key && { roomKey: room_key }) };
}

interface Scene {
  readonly room: RoomAccess;
  readonly owner: RoomOwner;
  /** Starts a worker, with a new identity by default. */
  begin(name: string, room: RoomAccess, identity?: ReturnType<typeof temporaryIdentity>): Process;
  leave(process: Process): Promise<void>;
}

function test(what: string, body: (scene: Scene) => Promise<void>): void {
  Deno.test(`members: ${what}`, () =>
    SignalingLab.with(async ({ room }) => {
      const backend = new OfferingBackend();
      const processes = new Set<Process>();
      let lives = 0;
      const leave = async (process: Process) => {
        processes.delete(process);
        await process.peer.leave();
      };
      const begin = (name: string, access: RoomAccess, identity = temporaryIdentity()) => {
        const process = new Process(access, backend, identity, name, ++lives);
        processes.add(process);
        return process;
      };
      try {
        await body({ room, owner: new RoomOwner(room, SIGNAL), begin, leave });
      } finally {
        await Promise.all([...processes].map(leave));
      }
    }));
}

const linked = ({ peer }: Process, count: number) => peer.view.links.length === count;

test("an invite admits only its number of machines, and readmits known ones", async (scene) => {
  const { room, owner, begin, leave } = scene;
  const gpu = begin("gpu", room);
  const access = accessBy(await owner.invite(ANN));
  const identity = temporaryIdentity();
  const first = begin("ann", access, identity);
  await until("a link by two invites", () => linked(gpu, 1) && linked(first, 1));
  const second = begin("ann", access);
  await until("a refusal", () => second.failures.length > 0);
  match(second.failures[0]?.message ?? "", /has reached its limit of computers \(1\)/);
  await leave(first);
  const again = begin("ann", access, identity);
  await until("its way back", () => again.isRegistered);
  const { passes, present } = await fetchMembers(access, SIGNAL);
  deepEqual(passes.map(({ pass, machines }) => [pass.name, machines.length]), [["ann", 1]]);
  equal(present.length, 2);
});

test("a computer's second key shares its place, its rotation and its removal", async ({ owner }) => {
  const invite = await owner.invite(ANN);
  /** Registers as a shared dashboard of 0.8.0 does, and returns the server's answer. */
  const enter = async (key: PeerKey, sponsor?: PeerKey, signer = sponsor) => {
    const socket = new LabSocket(invite.server);
    const { nonce } = await socket.next("challenge");
    const { room_id } = invite;
    const claim = { nonce, room_id, peer_id: key.peerId, role: "client", incarnation: 1 } as const;
    const signature = signer?.sign(registrationBytes(claim));
    socket.say({
      ...registration(key, invite, nonce, claim),
      ...(sponsor && { sponsor: { public_key: sponsor.publicKey, signature } }),
    });
    const answer = await eventually("an answer", () => socket.heard[0]);
    await socket.close();
    return JSON.stringify(answer);
  };
  const computer = new PeerKey("laptop");
  const stranger = new PeerKey("stranger");
  const dashboard = new PeerKey("dashboard");
  match(await enter(computer), /registered_auth/);
  match(await enter(dashboard, stranger), /limit of computers/);
  match(await enter(dashboard, computer, stranger), /not signed/);
  match(await enter(dashboard, computer), /registered_auth/);
  equal((await owner.rotate()).staying, 1);
  match(await enter(dashboard, computer), /registered_auth/);
  await owner.revokeMembers(["ann"]);
  match(await enter(dashboard, computer), /was revoked/);
});

test("a user invite cannot start a worker, and the attempt does not count as a use", async (scene) => {
  const user = scene.begin("ann", accessBy(await scene.owner.invite({ ...ANN, role: "user" })));
  await until("a refusal", () => user.failures.length > 0);
  match(user.failures[0]?.message ?? "", /has the user role.*--role worker/);
  deepEqual((await scene.owner.members()).passes.map(({ machines }) => machines), [[]]);
});

test("a removed member loses every link at once, and cannot reconnect", async (scene) => {
  const { room, owner, begin } = scene;
  const access = accessBy(await owner.invite(ANN));
  const identity = temporaryIdentity();
  const gpu = begin("gpu", room);
  const ann = begin("ann", access, identity);
  await until("their link", () => linked(gpu, 1) && linked(ann, 1));
  const { peers } = await owner.revokeMembers(["ann"]);
  deepEqual(peers, [identity.peerIdOf("ann")]);
  await until("the end of the link", () => linked(gpu, 0));
  await until("word of it", () => ann.failures.length > 0);
  match(ann.failures[0]?.message ?? "", /invite was revoked/);
  const again = begin("other", access, identity);
  await until("a refusal", () => again.failures.length > 0);
  ok(linked(gpu, 0));
  await rejects(fetchMembers(access, SIGNAL), /ROOM_REFUSED/);
  await owner.invite({ ...ANN, name: "cy" });
  for (const name of ["bob", "ann"]) {
    await rejects(owner.revokeMembers([name]), /No member is named .* There are invites for: cy$/);
  }
});

test("removing a machine also closes its invite to new machines", async (scene) => {
  const { owner, begin } = scene;
  const access = accessBy(await owner.invite(FOR_EVERYONE));
  const stays = temporaryIdentity();
  const goes = temporaryIdentity();
  const one = begin("one", access, stays);
  const two = begin("two", access, goes);
  await until("their link", () => linked(one, 1) && linked(two, 1));
  equal((await fetchMembers(access, SIGNAL)).present.length, 2);
  await owner.revokeMembers(["two"]);
  await until("the end of the link", () => linked(one, 0) && two.failures.length > 0);
  const disguised = begin("three", access);
  await until("a refusal", () => disguised.failures.length > 0);
  equal(one.failures.length, 0);
  equal((await fetchMembers({ ...access, machine: stays }, SIGNAL)).present.length, 1);
  const liar = { publicKey: stays.publicKey, sign: (bytes: Uint8Array) => goes.sign(bytes) };
  for (const credentials of [access, { ...access, machine: goes }, { ...access, machine: liar }]) {
    await rejects(fetchMembers(credentials, SIGNAL), /ROOM_REFUSED/);
  }
});

test("a rotation keeps all existing members, including offline ones", async (scene) => {
  const { owner, begin, leave } = scene;
  const old = accessBy(await owner.invite(FOR_EVERYONE));
  const away = temporaryIdentity();
  const one = begin("one", old);
  const two = begin("two", old, away);
  await until("their link", () => linked(one, 1) && linked(two, 1));
  await leave(two);
  const { invite, staying } = await owner.rotate();
  equal(staying, 2);
  const stranger = begin("thief", old);
  await until("a refusal", () => stranger.failures.length > 0);
  await rejects(fetchMembers(old, SIGNAL), /ROOM_REFUSED/);
  const back = begin("two", old, away);
  const newcomer = begin("three", accessBy(invite));
  await until("a room of three", () => [one, back, newcomer].every((each) => linked(each, 2)));
});

test("after a rotation, a member cannot use an invite that it had not joined with", async ({ owner }) => {
  const enter = async (invite: Invite, identity: PeerIdentity) => {
    const options = { room: accessBy(invite), identity, log: SILENT_LOG, signal: SIGNAL };
    await (await Session.open(options)).close();
  };
  const lab = await owner.invite({ ...FOR_EVERYONE, role: "user" });
  const gpus = await owner.invite(FOR_EVERYONE);
  const ann = await owner.invite({ ...ANN, uses: 2 });
  const laptop = temporaryIdentity();
  const desk = temporaryIdentity();
  await enter(lab, laptop);
  await enter(ann, desk);
  const { invite } = await owner.rotate();
  await rejects(enter(gpus, laptop), /was revoked/);
  await rejects(enter(ann, laptop), /was revoked/);
  await rejects(enter(lab, desk), /was revoked/);
  await enter(lab, laptop);
  await enter(ann, desk);
  // Within the same second, a rotation still closes the invite of the one before.
  await owner.rotate();
  await rejects(enter(invite, laptop), /was revoked/);
  await enter(await owner.invite(ANN), laptop);
});

test("an expired invite admits no new machine", async ({ owner, begin }) => {
  const expires_at = Math.floor(Date.now() / SECOND_MS) - 1;
  const late = begin("late", accessBy(await owner.invite({ ...ANN, expires_at })));
  await until("a refusal", () => late.failures.length > 0);
  match(late.failures[0]?.message ?? "", /invite has expired; ask the room's owner for a new one/);
});

test("a member cannot act as the room's owner", async ({ owner }) => {
  const member = new RoomOwner(accessBy(await owner.invite(ANN)), SIGNAL);
  await rejects(member.invite(ANN), /Only the room's owner/);
  await rejects(member.rotate(), /Only the room's owner/);
});
