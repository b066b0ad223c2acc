/**
 * Simulates a link between two real `PeerLink`s. Paths open, fail and stall while both ends send
 * messages and files. In the quiet phase that follows, everything sent must arrive.
 *
 * Invariants:
 * 1. Each end receives a prefix of what the other sent: nothing is lost, duplicated or reordered.
 * 2. An open link closes only if a path that it needs fails or stalls for too long.
 * 3. A message never waits for a whole file, only for earlier messages and for the bytes that its
 *    sender has buffered.
 * 4. At rest, the link uses the best available path. Once closed, it has ended at both ends and
 *    holds no timer.
 *
 * Each seed then runs the reconnections of `stalled_path.ts`.
 */

import { below, pick, type Random, SeededRandom } from "../../../../lib/base/random.ts";
import { type BackendName, outranks } from "../../../../lib/net/link/lifecycle/link.ts";
import { PeerLink } from "../../../../lib/net/link/peer_link.ts";
import { selfOf } from "../../../net/link/hello_self.ts";
import { Digest } from "../base/digest.ts";
import { type SimTime, Timeline } from "../base/timeline.ts";
import { Violation } from "../referee/violation.ts";
import { type EndWatcher, type LinkFactory, type Sending, SimEnd } from "./sim_end.ts";
import { SimPath } from "./sim_path.ts";
import { simulateStalledPath } from "./stalled_path.ts";

const TROUBLE_MS = 20_000;
const QUIET_MS = 15_000;
/** The time allowed for both ends to learn that the link has closed. */
const PARTING_MS = 3_000;
/**
 * The time allowed for an end that never opened and so cannot be told. Its last path times out, and
 * then its wait for another.
 */
const GIVING_UP_MS = 20_000;
/**
 * The time allowed for a message on the slowest path, behind a file's buffered data and a move. Stalls
 * are not counted, and neither is the time for the messages that have queued up before it.
 */
const MESSAGE_MS = 1_000;
const BYTES_PER_MS_MIN = 200;
/** A stall that every link must survive without losing data. */
const SHORT_STALL_MS = 1_500;
const LONG_STALL_MS = 15_000;
/** The longest delay before an end notices that a path has failed. */
const FOUND_OUT_MS = 3_000;

/**
 * More than twice the bytes that any path has in flight, because both ends count what has arrived.
 */
const RENEW_AFTER_BYTES = 1_700_000;
/** The most paths that never open. More would use up the link's limit on paths. */
const HOPELESS_MAX = 3;

const ADA = selfOf("ada", "a");
const BOB = selfOf("bob", "b");

export interface LinkSimulationOptions {
  readonly seed: number;
  /** Receives each line of the trace. */
  readonly trace?: ((line: string) => void) | undefined;
  readonly createLink?: LinkFactory;
}

/** The outcome of one seed. */
export interface LinkOutcome {
  /** A description of the violation, if any. */
  readonly violation: string | undefined;
  readonly virtualMs: number;
  /** Identical for the same seed and code. */
  readonly digest: string;
  /** How often the link changed paths. */
  readonly moves: number;
  readonly isWhole: boolean;
}

/** Runs one seed. */
export async function simulateLink(options: LinkSimulationOptions): Promise<LinkOutcome> {
  return await new LinkSimulation(options).run();
}

class LinkSimulation {
  readonly #random: Random;
  readonly #timeline = new Timeline();
  readonly #trace: ((line: string) => void) | undefined;
  readonly #create: LinkFactory;
  readonly #digest = new Digest();
  readonly #paths: SimPath[] = [];
  readonly #stalls: { readonly from: SimTime; readonly until: SimTime }[] = [];
  readonly #ends: readonly [SimEnd, SimEnd];
  /** Whether paths may fail or stall for long. */
  readonly #isRough: boolean;
  #isQuiet = false;
  #violation: string | undefined;
  #moves = 0;

