/**
 * Provides in-process links without WebRTC, for fast tests of the layers above. Two links with the
 * same ID form a pair. Frames are delivered in microtasks, so all arrive before the next macrotask.
 */

import type { LinkId } from "../../../lib/base/id.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import type {
  BackendName,
  Certificates,
  Link,
  LinkBackend,
  LinkInfo,
  LinkOptions,
} from "../../../lib/net/link/lifecycle/link.ts";
import { LinkLifecycle } from "../../../lib/net/link/lifecycle/link_lifecycle.ts";

const DIGEST = sha256OfBytes(new Uint8Array(0));

class MemoryLink implements Link {
  readonly backend: BackendName;
  readonly frameBytesMax: number;
  readonly bufferedBytes = 0;
  readonly id: LinkId;
  readonly life: LinkLifecycle;
  readonly #backend: MemoryBackend;
  other: MemoryLink | undefined;

  constructor({ id, handlers }: LinkOptions, backend: MemoryBackend) {
    this.#backend = backend;
    this.backend = backend.name;
    this.frameBytesMax = backend.frameBytesMax;
    this.id = id;
    this.life = new LinkLifecycle(handlers, {
      frameBytesMax: this.frameBytesMax,
      bufferedBytes: () => 0,
      free: () => queueMicrotask(() => this.other?.life.end("The peer closed the connection")),
    });
  }

  certificates(): Certificates | undefined {
    return this.#backend.isProven ? { own: DIGEST, shown: DIGEST } : undefined;
  }

  accept(): void {}

  send(frame: Uint8Array): void {
    this.life.sending(frame);
    const copy = this.#backend.change(new Uint8Array(frame));
    queueMicrotask(() => {
      if (this.other?.life.phase !== "closed") this.other?.life.received(copy);
    });
  }

  drainedTo(bytes: number): Promise<void> {
    return this.life.drainedTo(bytes);
  }

  info(): LinkInfo {
    const { bytesSent, bytesReceived } = this.life;
    const isOpen = this.life.phase === "open";
    const [path, rttMs] = isOpen ? ["host", 0] as const : ["unknown", undefined] as const;
    return { path, rttMs, bytesSent, bytesReceived };
  }

  close(reason: string): void {
    this.life.end(reason);
  }
}

/** Creates links, and connects each pair as soon as both ends exist. */
export class MemoryBackend implements LinkBackend {
  readonly name: BackendName;
  readonly frameBytesMax: number;
  isProven: boolean;
  readonly #waiting = new Map<LinkId, MemoryLink>();

  /** Transforms each frame in transit. */
  change: (frame: Uint8Array) => Uint8Array;

  /**
   * @param isProven Whether the transport's own encryption authenticates the other end.
   * @param change The initial transformation of frames in transit.
   */
  constructor(
    isProven = true,
    change: (frame: Uint8Array) => Uint8Array = (frame) => frame,
    { name = "native", frameBytesMax = 1_024 }: Partial<
      Pick<MemoryBackend, "name" | "frameBytesMax">
    > = {},
  ) {
    this.name = name;
    this.frameBytesMax = frameBytesMax;
    this.isProven = isProven;
    this.change = change;
  }

  create(options: LinkOptions): Link {
    const link = new MemoryLink(options, this);
    const other = this.#waiting.get(options.id);
    if (other === undefined) {
      this.#waiting.set(options.id, link);
      return link;
    }
    this.#waiting.delete(options.id);
    [link.other, other.other] = [other, link];
    queueMicrotask(() => {
      link.life.opened();
      other.life.opened();
    });
    return link;
  }

  dispose(): Promise<void> {
    return Promise.resolve();
  }
}

/** Waits for everything that does not depend on a timer. */
export function settled(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, 0));
}
