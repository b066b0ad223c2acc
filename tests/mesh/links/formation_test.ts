/** Tests the events logged as a mesh forms, breaks and recovers. */

import assert from "node:assert/strict";
import { instant } from "../../../lib/base/time.ts";
import { Formation } from "../../../lib/mesh/links/formation.ts";
import { LinkTable } from "../../../lib/mesh/links/link_table.ts";
import { Membership } from "../../../lib/mesh/membership/membership.ts";
import { Outbox } from "../../../lib/mesh/step/outbox.ts";
import { MESH_TIMING } from "../../../lib/mesh/step/timing.ts";
import { link, metadataOf, peer } from "../peers.ts";

/** w1's view of a mesh that starts to form at time 0. */
class Subject {
  readonly #links = new LinkTable();
  readonly #membership = new Membership(MESH_TIMING);
  readonly #outbox = new Outbox();
  readonly #formation: Formation;
  #now = 0;

  constructor() {
    const links = this.#links;
    const membership = this.#membership;
    const outbox = this.#outbox;
    this.#formation = new Formation({ links, membership, outbox });
    this.#formation.begin(instant(0));
  }

  announced(...names: string[]): void {
    for (const name of names) {
      const who = { peer_id: peer(name), incarnation: 1, metadata: metadataOf(0) };
      this.#membership.announce(who, instant(this.#now));
    }
  }

  linked(...names: string[]): void {
    for (const name of names) {
      this.#links.open({ linkId: link(name), peerId: peer(name), openedAt: instant(this.#now) });
      this.#membership.recordDirect(peer(name), instant(this.#now));
    }
  }

  cut(...names: string[]): void {
    for (const name of names) this.#links.close(peer(name), link(name));
  }

  /** Advances time by `forMs` with no message from any worker. */
  silence(forMs: number): void {
    for (const end = this.#now + forMs; this.#now < end; this.#now += 500) {
      this.#membership.advance(instant(this.#now), () => !this.#links.isEmpty);
    }
  }

  /**
   * Returns the new events: worker count and duration for a complete mesh, otherwise the open and
   * wanted link counts.
   */
  said(isKnown = true): unknown[] {
    this.#formation.report(isKnown, instant(this.#now));
    return this.#outbox.take().map((effect) => {
      if (effect.type !== "log") return effect;
      const { event, ...info } = effect.fields;
      return event === "mesh_complete"
        ? [event, info["workers"], info["took_ms"]]
        : [event, info["links"], info["links_wanted"]];
    });
  }
}

Deno.test("a mesh is reported complete once, when every live worker has a link", () => {
  const subject = new Subject();
  subject.announced("w2", "w3");
  assert.deepEqual(subject.said(), []);
  subject.linked("w2");
  assert.deepEqual(subject.said(), [["mesh_forming", 1, 2]]);
  assert.deepEqual(subject.said(), []);
  subject.silence(1_000);
  subject.linked("w3");
  assert.deepEqual(subject.said(false), [], "nobody leads yet");
  assert.deepEqual(subject.said(), [["mesh_complete", 3, 1_000]]);
  assert.deepEqual(subject.said(), []);
});

Deno.test("a mesh is reported complete again when a lost link returns", () => {
  const subject = new Subject();
  subject.announced("w2");
  subject.linked("w2");
  assert.deepEqual(subject.said(), [["mesh_complete", 2, 0]]);
  subject.cut("w2");
  assert.deepEqual(subject.said(), []);
  subject.silence(500);
  subject.linked("w2");
  assert.deepEqual(subject.said(), [["mesh_complete", 2, 500]]);
});

Deno.test("an isolated worker reports a complete mesh as each dead peer reconnects", () => {
  const subject = new Subject();
  subject.announced("w2", "w3");
  subject.linked("w2", "w3");
  assert.deepEqual(subject.said(), [["mesh_complete", 3, 0]]);
  subject.silence(6_000);
  subject.cut("w2", "w3");
  assert.deepEqual(subject.said(false), [], "alone and cut off, nothing is whole");
  subject.linked("w2");
  assert.deepEqual(subject.said(), [["mesh_complete", 2, 0]]);
  subject.linked("w3");
  assert.deepEqual(subject.said(), [["mesh_complete", 3, 0]]);
  assert.deepEqual(subject.said(), []);
});
