/** Creates the two ends of a link under test, and records their events. */

import { isLinkId, type LinkId } from "../../../lib/base/id.ts";
import type { Link, LinkBackend, LinkOptions } from "../../../lib/net/link/lifecycle/link.ts";
import type { LinkSignal } from "../../../lib/protocol/signal/link_signal.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";

/** The backends of the two ends. */
export interface BackendPair {
  readonly offerer: LinkBackend;
  readonly answerer: LinkBackend;
}

/** One end of a link, with its recorded frames, signals and events. */
class End {
  readonly link: Link;
  readonly frames: Uint8Array[] = [];
  readonly signals: LinkSignal[] = [];
  readonly events: string[] = [];
  /** A timestamped log of both ends' events, for failure messages. */
  readonly #story: string[];
  onFrame: (frame: Uint8Array) => void = () => {};
  onSignal: (signal: LinkSignal) => void = () => {};
  #watchers = new Set<() => void>();

  constructor(backend: LinkBackend, role: LinkOptions["role"], id: LinkId, story: string[]) {
    this.#story = story;
    const tell = (event: string, record: () => void) => {
      story.push(`${role} ${event} at ${Math.round(performance.now())} ms`);
      this.#note(record);
    };
    const note = (event: string) => tell(event, () => this.events.push(event));
    this.link = backend.create({
      id,
      role,
      iceServers: [],
      handlers: {
        signal: (signal) =>
          tell(signal.kind, () => (this.signals.push(signal), this.onSignal(signal))),
        opened: () => note("opened"),
        received: (frame) => this.#note(() => (this.frames.push(frame), this.onFrame(frame))),
        closed: (reason) => note(`closed: ${reason}`),
      },
    });
  }

  get closed(): boolean {
    return this.events.some((event) => event.startsWith("closed"));
  }

  /** Waits until `holds` is true, checking after every event. */
  async until(what: string, holds: () => boolean): Promise<void> {
    let watcher = () => {};
    const held = new Promise<void>((resolve) => {
      watcher = () => {
        if (holds()) resolve();
      };
    });
    this.#watchers.add(watcher);
    watcher();
    try {
      await within(held, () => `${what}; saw ${this.#story.join(", ") || "nothing"}`);
    } finally {
      this.#watchers.delete(watcher);
    }
  }

  #note(record: () => void): void {
    record();
    for (const watcher of this.#watchers) watcher();
  }
}

/** Awaits `promise`. On timeout, throws an error that names `what`. */
export async function within<T>(promise: Promise<T>, what: () => string): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(
      () => reject(new Error(`Expected ${what()}, within ${HANG_MS} ms`)),
      HANG_MS,
    );
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}

function linkId(text: string): LinkId {
  if (!isLinkId(text)) throw new Error(`Expected a link id, got ${text}`);
  return text;
}

/** Creates two ends that do not exchange signals yet. */
export function makeEnds(backends: BackendPair): [End, End] {
  const id = linkId("contract.1");
  const story: string[] = [];
  return [
    new End(backends.offerer, "offerer", id, story),
    new End(backends.answerer, "answerer", id, story),
  ];
}

function trickle(a: End, b: End): void {
  a.onSignal = (signal) => b.link.accept(signal);
  b.onSignal = (signal) => a.link.accept(signal);
}

/** Creates two ends and waits until their link is open. */
export async function openEnds(backends: BackendPair): Promise<[End, End]> {
  const [a, b] = makeEnds(backends);
  trickle(a, b);
  await Promise.all([
    a.until("the offerer to open", () => a.events.includes("opened")),
    b.until("the answerer to open", () => b.events.includes("opened")),
  ]);
  return [a, b];
}

/** Closes the ends and waits until they are closed. */
export async function closeEnds(...ends: End[]): Promise<void> {
  for (const end of ends) end.link.close("Test over");
  for (const end of ends) await end.until("an end to close", () => end.closed);
}
