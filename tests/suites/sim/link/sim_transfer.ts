/** Repeats one transfer over new links until it is complete, and checks the invariants on the way. */

import { Buffer } from "node:buffer";
import { join } from "node:path";
import { errorMessage } from "../../../../lib/base/error_message.ts";
import { below, pick, type Random } from "../../../../lib/base/random.ts";
import { sha256OfBytes } from "../../../../lib/files/transfer/file_digest.ts";
import type { FileReceiver } from "../../../../lib/files/transfer/file_receiver.ts";
import type { FileSender } from "../../../../lib/files/transfer/file_sender.ts";
import type { Direction, NetworkLine } from "../../../../lib/files/transfer/line.ts";
import type { LinkOptions } from "../../../../lib/net/link/lifecycle/link.ts";
import { PeerLink, type PeerLinkHandlers } from "../../../../lib/net/link/peer_link.ts";
import { systemTimers } from "../../../../lib/net/link/system_timers.ts";
import { namesInSync } from "../../../../lib/os/folder_content.ts";
import type { Manifest } from "../../../../lib/protocol/job/manifest.ts";
import { transferMessageSchema } from "../../../../lib/protocol/link/transfer_message.ts";
import { jobIdSchema } from "../../../../lib/protocol/name/name.ts";
import { linkOf, selfOf } from "../../../net/link/hello_self.ts";
import type { SimTime, Timeline } from "../base/timeline.ts";
import { SimPath } from "./sim_path.ts";
import type { VirtualRuntime } from "./virtual_runtime.ts";

const SELVES = { offerer: selfOf("ada", "a"), answerer: selfOf("bob", "b") };
const TRANSFER = { jobId: jobIdSchema.parse("job-transfer1"), purpose: "inputs" } as const;
/** Enough for three blocks. */
const BYTES_MAX = 9_000_000;
/** The most that a line carries between two dropouts, which is less than a block. */
const CARRIED_BYTES_MAX = 4_000_000;
/** The longest pause of the line. With the 5 s between two keepalives, it is less than a stall. */
const PAUSE_MS_MAX = 4_000;
/** The 15 s of docs/dev/liveness.md, and the time that a link needs to close. */
const GIVING_UP_MS = 18_000;
/** The longest wait for an earlier transfer of the same files, and for the line's return. */
const WAIT_MS_MAX = 40_000;

/** The two ends of a transfer: the real ones, or a copy with a planted fault. */
export interface TransferCode {
  readonly FileSender: typeof FileSender;
  readonly FileReceiver: typeof FileReceiver;
}

/** What the transfers of one seed share. */
export interface TransferScene {
  readonly code: TransferCode;
  readonly timeline: Timeline;
  readonly runtime: VirtualRuntime;
  readonly random: Random;
  readonly line: NetworkLine;
  readonly isLineShared: boolean;
  readonly direction: Direction;
  readonly bytesPerMs: number;
  note(what: string): void;
  violated(what: string): void;
}

/** One link, and the transfer on it. */
interface Attempt {
  readonly path: SimPath;
  readonly links: Partial<Record<LinkOptions["role"], PeerLink>>;
  /** The bytes that the line carries before it drops out. */
  leftBytes: number;
  droppedAt?: SimTime;
  sender?: FileSender;
  receiver?: FileReceiver;
}

export class SimTransfer {
  dropouts = 0;
  readonly #name: string;
  readonly #folder: string;
  readonly #scene: TransferScene;
  readonly #contents: readonly Uint8Array[];
  readonly #manifest: Manifest;
  readonly #bytes: number;
  readonly #dropsOut: boolean;
  #arrivedBytes = 0;
  #attempt: Attempt | undefined;
  #isAbandoned = false;

