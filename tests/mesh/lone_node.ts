/** Provides a single mesh node, for tests that play its server and all other workers. */

import assert from "node:assert/strict";
import { SeededRandom } from "../../lib/base/random.ts";
import { instant } from "../../lib/base/time.ts";
import { MeshNode } from "../../lib/mesh/node.ts";
import type { StateBroadcast } from "../../lib/mesh/replica/change_batch.ts";
import type { Effect } from "../../lib/mesh/step/effect.ts";
import type { Input } from "../../lib/mesh/step/input.ts";
import type { MeshView } from "../../lib/mesh/view/view.ts";
import { type Heartbeat, NO_REPORT } from "../../lib/protocol/link/heartbeat.ts";
import type { MeshMessage, SignedChange } from "../../lib/protocol/link/mesh_message.ts";
import { createStandInSigner } from "../suites/sim/base/stand_in_signer.ts";
import { link, metadataOf, peer, room } from "./peers.ts";

/** The node w1, driven directly by a test. */
export class LoneNode {
  readonly #node = new MeshNode({
    roomId: room(),
    peerId: peer("w1"),
    incarnation: 5,
    metadata: metadataOf(8_000),
    signer: createStandInSigner(peer("w1")),
    random: new SeededRandom(1),
  });
  #now = 0;

  constructor() {
    this.#node.step({ type: "started" }, instant(0));
  }

  get view(): MeshView {
    return this.#node.view(instant(this.#now));
  }

  /** Registers the node in a room that contains the workers in `names`. */
  enters(registry: boolean, names: readonly string[]): Effect[] {
    const peers = names.map((name) => ({
      peer_id: peer(name),
      role: "worker" as const,
      incarnation: 1,
      metadata: metadataOf(80_000),
      is_admin: false,
    }));
    return this.take({
      type: "server_said",
      message: {
        type: "registered_auth",
        room_id: room(),
        peer_id: peer("w1"),
        admin_peer_id: null,
        term: 0,
        peers,
        peer_list: peers.map(({ peer_id }) => peer_id),
        peer_metadata: {},
        expires_at: null,
        ping_interval_ms: 20_000,
        registry,
      },
    });
  }

  take(input: Input): Effect[] {
    return this.#node.step(input, instant(this.#now));
  }

  /**
   * Returns the node's answer to a state request from w2, which has `held` changes of each actor.
   */
  answer(held: Readonly<Record<string, number>> = {}): StateBroadcast {
    const request = { type: "state_request", heads: [], held: { ...held }, wants: [] } as const;
    const [effect] = this.hears("w2", { ...request, heads: [], wants: [] });
    assert.ok(effect?.type === "send" && effect.message.type === "state_broadcast");
    return effect.message;
  }

  /** The changes in the node's room state, as it sends them to w2. */
  get changes(): SignedChange[] {
    return this.answer().changes;
  }

  /** Advances time in steps of one second. */
  pass(seconds: number): Effect[] {
    const effects: Effect[] = [];
    for (let second = 0; second < seconds; second++) {
      this.#now += 1_000;
      effects.push(...this.take({ type: "woke", dueAt: instant(this.#now) }));
    }
    return effects;
  }

  meets(name: string, metadata = metadataOf(80_000), incarnation = 1): Effect[] {
    const opened = { linkId: link(name), peerId: peer(name), incarnation } as const;
    return this.take({ type: "link_opened", role: "worker", metadata, ...opened });
  }

  loses(name: string, linkName = name): void {
    const closed = { linkId: link(linkName), peerId: peer(name), reason: "a test" } as const;
    this.take({ type: "link_closed", ...closed });
  }

  hears(name: string, message: MeshMessage): Effect[] {
    return this.take({ type: "peer_said", linkId: link(name), peerId: peer(name), message });
  }

  beats(name: string, says: Partial<Heartbeat>): Effect[] {
    const message: Heartbeat = {
      type: "heartbeat",
      ...NO_REPORT,
      heard: [{ peer_id: peer("w1"), incarnation: 5, direct: true }],
      ages: [0],
      ...says,
    };
    return this.hears(name, message);
  }

  [Symbol.dispose](): void {
    this.#node.dispose();
  }
}
