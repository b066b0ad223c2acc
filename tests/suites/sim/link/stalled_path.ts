/**
 * Simulates the reconnections of two peers whose WebRTC path opens, and then stalls for good at its
 * first large frame.
 *
 * Invariants:
 * 1. If either end remembers the stall, the next link carries a whole file on the relay.
 * 2. Without a relay, remembering costs one attempt, and the link after it opens on WebRTC.
 */

import { below, pick, type Random } from "../../../../lib/base/random.ts";
import type { BackendName, LinkOptions } from "../../../../lib/net/link/lifecycle/link.ts";
import { StallHistory } from "../../../../lib/net/link/stall_history.ts";
import { selfOf } from "../../../net/link/hello_self.ts";
import { SimClock } from "../base/sim_clock.ts";
import type { Timeline } from "../base/timeline.ts";
import { Violation } from "../referee/violation.ts";
import { type LinkFactory, SimEnd } from "./sim_end.ts";
import { SimPath } from "./sim_path.ts";

const SELVES = { offerer: selfOf("ada", "a"), answerer: selfOf("bob", "b") };
/** The time for every path to open, and for the link to move to the best. */
const OPENING_MS = 4_000;
/** The silence after which a link's owner closes it. */
const SILENCE_MS = 10_000;
/** Enough for a handshake, but not for a piece of a file. */
const PASSING_BYTES_MAX = 4_000;
const FILE_BYTES = 200_000;

/** The parts of the link simulation that this scenario shares. */
export interface StallScene {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly create: LinkFactory;
  pass(forMs: number): Promise<void>;
  note(what: string): void;
  violated(what: string): void;
}

interface Network {
  readonly hasRelay: boolean;
  /** An end of an earlier release has none. */
  readonly histories: Partial<Record<LinkOptions["role"], StallHistory>>;
}

/** @throws {Violation} If an invariant does not hold. */
export async function simulateStalledPath(scene: StallScene): Promise<void> {
  const { random, timeline } = scene;
  const roles = pick([["offerer"], ["answerer"], ["offerer", "answerer"]], random) ?? [];
  const histories = Object.fromEntries(
    roles.map((role) => [role, new StallHistory(new SimClock(timeline, role), 1)]),
  );
  const hasRelay = random.next() < 0.8;
  scene.note(`WebRTC drops large frames ${JSON.stringify({ remembering: roles, hasRelay })}`);
  const outcomes = hasRelay
    ? ["stalled on werift", "delivered on websocket"]
    : ["stalled on werift", "never opened", "stalled on werift"];
  for (const [index, expected] of outcomes.entries()) {
    const outcome = await transfer(scene, { hasRelay, histories });
    if (outcome !== expected) {
      throw new Violation(`attempt ${index + 1} ${outcome}, but should have ${expected}`);
    }
  }
}

/** Opens a link, sends a file, closes the link, and returns the outcome. */
async function transfer(scene: StallScene, { hasRelay, histories }: Network): Promise<string> {
  const { timeline, random } = scene;
  const natureOf = (name: BackendName) => ({
    name,
    latencyMs: 1 + below(100, random),
    bytesPerMs: 200,
    frameBytesMax: 16_384,
    opensAfterMs: below(1_000, random),
  });
  const direct = new SimPath(timeline, {
    ...natureOf("werift"),
    passingBytesMax: PASSING_BYTES_MAX,
    needsAnswer: true,
  });
  const relay = new SimPath(timeline, natureOf("websocket"));
  const endOf = (role: LinkOptions["role"], other: LinkOptions["role"]): SimEnd =>
    new SimEnd(scene.create, direct, SELVES[role], {
      role,
      timeline,
      // Only an offerer that knows of the stall refrains from renewing the path.
      renewAfterBytes: histories.offerer === undefined ? Infinity : FILE_BYTES / 2,
      stalls: histories[role]?.forLink(SELVES[other].peerId),
      watcher: {
        signal: (signal) => timeline.after(5, () => ends[other].link.accept(signal)),
        pathless: () => {
          if (!hasRelay || role === "answerer") return hasRelay;
          for (const { link } of both) timeline.after(5, () => link.addPath(relay));
          return true;
        },
        note: (what) => scene.note(`${role} ${what}`),
        heard: () => {},
        violated: scene.violated,
      },
    });
  const ends = { offerer: endOf("offerer", "answerer"), answerer: endOf("answerer", "offerer") };
  const both = Object.values(ends);
  [ends.offerer.other, ends.answerer.other] = [ends.answerer, ends.offerer];
  await scene.pass(OPENING_MS);
  const hasOpened = both.every(({ isOpen }) => isOpen);
  void pick(both, random)?.sendFile(FILE_BYTES);
  await scene.pass(SILENCE_MS);
  const result = both.every(({ unheard }) => unheard === undefined) ? "delivered" : "stalled";
  for (const { link } of both) link.close("Over");
  await scene.pass(1);
  return hasOpened ? `${result} on ${ends.offerer.link.backend}` : "never opened";
}