  constructor(name: string, folder: string, scene: TransferScene) {
    const { random, bytesPerMs } = scene;
    this.#name = name;
    this.#folder = folder;
    this.#scene = scene;
    this.#bytes = Math.min(BYTES_MAX, Math.round(bytesPerMs * (5_000 + below(40_000, random))));
    this.#dropsOut = random.next() < 0.6;
    const firstBytes = below(this.#bytes / 4, random);
    this.#contents = [firstBytes, this.#bytes - firstBytes].map(contentOf);
    Deno.mkdirSync(folder);
    const files = this.#contents.map((content, index) => {
      Deno.writeFileSync(join(folder, String(index)), content);
      return { path: String(index), bytes: content.length, sha256: sha256OfBytes(content) };
    });
    this.#manifest = { files };
  }

  async run(): Promise<void> {
    for (let isDone = false; !isDone;) {
      await this.#sleep(below(this.dropouts === 0 ? 5_000 : WAIT_MS_MAX, this.#scene.random));
      if (this.#isAbandoned) return;
      isDone = await this.#try();
    }
    for (const [index, content] of this.#contents.entries()) {
      const arrived = Deno.readFileSync(join(this.#folder, "files", String(index)));
      if (Buffer.compare(arrived, content) !== 0) this.#violated(`has damaged file ${index}`);
    }
    const left = namesInSync(join(this.#folder, "parts"));
    if (left.length > 0) this.#violated(`has left ${left.join()}`);
  }

  /** Closes the current link, and opens no other. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#hangUp();
  }

  /** Returns whether the sender has learnt that the files have arrived. */
  async #try(): Promise<boolean> {
    const { random, timeline, bytesPerMs } = this.#scene;
    const carriedBytes = Math.min(CARRIED_BYTES_MAX, this.#bytes * (0.2 + 0.6 * random.next()));
    const path = new SimPath(timeline, {
      name: "native",
      latencyMs: Math.ceil(300 ** random.next()),
      bytesPerMs,
      frameBytesMax: pick([16_384, 262_144], random) ?? 0,
      opensAfterMs: below(1_000, random),
    });
    const attempt: Attempt = {
      path,
      links: {},
      leftBytes: this.#dropsOut ? carriedBytes : Infinity,
    };
    this.#attempt = attempt;
    const sent = Promise.withResolvers<boolean>();
    const received = Promise.withResolvers<boolean>();
    const sending = this.#link(attempt, "offerer", {
      opened: () => {
        attempt.sender = this.#send(sending);
        sent.resolve(this.#judgeEnd("sender", attempt.sender.done, attempt));
        this.#pauseNowAndThen(attempt);
      },
      message: (text) => attempt.sender?.receive(transferMessageSchema.parse(JSON.parse(text))),
      data: () => this.#violated("has sent data to its sender"),
      closed: (reason) => attempt.sender?.end(new Error(reason)),
    });
    const receiving = this.#link(attempt, "answerer", {
      opened: () => {},
      message: (text) => {
        const message = transferMessageSchema.parse(JSON.parse(text));
        if (message.type !== "transfer_offer") return attempt.receiver?.receive(message);
        attempt.receiver = this.#receive(receiving);
        received.resolve(this.#judgeEnd("receiver", attempt.receiver.done, attempt));
      },
      data: (index, offset, bytes) => {
        this.#count(bytes.length, attempt);
        attempt.receiver?.data(index, offset, bytes);
      },
      closed: (reason) => attempt.receiver?.end(new Error(reason)),
    });
    const [isDone] = await Promise.all([sent.promise, received.promise]);
    this.#hangUp();
    await Promise.all([attempt.sender?.closed, attempt.receiver?.closed]);
    return isDone;
  }

  #link(
    { path, links }: Attempt,
    role: LinkOptions["role"],
    handlers: Omit<PeerLinkHandlers, "signal">,
  ): PeerLink {
    const other = role === "offerer" ? "answerer" : "offerer";
    return links[role] = new PeerLink(path, {
      id: linkOf("ada.bob.1"),
      role,
      iceServers: [],
      self: SELVES[role],
      expectedPeerId: undefined,
      renewAfterBytes: Infinity,
      timers: systemTimers,
      handlers: {
        ...handlers,
        signal: (signal) => this.#scene.timeline.after(5, () => links[other]?.accept(signal)),
      },
    });
  }

  #send(link: PeerLink): FileSender {
    const { code, direction, line } = this.#scene;
    return new code.FileSender(link, {
      ...TRANSFER,
      manifest: this.#manifest,
      pathOf: (index) => join(this.#folder, String(index)),
      ...(direction === "up" && { line }),
    });
  }

  #receive(link: PeerLink): FileReceiver {
    const { code, direction, line, random, runtime } = this.#scene;
    const prepared = Promise.withResolvers<void>();
    const receiver: FileReceiver = new code.FileReceiver(link, {
      ...TRANSFER,
      manifest: this.#manifest,
      folder: join(this.#folder, "files"),
      partsFolder: join(this.#folder, "parts"),
      turn: this.#sleep(random.next() < 0.2 ? below(WAIT_MS_MAX, random) : 0),
      // The free space is read next, on another thread.
      admit: () =>
        Promise.resolve(runtime.waitFor(Promise.race([prepared.promise, receiver.closed]))),
      progress: () => prepared.resolve(),
      ...(direction === "down" && { line }),
    });
    return receiver;
  }

  #count(bytes: number, attempt: Attempt): void {
    const { random, timeline } = this.#scene;
    this.#arrivedBytes += bytes;
    if (this.#arrivedBytes > this.#bytes) this.#violated("has received bytes twice");
    attempt.leftBytes -= bytes;
    if (attempt.leftBytes > 0 || attempt.droppedAt !== undefined) return;
    this.dropouts++;
    attempt.droppedAt = timeline.now;
    this.#scene.note(`${this.#name} drops out at ${this.#arrivedBytes} of ${this.#bytes} bytes`);
    attempt.path.cut(() => random.next() < 0.7 ? Infinity : below(3_000, random));
  }

  #pauseNowAndThen(attempt: Attempt): void {
    const { random, timeline } = this.#scene;
    timeline.after(3 * PAUSE_MS_MAX + below(20_000, random), () => {
      if (attempt !== this.#attempt) return;
      attempt.path.stall(below(PAUSE_MS_MAX, random));
      this.#pauseNowAndThen(attempt);
    });
  }

  /** Returns whether that end has succeeded. */
  async #judgeEnd(
    end: "sender" | "receiver",
    done: Promise<void>,
    attempt: Attempt,
  ): Promise<boolean> {
    const { direction, isLineShared, timeline } = this.#scene;
    const failure = await done.then(() => undefined, errorMessage);
    this.#scene.note(`${this.#name}'s ${end} ends: ${failure ?? "done"}`);
    if (failure === undefined) return true;
    if (attempt.droppedAt === undefined) this.#violated(`has ended on a sound line: ${failure}`);
    const tookMs = Math.round(timeline.now - (attempt.droppedAt ?? timeline.now));
    const mayBeHeld = end === "receiver" && direction === "down" && isLineShared;
    if (tookMs > GIVING_UP_MS && !mayBeHeld) {
      this.#violated(`has a ${end} that gave up after ${tookMs} ms`);
    }
    return false;
  }

  #hangUp(): void {
    for (const link of Object.values(this.#attempt?.links ?? {})) link.close("Over");
    this.#attempt = undefined;
  }

  #sleep(forMs: number): Promise<void> {
    return new Promise((resolve) => this.#scene.timeline.after(forMs, resolve));
  }

  #violated(what: string): void {
    this.#scene.violated(`the ${this.#name} transfer ${what}`);
  }
}

/** Returns bytes that differ for each file, and in which no word occurs twice. */
function contentOf(bytes: number, file: number): Uint8Array {
  const words = new Uint32Array(Math.ceil(bytes / 4));
  for (let at = 0; at < words.length; at++) words[at] = Math.imul(2 * at + file, 0x9e3779b1);
  return new Uint8Array(words.buffer, 0, bytes);
}
