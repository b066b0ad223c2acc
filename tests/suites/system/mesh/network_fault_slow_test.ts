/** Runs a mesh with one network namespace per worker, under loss, delay, partitions and firewalls. */

import { needsRoot } from "../../../requirements.ts";
import { fullSizeTest, report } from "../../../support/test_size.ts";
import { Netlab } from "../harness/network/netlab.ts";
import { onStageAt } from "../harness/stage.ts";
import { formWithoutUdp, relayByWorker } from "./mesh_path.ts";
import { MeshRoom } from "./mesh_room.ts";
import {
  cutOneWay,
  fence,
  formUnder,
  HOLD_MS,
  type Split,
  split,
  trainUnder,
} from "./network_fault.ts";
import type { Measured } from "./process_fault.ts";

type Scenario = (room: MeshRoom, net: Netlab) => Promise<Measured>;

const THREE_SEVEN = { sides: [[0, 1, 2], [3, 4, 5, 6, 7, 8, 9]], holdMs: HOLD_MS } as const;
const HALVES = { sides: [[0, 1, 2, 3, 4], [5, 6, 7, 8, 9]], holdMs: HOLD_MS } as const;

/** The admin is always on the first side. */
const SPLITS: Readonly<Record<string, Split>> = {
  "3 to 7, the server with the majority": { ...THREE_SEVEN, server: 1, leads: 1 },
  "3 to 7, without the server": { ...THREE_SEVEN, server: undefined, leads: 1 },
  "5 to 5, the server with the admin": { ...HALVES, server: 0, leads: 0 },
  "5 to 5, the server with the others": { ...HALVES, server: 1, leads: 1 },
  "5 to 5, without the server": { ...HALVES, server: undefined, leads: undefined },
};

function needs(name: string): ReturnType<typeof needsRoot> {
  return needsRoot(`mesh: ${name}`, "ip", "nft", "python", "tun");
}

function inNetlab(workers: number, scenario: Scenario): () => Promise<void> {
  return async () => {
    await using net = await Netlab.open(workers);
    await onStageAt(net, async ({ lab }) => report(await scenario(new MeshRoom(lab), net)));
  };
}

Deno.test(
  needs("after a split of 1 to 2, two workers go on, one is stale, and they heal"),
  inNetlab(3, (...on) => split({ sides: [[0], [1, 2]], server: 1, leads: 1, holdMs: 0 }, ...on)),
);

const LONGER: readonly (readonly [name: string, workers: number, scenario: Scenario])[] = [
  ["forms under 5% loss", 10, (...on) => formUnder({ loss: 0.05 }, ...on)],
  ["forms under 20% loss", 10, (...on) => formUnder({ loss: 0.2 }, ...on)],
  ["forms under 200 ms of delay", 10, (...on) => formUnder({ delay: 200 }, ...on)],
  ["survives a one-way cut between two workers", 10, (...on) => cutOneWay([1, 2], ...on)],
  ["survives a one-way cut from the admin", 10, (...on) => cutOneWay([0, 4], ...on)],
  ["trains under loss and delay", 3, (...on) => trainUnder({ loss: 0.05, delay: 200 }, ...on)],
  ["fences a majority that is cut off from the server", 3, fence],
  ["forms without UDP and outlives the server", 3, formWithoutUdp],
  ["a third worker relays for two that cannot connect", 3, relayByWorker],
];
for (const [name, workers, scenario] of LONGER) {
  fullSizeTest(needs(name), inNetlab(workers, scenario));
}
for (const [name, cut] of Object.entries(SPLITS)) {
  fullSizeTest(needs(`heals after a split of ${name}`), inNetlab(10, (...on) => split(cut, ...on)));
}
