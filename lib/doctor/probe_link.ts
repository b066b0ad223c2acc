/** Opens a link to a worker over a single kind of path, to test that path. */

import type { PeerId } from "../base/id.ts";
import { SECOND_MS } from "../base/time.ts";
import type { LinkBackend } from "../net/link/lifecycle/link.ts";
import { withinOr } from "../os/deadline.ts";
import type { DiskReport } from "../protocol/link/disk_message.ts";
import type { DirectPortMessage } from "../protocol/link/path_message.ts";
import type { LinkedOptions, LinkedSession } from "../remote/room/linked_session.ts";
import { WorkerClient } from "../remote/room/worker_client.ts";
import { measureSpeed, type PathSpeed } from "./path_speed.ts";

/** Timeout for opening a path. */
const OPEN_MS = 5 * SECOND_MS;
/** Timeout for the disk report. Longer than the worker's own timeout for a hung disk. */
const DISKS_MS = 5 * SECOND_MS;

export interface ProbeLinkOptions extends LinkedOptions {
  /** Overrides {@linkcode OPEN_MS}. */
  readonly openMs?: number;
  /** Duration of each throughput test. */
  readonly sendingMs?: number;
}

/** A link over only the relay or only WebRTC. It changes paths only through `moveTo`. */
export class ProbeLink implements AsyncDisposable {
  readonly #worker: WorkerClient;
  readonly #options: ProbeLinkOptions;
  readonly #invitation: { port?: DirectPortMessage };

  private constructor(
    worker: WorkerClient,
    options: ProbeLinkOptions,
    invitation: { port?: DirectPortMessage },
  ) {
    this.#worker = worker;
    this.#options = options;
    this.#invitation = invitation;
  }

  /** @throws {Failure} If the path does not open. */
  static async open(
    by: "relay" | "webrtc",
    worker: PeerId,
    linked: LinkedSession,
    options: ProbeLinkOptions,
  ): Promise<ProbeLink> {
    const { openMs = OPEN_MS } = options;
    const backend = by === "relay" ? withoutAnswers(linked.backend) : linked.backend;
    const invitation: { port?: DirectPortMessage } = {};
    const only = { ...options, isRelayed: by === "relay", dialMs: [openMs] };
    const link = await WorkerClient.open(worker, {
      backend,
      session: linked.session,
      options: only,
    }, {
      outlivesSignal: true,
      portOffered: (port) => invitation.port = port,
    });
    return new ProbeLink(link, options, invitation);
  }

  /** The worker's direct port, if any. The worker announces it before its first reply. */
  get port(): DirectPortMessage | undefined {
    return this.#invitation.port;
  }

  /** Measures the current path. @throws {Failure} If the worker does not reply. */
  pace(): Promise<PathSpeed> {
    return measureSpeed(this.#worker, this.#options.sendingMs);
  }

  /** Returns the worker's disk report, or `undefined` if it sends none in time. */
  disks(): Promise<DiskReport | undefined> {
    return this.#worker.ask({ type: "disk_query" }, "disk_report", DISKS_MS).catch(() => undefined);
  }

  /** Migrates the link to `path`. Returns whether that succeeded. */
  async moveTo(path: LinkBackend): Promise<boolean> {
    const { openMs = OPEN_MS } = this.#options;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    using _moves = this.#worker.subscribe({
      moved: () => resolve(true),
      lost: () => resolve(false),
    });
    this.#worker.link.addPath(path);
    return await withinOr(promise, openMs, false);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#worker[Symbol.asyncDispose]();
  }
}

/** Wraps a backend so that it ignores the peer's signaling, and its paths never open. */
export function withoutAnswers(backend: LinkBackend): LinkBackend {
  return {
    name: backend.name,
    create: (options) => {
      const link = backend.create(options);
      link.accept = () => {};
      return link;
    },
    dispose: () => Promise.resolve(),
  };
}