  constructor({ seed, trace, createLink }: LinkSimulationOptions) {
    this.#random = new SeededRandom(seed ^ 0x11c4);
    this.#trace = trace;
    this.#isRough = this.#random.next() < 0.5;
    const create = createLink ?? ((backend, options) => new PeerLink(backend, options));
    this.#create = create;
    const first = this.#path(pick(["native", "werift"] as const, this.#random) ?? "native");
    const common = {
      timeline: this.#timeline,
      renewAfterBytes: this.#random.next() < 0.6 ? RENEW_AFTER_BYTES : Infinity,
    };
    const ends = [
      new SimEnd(create, first, ADA, { ...common, role: "offerer", watcher: this.#watcher(0) }),
      new SimEnd(create, first, BOB, { ...common, role: "answerer", watcher: this.#watcher(1) }),
    ] as const;
    [ends[0].other, ends[1].other] = [ends[1], ends[0]];
    this.#ends = ends;
  }

  async run(): Promise<LinkOutcome> {
    let isWhole = false;
    try {
      for (const end of this.#ends) this.#talk(end);
      this.#befall();
      await this.#pass(TROUBLE_MS);
      this.#note("quiet");
      this.#isQuiet = true;
      await this.#pass(QUIET_MS);
      isWhole = this.#ends.every(({ isOpen }) => isOpen);
      if (isWhole) this.#atRest();
      await this.#end();
      await simulateStalledPath({
        timeline: this.#timeline,
        random: this.#random,
        create: this.#create,
        pass: (forMs) => this.#pass(forMs),
        note: (what) => this.#note(what),
        violated: (what) => this.#violation ??= what,
      });
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      this.#violation = `${error.message} (link, ${(this.#timeline.now / 1_000).toFixed(1)} s)`;
    }
    const { now: virtualMs } = this.#timeline;
    const { hex: digest } = this.#digest;
    return { violation: this.#violation, virtualMs, digest, moves: this.#moves, isWhole };
  }

  /** Advances time, flushing microtasks after each event. */
  async #pass(forMs: number): Promise<void> {
    const until = this.#timeline.now + forMs;
    while (this.#timeline.now < until) {
      let events = 0;
      this.#timeline.run(until, () => events++ === 0);
      await new Promise<void>((resolve) => setImmediate(resolve));
      if (this.#violation !== undefined) throw new Violation(this.#violation);
    }
  }

  #watcher(index: 0 | 1): EndWatcher {
    const name = index === 0 ? "ada" : "bob";
    const other = () => this.#ends[index === 0 ? 1 : 0];
    let wasOpen = false;
    return {
      signal: (signal) => this.#timeline.after(5, () => other().link.accept(signal)),
      pathless: (asked) =>
        index === 1 || (asked < 3 && this.#offer(pick(["websocket", "worker"], this.#random))),
      note: (what) => {
        this.#note(`${name} ${what}`);
        if (what.startsWith("moved")) this.#moves++;
        if (what.startsWith("open")) wasOpen = true;
        if (what.startsWith("closed") && wasOpen) this.#judgeEnd(`${name} ${what}`);
      },
      heard: (sending) => this.#judgeDelay(name, sending),
      violated: (what) => this.#violation ??= `${name} ${what}`,
    };
  }

  /** Sends messages at random intervals, and occasionally a file. */
  #talk(end: SimEnd): void {
    if (this.#isQuiet) return;
    if (this.#random.next() < 0.01) this.#sendFile(end);
    end.say(below(3_000, this.#random));
    this.#timeline.after(20 + below(300, this.#random), () => this.#talk(end));
  }

  #sendFile(end: SimEnd): void {
    if (!this.#isQuiet) void end.sendFile(below(1_000_000, this.#random));
  }

  /** Repeatedly adds, stalls or cuts a path. */
  #befall(): void {
    this.#timeline.after(100 + below(2_000, this.#random), () => {
      if (this.#isQuiet) return;
      const choice = this.#random.next();
      const path = pick(this.#paths, this.#random);
      if (choice < 0.4) this.#offer(pick(["websocket", "worker", "tls"], this.#random));
      else if (path !== undefined && choice < 0.85) this.#stall(path);
      else if (path !== undefined && this.#isRough) {
        this.#note(`${path.name} goes`);
        const isSudden = this.#random.next() < 0.5;
        path.cut(() => isSudden ? 0 : below(FOUND_OUT_MS, this.#random));
      }
      this.#befall();
    });
  }

  #stall(path: SimPath): void {
    const isLong = this.#isRough && this.#random.next() < 0.1;
    const forMs = below(isLong ? LONG_STALL_MS : SHORT_STALL_MS, this.#random);
    this.#note(`${path.name} stalls for ${forMs} ms`);
    path.stall(forMs);
    this.#stalls.push({ from: this.#timeline.now, until: this.#timeline.now + forMs });
  }

  /** Offers a new path to each end after a separate delay. */
  #offer(name: BackendName | undefined): boolean {
    if (name === undefined) return false;
    const path = this.#path(name);
    for (const end of this.#ends) {
      this.#timeline.after(below(100, this.#random), () => end.link.addPath(path));
      // Better paths are opened for files, so a transfer is often under way when the link moves.
      const atMs = Math.min(path.nature.opensAfterMs, FOUND_OUT_MS) + below(200, this.#random);
      if (this.#random.next() < 0.3) this.#timeline.after(atMs, () => this.#sendFile(end));
    }
    // Paths are often discovered together and open at about the same time.
    return this.#random.next() < 0.3 ? this.#offer("tls") : true;
  }

  #path(name: BackendName): SimPath {
    const hopeless = this.#paths.filter(({ nature }) => nature.opensAfterMs === Infinity).length;
    const opens = this.#random.next() > 0.25 || hopeless >= HOPELESS_MAX;
    const path = new SimPath(this.#timeline, {
      name,
      latencyMs: Math.ceil(200 ** this.#random.next()),
      bytesPerMs: BYTES_PER_MS_MIN * 10 ** (1.3 * this.#random.next()),
      frameBytesMax: 4_096 + below(12_000, this.#random),
      opensAfterMs: opens ? below(1_000, this.#random) : Infinity,
    });
    this.#paths.push(path);
    this.#note(`${name} is offered ${JSON.stringify(path.nature)}`);
    return path;
  }

  #judgeEnd(what: string): void {
    const hasStalled = this.#stalls.some(({ from, until }) => until - from > SHORT_STALL_MS);
    const isExcused = hasStalled || this.#paths.some(({ hasFailed }) => hasFailed);
    if (!isExcused) this.#violation ??= `${what}, though no path that it needs has gone`;
  }

  #judgeDelay(name: string, { at: saidAt, backlogBytes }: Sending): void {
    const { now } = this.#timeline;
    let stalledMs = 0;
    for (const { from, until } of this.#stalls) {
      stalledMs += Math.max(0, Math.min(until, now) - Math.max(from, saidAt));
    }
    const waitedMs = Math.round(now - saidAt - stalledMs - backlogBytes / BYTES_PER_MS_MIN);
    this.#digest.add(`${name} ${now}`);
    if (waitedMs > MESSAGE_MS) this.#violation ??= `${name} heard a message after ${waitedMs} ms`;
  }

  #atRest(): void {
    const [one, other] = this.#ends;
    for (const { unheard } of this.#ends) {
      if (unheard !== undefined) throw new Violation(`${unheard} never arrived`);
    }
    const used = one.link.backend;
    if (used !== other.link.backend) {
      throw new Violation(`one end goes by ${used}, the other by ${other.link.backend}`);
    }
    const better = this.#paths.find((path) => path.isSound && outranks(path.name, used));
    if (better !== undefined) throw new Violation(`goes by ${used}, though ${better.name} is open`);
  }

  async #end(): Promise<void> {
    this.#note("the end");
    this.#stalls.push({ from: 0, until: Infinity });
    const isOpening = this.#ends.some((end) => !end.isOpen && end.closedBecause === undefined);
    pick(this.#ends, this.#random)?.link.close("Over");
    await this.#pass(PARTING_MS + (isOpening ? GIVING_UP_MS - QUIET_MS : 0));
    for (const { closedBecause, timers } of this.#ends) {
      if (closedBecause === undefined) {
        throw new Violation("an end does not know of the link's end");
      }
      if (timers > 0) throw new Violation(`${timers} timers outlive the link`);
    }
  }

  #note(what: string): void {
    this.#digest.add(what);
    this.#trace?.(`${(this.#timeline.now / 1_000).toFixed(3)} ### ${what}`);
  }
}
