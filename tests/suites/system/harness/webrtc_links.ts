/**
 * Checks that links really use WebRTC. A link that WebRTC does not open within 300 ms starts on a
 * relay and moves later, so a room also works with a backend that never connects. Workers need
 * `--no-direct`, or their links move on to TCP.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { Room } from "../../../../lib/api/room.ts";
import type { PeerId } from "../../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../../lib/base/log.ts";
import type { JobRequest } from "../../../../lib/remote/run/job_request.ts";
import { type LinkedOptions, LinkedSession } from "../../../../lib/remote/room/linked_session.ts";
import { RoomWatch } from "../../../../lib/remote/room/room_watch.ts";
import type { LabWorker } from "../../../../lib/demo/lab/lab.ts";
import type { Line } from "../../../../lib/demo/lab/program.ts";
import { SAMPLE_CONFIG } from "../../../sleap/config/sample_config.ts";
import { HANG_MS, waitFor } from "./condition.ts";
import { noisyPackage, whyWrong } from "./copy_trainer.ts";
import type { Stage } from "./stage.ts";

type Backend = "native" | "werift";

const RELAYS = new Set(["websocket", "worker"]);
/** The time that a link gets to connect over WebRTC. Lower: more needless attempts. */
const ATTEMPT_MS = 10_000;
/** Dozens of frames. */
const PACKAGE_BYTES = 600_000;

/** Options for a test that uses these checks, because werift leaves timers running. */
export const OBSERVES_LINKS = { sanitizeOps: false, sanitizeResources: false };

/**
 * Waits until each of `workers` reports a link to every other one, on its expected backend. On a
 * busy machine WebRTC may miss its deadline, which leaves a link on the relay. Such a link is replaced.
 * Returns the transports that the workers reported for their links to clients.
 */
export async function awaitMeshOn(
  stage: Stage,
  workers: readonly LabWorker[],
  backendOf: (worker: LabWorker) => Backend,
): Promise<ReadonlySet<string>> {
  const toClients = new Set<string>();
  const expected = new Map(workers.map((worker) => {
    const others = workers.filter((other) => other !== worker);
    return [worker.peerId, new Map(others.map(({ peerId }) => [peerId, backendOf(worker)]))];
  }));
  const actual = new Map<PeerId, Map<PeerId, string>>();
  const options = clientOptions(stage);
  await using linked = await LinkedSession.open(options);
  const watches = new Map<PeerId, RoomWatch>();
  const watch = (from: PeerId) =>
    new RoomWatch(linked.session, linked.backend, {
      ...options,
      from,
      hear() {},
      measured({ worker, reported }) {
        for (const { role, rtc } of reported) if (role === "client") toClients.add(rtc);
        const links = reported.filter(({ peer_id }) => expected.has(peer_id));
        actual.set(worker, new Map(links.map(({ peer_id, rtc }) => [peer_id, rtc])));
      },
    });
  let attemptEnd = performance.now() + ATTEMPT_MS;
  try {
    await waitFor("a mesh of WebRTC links", async () => {
      for (const id of expected.keys()) {
        // A watch that loses its worker turns to another.
        const old = watches.get(id);
        if (old !== undefined && (old.worker ?? id) === id) continue;
        await old?.close();
        watches.set(id, watch(id));
      }
      if (performance.now() > attemptEnd) {
        const [relayed] = workers.flatMap((from) =>
          workers.filter((to) => RELAYS.has(actual.get(from.peerId)?.get(to.peerId) ?? ""))
            .map((to) => ({ from, to }))
        );
        if (relayed !== undefined) await dropLink(relayed.from, relayed.to);
        attemptEnd = performance.now() + ATTEMPT_MS;
      }
      return isDeepStrictEqual(actual, expected);
    });
    return toClients;
  } catch (cause) {
    throw new Error(`The workers reported these links: ${Deno.inspect(actual)}`, { cause });
  } finally {
    await Promise.all(watches.values().map((one) => one.close()));
  }
}

/** Pauses `to` until `from` has closed their link, so that they dial again. */
async function dropLink(from: LabWorker, to: LabWorker): Promise<void> {
  const seen = from.program.lines.length;
  const isClosed = ({ event, peer_id }: Line) => event === "link_closed" && peer_id === to.peerId;
  to.program.signal("SIGSTOP");
  // The link may have closed since it was reported.
  const end = performance.now() + ATTEMPT_MS;
  await waitFor(
    "a closed link",
    () => from.program.lines.slice(seen).some(isClosed) || performance.now() > end,
  );
  to.program.signal("SIGCONT");
}

/**
 * Trains on a worker that has the `copyTrainer`, and returns its ID. The client is this process,
 * because only here can the relay be turned off. Every byte must therefore pass through werift.
 */
export async function trainOverWerift(stage: Stage): Promise<PeerId> {
  const packagePath = join(stage.folder, "noisy.pkg.slp");
  await noisyPackage(packagePath, PACKAGE_BYTES);
  const options = {
    ...clientOptions(stage),
    jobsFolder: join(stage.folder, "records"),
    isRelayed: false,
    dialMs: Array.from({ length: HANG_MS / ATTEMPT_MS }, () => ATTEMPT_MS),
  };
  await using room = new Room(options);
  const request: JobRequest = {
    packagePath,
    spec: {
      kind: "train",
      runner: "sleap-nn",
      package: "noisy.pkg.slp",
      run_name: "copy",
      config_content: SAMPLE_CONFIG,
    },
    outputFolder: join(stage.folder, "copied"),
    reattachMs: HANG_MS,
    mayWait: true,
  };
  const transports = new Set<string>();
  const { worker, folder } = await room.run(request, {
    signal: AbortSignal.timeout(HANG_MS),
    watch(event) {
      if (event.type === "linked") transports.add(event.backend);
    },
  });
  assert.deepEqual([...transports], ["werift"]);
  assert.equal(await whyWrong(folder, packagePath), undefined);
  return worker;
}

function clientOptions({ lab: { room, identity } }: Stage): LinkedOptions {
  const { signal } = new AbortController();
  return { room, identity, rtc: "werift", iceServers: [], log: SILENT_LOG, signal };
}
