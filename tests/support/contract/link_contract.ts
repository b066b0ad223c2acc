/**
 * The contract tests that every pair of link backends must pass, using only the `Link` interface.
 */

import { Buffer } from "node:buffer";
import { deepEqual, equal, ok, throws } from "node:assert/strict";
import { createHash } from "node:crypto";
import type { LinkSignal } from "../../../lib/protocol/signal/link_signal.ts";
import { type BackendPair, closeEnds, makeEnds, openEnds, within } from "./link_end.ts";

/** How long the test blocks the event loop: longer than a local close takes. */
const BUSY_MS = 300;

/**
 * Features that some backends lack: signaling to dial, send buffers, and a direct path to the peer.
 */
export type Need = "signals" | "buffers" | "directness";

function numbered(index: number, length: number): Uint8Array {
  const frame = new Uint8Array(length).fill(index & 0xff);
  new DataView(frame.buffer).setUint32(0, index);
  return frame;
}

/** Registers the contract as tests named `name: …`. */
export function linkContract(
  name: string,
  makeBackends: () => Promise<BackendPair>,
  options: Pick<Deno.TestDefinition, "sanitizeOps" | "sanitizeResources"> = {},
  without: ReadonlySet<Need> = new Set(),
): void {
  const promise = (
    what: string,
    run: (backends: BackendPair) => Promise<void>,
    need?: Need,
  ): void => {
    if (need !== undefined && without.has(need)) return;
    Deno.test(`${name}: ${what}`, options, async () => {
      const backends = await makeBackends();
      try {
        await run(backends);
      } finally {
        const all = new Set([backends.offerer, backends.answerer]);
        for (const backend of all) await within(backend.dispose(), () => "the backend to end");
      }
    });
  };

  promise("opens, and carries frames both ways in order", async (backends) => {
    const [a, b] = await openEnds(backends);
    const count = 500;
    for (let index = 0; index < count; index++) {
      a.link.send(numbered(index, 4 + index));
      b.link.send(numbered(index, 4 + index));
    }
    await a.until("all frames", () => a.frames.length === count);
    await b.until("all frames", () => b.frames.length === count);
    for (const end of [a, b]) {
      end.frames.forEach((frame, index) => deepEqual([...frame], [...numbered(index, 4 + index)]));
    }
    equal(a.link.info().bytesSent, b.link.info().bytesReceived);
    await closeEnds(a, b);
  });

  promise(
    "reports its path and a plausible round-trip time only while open",
    async (backends) => {
      const [a, b] = await openEnds(backends);
      for (const { link } of [a, b]) {
        const { path, rttMs } = link.info();
        // Both ends are on one machine, although a connectivity check may arrive before its
        // candidate.
        equal(path, "host");
        ok(rttMs === undefined || rttMs >= 0 && rttMs < 10_000, String(rttMs));
      }
      await closeEnds(a, b);
      equal(a.link.info().path, "unknown");
    },
    "directness",
  );

  promise("carries the largest frame of each end, and one byte", async (backends) => {
    const [a, b] = await openEnds(backends);
    a.link.send(numbered(7, a.link.frameBytesMax));
    a.link.send(new Uint8Array([1]));
    b.link.send(numbered(9, b.link.frameBytesMax));
    await b.until("two frames", () => b.frames.length === 2);
    await a.until("one frame", () => a.frames.length === 1);
    deepEqual(b.frames.map((frame) => frame.length), [a.link.frameBytesMax, 1]);
    deepEqual([...a.frames[0] ?? []], [...numbered(9, b.link.frameBytesMax)]);
    await closeEnds(a, b);
  });

  promise(
    "the sender may reuse a sent buffer, and the receiver owns each frame",
    async (backends) => {
      const [a, b] = await openEnds(backends);
      const room = numbered(1, a.link.frameBytesMax);
      for (const index of [1, 2, 3]) {
        room.set(numbered(index, index === 3 ? 4 : room.length));
        a.link.send(index === 3 ? room.subarray(0, 4) : room);
      }
      await b.until("three frames", () => b.frames.length === 3);
      const [first, second, third] = b.frames;
      deepEqual([...first ?? []], [...numbered(1, room.length)]);
      deepEqual([...second ?? []], [...numbered(2, room.length)]);
      deepEqual([...third ?? []], [...numbered(3, 4)]);
      for (const frame of b.frames) equal(frame.buffer.byteLength, frame.length);
      await closeEnds(a, b);
    },
  );

  promise("copies queued frames, including Node buffers", async (backends) => {
    const [a, b] = await openEnds(backends);
    const frame = Buffer.alloc(a.link.frameBytesMax);
    for (let index = 0; index < 40; index++) {
      frame.set(numbered(index, frame.length));
      a.link.send(frame);
      frame.fill(0xff);
    }
    await b.until("all of them", () => b.frames.length === 40);
    const first = b.frames.at(0);
    const last = b.frames.at(-1);
    deepEqual([...first?.subarray(0, 4) ?? []], [0, 0, 0, 0]);
    deepEqual([...last?.subarray(0, 4) ?? []], [0, 0, 0, 39]);
    await closeEnds(a, b);
  });

  promise("refuses empty and oversized frames and goes on", async (backends) => {
    const [a, b] = await openEnds(backends);
    throws(
      () => a.link.send(new Uint8Array(0)),
      /Invalid frame size: 0 bytes \(allowed: 1 to \d+\)/,
    );
    throws(() => a.link.send(new Uint8Array(a.link.frameBytesMax + 1)), RangeError);
    a.link.send(new Uint8Array([42]));
    await b.until("the good frame", () => b.frames.length === 1);
    deepEqual([...b.frames[0] ?? []], [42]);
    await closeEnds(a, b);
  });

  promise("accepts candidates that arrive before the description", async (backends) => {
    const [a, b] = makeEnds(backends);
    const isCandidate = (signal: LinkSignal) => signal.kind === "candidate";
    a.onSignal = (signal) => b.link.accept(signal);
    await b.until("an answer and a candidate", () => {
      return b.signals.some(isCandidate) && !b.signals.every(isCandidate);
    });
    b.onSignal = (signal) => a.link.accept(signal);
    const early = b.signals.filter(isCandidate);
    const rest = b.signals.filter((signal) => !isCandidate(signal));
    for (const signal of [...early, ...rest]) a.link.accept(signal);
    await b.until("the answerer to open", () => b.events.includes("opened"));
    await a.until("the offerer to open", () => a.events.includes("opened"));
    await closeEnds(a, b);
  }, "signals");

  for (const closer of ["offerer", "answerer"] as const) {
    promise(`the ${closer} closes both ends, once each, and the reason stays`, async (backends) => {
      const [a, b] = await openEnds(backends);
      const [active, passive] = closer === "offerer" ? [a, b] : [b, a];
      active.link.send(new Uint8Array([1, 2, 3]));
      active.link.close("Enough");
      active.link.close("Twice");
      await active.until("the active end to close", () => active.closed);
      await passive.until("the passive end to close", () => passive.closed);
      deepEqual(active.events, ["opened", "closed: Enough"]);
      deepEqual(passive.events, ["opened", "closed: The peer closed the connection"]);
      // Frames that were sent before the close arrived before it.
      deepEqual(passive.frames.map((frame) => [...frame]), [[1, 2, 3]]);
      throws(() => active.link.send(new Uint8Array([1])), /Cannot send: the connection is/);
      throws(() => passive.link.send(new Uint8Array([1])), /Cannot send: the connection is/);
      passive.link.close("Late");
      equal(passive.events.length, 2);
    });
  }

  promise(
    "receives the last frames of a peer that closes while this end is busy",
    async (backends) => {
      const [a, b] = await openEnds(backends);
      a.link.send(new Uint8Array([1, 2, 3]));
      a.link.close("Enough");
      // A backend with its own threads keeps receiving meanwhile, and reports the events afterwards.
      const busyUntil = performance.now() + BUSY_MS;
      while (performance.now() < busyUntil);
      b.link.send(new Uint8Array([4]));
      await b.until("the end", () => b.closed);
      deepEqual(b.frames.map((frame) => [...frame]), [[1, 2, 3]]);
      deepEqual(b.events, ["opened", "closed: The peer closed the connection"]);
      await a.until("the end", () => a.closed);
    },
  );

  promise("closes before it opens, and ignores late signals", async (backends) => {
    const [a, b] = makeEnds(backends);
    await a.until("an offer", () => a.signals.some((signal) => signal.kind === "offer"));
    a.link.close("Changed our mind");
    await a.until("the end", () => a.closed);
    const signals = a.signals.length;
    for (const signal of a.signals) b.link.accept(signal);
    await b.until("an answer", () => b.signals.some((signal) => signal.kind === "answer"));
    for (const signal of b.signals) a.link.accept(signal);
    b.link.close("Nobody there");
    await b.until("the end", () => b.closed);
    deepEqual(a.events, ["closed: Changed our mind"]);
    deepEqual(b.events, ["closed: Nobody there"]);
    equal(a.signals.length, signals);
  }, "signals");

  promise("closes immediately after creation", async (backends) => {
    const [a, b] = makeEnds(backends);
    a.link.close("No");
    b.link.close("No");
    equal(a.events.length, 0);
    await a.until("the end", () => a.closed);
    await b.until("the end", () => b.closed);
    deepEqual([...a.events, ...b.events], ["closed: No", "closed: No"]);
  });

  promise("closes on an invalid signal", async (backends) => {
    const [a, b] = makeEnds(backends);
    a.link.accept({ kind: "offer", sdp: "v=0" });
    b.link.accept({ kind: "offer", sdp: "this is no description" });
    await a.until("the end", () => a.closed);
    await b.until("the end", () => b.closed);
    ok(/The peer sent an offer instead of an answer/.test(a.events.join()));
    ok(/Invalid signal from the peer/.test(b.events.join()), b.events.join());
  }, "signals");

  promise("closes its own link if a handler throws", async (backends) => {
    const [a, b] = await openEnds(backends);
    b.onFrame = () => {
      throw new Error("Bug in the owner");
    };
    a.link.send(new Uint8Array([1]));
    await b.until("the end", () => b.closed);
    await a.until("the end", () => a.closed);
    deepEqual(b.events, ["opened", "closed: Connection handler failed: Bug in the owner"]);
  });

  promise("carries about 8 MiB intact under back-pressure", async (backends) => {
    const [a, b] = await openEnds(backends);
    const frame = new Uint8Array(Math.min(a.link.frameBytesMax, 16 * 1024));
    const total = 512 * frame.length;
    const highBytes = 1024 * 1024;
    const sent = createHash("sha256");
    const received = createHash("sha256");
    let arrived = 0;
    b.onFrame = (bytes) => {
      received.update(bytes);
      arrived += bytes.length;
      b.frames.length = 0;
    };
    let highest = 0;
    for (let start = 0; start < total; start += frame.length) {
      crypto.getRandomValues(frame);
      sent.update(frame);
      a.link.send(frame);
      highest = Math.max(highest, a.link.bufferedBytes);
      if (a.link.bufferedBytes > highBytes) {
        await within(a.link.drainedTo(highBytes / 4), () => "the link to drain");
        ok(a.link.bufferedBytes <= highBytes / 4);
      }
    }
    await b.until("all bytes", () => arrived === total);
    equal(received.digest("hex"), sent.digest("hex"));
    ok(highest <= highBytes + frame.length, `buffered ${highest} bytes`);
    await within(a.link.drainedTo(0), () => "the link to drain");
    equal(a.link.bufferedBytes, 0);
    await closeEnds(a, b);
  });

  promise("releases callers that wait for a drain when it closes", async (backends) => {
    const [a, b] = await openEnds(backends);
    for (let sent = 0; sent < 4 * 1024 * 1024; sent += a.link.frameBytesMax) {
      a.link.send(new Uint8Array(a.link.frameBytesMax));
    }
    ok(a.link.bufferedBytes > 0);
    const drained = a.link.drainedTo(0);
    a.link.close("Stop");
    await within(drained, () => "the waiter to go on");
    equal(a.link.bufferedBytes, 0);
    await within(a.link.drainedTo(0), () => "a late waiter to go on");
    await closeEnds(a, b);
  }, "buffers");
}
