/**
 * Simulates equivocation by a key that belongs to no worker. It sends the two halves of the room
 * different changes with the same sequence numbers, over a worker's links, as if that worker had
 * relayed them.
 */

import { isPeerId, type PeerId } from "../../../../lib/base/id.ts";
import { pick, type Random } from "../../../../lib/base/random.ts";
import { RoomState } from "../../../../lib/mesh/replica/room_state.ts";
import { createStandInSigner } from "../base/stand_in_signer.ts";
import type { World } from "../world/world.ts";

/** One equivocating key. It must be disposed of. */
export class TwoTongues implements Disposable {
  readonly #world: World;
  readonly #self: PeerId;
  readonly #tongues: readonly [RoomState, RoomState];
  #words = 0;

  constructor(world: World) {
    const name = "two-tongues";
    if (!isPeerId(name)) throw new Error(`Expected a peer id, got ${name}`);
    const signer = createStandInSigner(name);
    const author = { roomId: world.roomId, peerId: name, incarnation: 1, signer };
    this.#world = world;
    this.#self = name;
    this.#tongues = [RoomState.create(author), RoomState.create(author)];
    world.strangers.add(name);
  }

  /** Randomly extends the two histories, and sends each to its half of a random worker's peers. */
  speak(random: Random): void {
    const { links, lives, machines, wire } = this.#world;
    const carrier = pick(lives.filter(({ state }) => state === "running"), random);
    if (carrier === undefined) return;
    this.#tongues.forEach((tongue, side) => {
      if (tongue.size.changes === 0 || random.next() < 0.5) this.#write(tongue);
      const message = { type: "state_broadcast", changes: tongue.serialise() } as const;
      for (const { linkId, peerId, state } of links.endsOf(carrier)) {
        const index = machines.findIndex((machine) => machine.peerId === peerId);
        if (state === "open" && index >= 0 && index % 2 === side) {
          links.send(carrier, linkId, wire.mesh(message));
        }
      }
    });
    this.#world.noteWrong();
  }

  [Symbol.dispose](): void {
    for (const tongue of this.#tongues) tongue.dispose();
  }

  #write(tongue: RoomState): void {
    this.#world.noteWritten();
    tongue.update({
      peer_id: this.#self,
      incarnation: 1,
      status: "busy",
      current_job: null,
      metadata: { tags: [], properties: { gpu_memory_mb: ++this.#words } },
    });
  }
}
