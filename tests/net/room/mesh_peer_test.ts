/** Tests a worker's metadata in its room, with a real server and in-memory links. */

import { deepEqual, equal, match } from "node:assert/strict";
import { fetchWorkers } from "../../../lib/remote/room/room_api.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { OfferingBackend } from "../../remote/room/memory_room.ts";
import { jobOf } from "../../mesh/queued.ts";
import { automergeReady } from "../../suites/sim/base/automerge.ts";
import { until } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { Process } from "./worker_process.ts";

await automergeReady();

Deno.test("mesh peer: of two processes with one worker ID, the older stands down with advice", () =>
  SignalingLab.with(async ({ room }) => {
    const backend = new OfferingBackend();
    const identity = temporaryIdentity();
    const other = new Process(room, backend, temporaryIdentity(), "w2", 1);
    const older = new Process(room, backend, identity, "w1", 1);
    await until("the first link", () => older.peer.view.links.length === 1);
    const newer = new Process(room, backend, identity, "w1", 2);
    await until("the end of the older", () => older.failures.length > 0);
    const [failure, ...more] = older.failures;
    deepEqual([failure?.kind, more], ["room_refused", []]);
    match(failure?.message ?? "", /also running as w1-.*\. Stop one of them.*--name/);
    await until("the newer's link", () => newer.peer.view.links.length === 1);
    const entry = () =>
      [...other.peer.view.entries.values()].find(({ incarnation }) => incarnation === 2);
    await until("the newer's entry", () => entry()?.status === "available");
    equal(older.peer.view.superseded, true);
    await older.peer.leave();
    equal(entry()?.status, "available");
    deepEqual([newer.failures, other.failures], [[], []]);
    await newer.peer.leave();
    await other.peer.leave();
  }));

Deno.test("mesh peer: a worker that starts with a job names it in its first entry", () =>
  SignalingLab.with(async ({ room }) => {
    const backend = new OfferingBackend();
    const other = new Process(room, backend, temporaryIdentity(), "w2", 1);
    await until("the other's registration", () => other.isRegistered);
    const identity = temporaryIdentity();
    const peerId = identity.peerIdOf("w1");
    const currentJob = {
      job_id: jobOf("survivor"),
      client_id: temporaryIdentity().peerIdOf("ada"),
    };
    const doing = [{ status: "busy", current_job: currentJob }] as const;
    const comer = new Process(room, backend, identity, "w1", 2, { doing });
    const told = ({ peer }: Process) => {
      const { status, current_job } = peer.entries.get(peerId) ?? {};
      return [status, current_job];
    };
    deepEqual(told(comer), ["busy", currentJob]);
    equal(comer.peer.view.size.changes, 1, "A change before it would say that the worker is free");
    await until("the comer's entry", () => other.peer.entries.has(peerId));
    deepEqual(told(other), ["busy", currentJob]);
    const signal = new AbortController().signal;
    const { workers } = await fetchWorkers(room, {}, { signal });
    const shown = workers.find(({ peer_id }) => peer_id === peerId);
    equal(shown?.status, "busy");
    await comer.peer.leave();
    await other.peer.leave();
  }));
