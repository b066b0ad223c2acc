/** Simulates rooms in which some workers, or the server, run an earlier release. */

import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { pick, SeededRandom } from "../../../lib/base/random.ts";
import { MeshNode, type NodeOptions } from "../../../lib/mesh/node.ts";
import { Rooms, type RoomsLimits } from "../../../signaling/rooms/rooms.ts";
import { type Outcome, simulate, type SimulationOptions } from "./simulation.ts";
import type { SimulatedNode } from "./world/surroundings.ts";

/** The state machines of a release. */
export interface Release {
  readonly MeshNode: typeof MeshNode;
  readonly Rooms: typeof Rooms;
}

/** The shares of processes that run the release. A restart draws again, as in an upgrade. */
const RELEASE_SHARES = [0, 0.3, 0.6];

/** Loads a release from the folder in which its sources are unpacked. */
export async function loadRelease(folder: string): Promise<Release> {
  const load = (file: string) => import(pathToFileURL(join(folder, file)).href);
  const [{ MeshNode }, { Rooms }] = await Promise.all(
    ["lib/mesh/node.ts", "signaling/rooms/rooms.ts"].map(load),
  );
  return { MeshNode, Rooms };
}

/**
 * Runs one seed of the room simulation, without jobs, which double its cost and do not depend on the
 * admin. In a third of the seeds, no process runs the release.
 */
export function simulateMixedRoom(release: Release, options: SimulationOptions): Outcome {
  const random = new SeededRandom(options.seed ^ 0x01de);
  const share = pick(RELEASE_SHARES, random) ?? 0;
  return simulate({
    ...options,
    queuers: 0,
    isMixed: share > 0,
    createNode: (node: NodeOptions) =>
      random.next() < share
        ? withServerMetadata(withQuorum(new release.MeshNode(withOwnDecoder(node))))
        : new MeshNode(node),
    createRooms: (limits: RoomsLimits) =>
      new (random.next() < share ? release.Rooms : Rooms)(limits),
  });
}

/** A release must decode changes itself, since the shared decoder is this version's. */
function withOwnDecoder({ decode: _shared, ...node }: NodeOptions): NodeOptions {
  return node;
}

/** Releases up to 0.6.0 call it `presence`. */
function withServerMetadata(node: SimulatedNode): SimulatedNode {
  if (!("presence" in node)) return node;
  return Object.defineProperty(node, "serverMetadata", { get: () => node.presence });
}

/** Some builds up to 0.2.0 have no `quorum` in their view, and treat a won tie as a majority. */
function withQuorum(node: MeshNode): SimulatedNode {
  const view = node.view.bind(node);
  node.view = (now) => {
    const seen = view(now);
    return { ...seen, quorum: seen.quorum ?? (seen.partitioned ? "none" : "majority") };
  };
  return node;
}
