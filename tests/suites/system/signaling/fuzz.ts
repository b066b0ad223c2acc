/**
 * Fuzzes an in-process server without opening a port, looking for uncaught errors and for malformed
 * or slow responses.
 */

import { randomBytes } from "node:crypto";
import { type LogFields, type LogLevel, SILENT_LOG } from "../../../../lib/base/log.ts";
import { pick, SeededRandom } from "../../../../lib/base/random.ts";
import { systemClock } from "../../../../lib/os/clock.ts";
import { roomKeyOf } from "../../../../lib/protocol/member/room_key.ts";
import { decodeJson } from "../../../../lib/protocol/decoding/decode.ts";
import { roomIdSchema } from "../../../../lib/protocol/name/name.ts";
import { PROTOCOL_VERSION } from "../../../../lib/protocol/name/version.ts";
import { legacyRelaySchema } from "../../../../lib/protocol/signal/legacy_relay.ts";
import { registrationBytes } from "../../../../lib/protocol/signal/registration.ts";
import { fromServerSchema } from "../../../../lib/protocol/signal/signal_message.ts";
import { temporaryIdentity } from "../../../../lib/settings/credentials.ts";
import { createApp } from "../../../../signaling/app.ts";
import { AuthThrottle } from "../../../../signaling/guard/auth_throttle.ts";
import { limitsWith } from "../../../../signaling/guard/limits.ts";
import type { Identity } from "../../../../signaling/identity/identity.ts";
import { Metrics } from "../../../../signaling/metrics/metrics.ts";
import type { Socket } from "../../../../signaling/socket/socket.ts";
import { SocketHub } from "../../../../signaling/socket/socket_hub.ts";
import { ContactLog } from "../../../../signaling/guard/contact_log.ts";
import { MemoryStore } from "../../../../signaling/store/memory.ts";
import { hostileFrame, hostileRequest } from "./hostile_words.ts";

/** The seed and the number of inputs. */
export interface FuzzOptions {
  readonly seed: number;
  readonly frames: number;
  readonly requests: number;
}

/** The result of a run. */
export interface FuzzReport {
  readonly frames: number;
  readonly requests: number;
  /** The number of responses. */
  readonly answers: number;
  /** The duration of the slowest response. */
  readonly slowest_ms: number;
  /** Descriptions of the first hundred violations. */
  readonly violations: readonly string[];
}

/** The longest that an answer may take. */
const ANSWER_MS_MAX = 50;
/** An input counts as slow only if every try is slow, because other processes also use the CPU. */
const TRIES = 5;
const VIOLATIONS_MAX = 100;
const PEERS = 6;
const ROOM = roomIdSchema.parse("fuzzroom0001");
const TOKEN = "fuzz";
const CALLER = { address: "192.0.2.1", program: "fuzz" };
const NOBODY: Identity = {
  anonymousSignIn: () => Promise.resolve({ id_token: "a.b.c", username: "fuzz" }),
  verify: () => Promise.resolve({ ok: false, reason: "Expected a valid id token" }),
  keep: () => Promise.resolve(),
  forget: () => Promise.resolve(),
  close: () => Promise.resolve(),
};

/** Runs the fuzzer. The seed determines the inputs. */
export async function fuzz({ seed, frames, requests }: FuzzOptions): Promise<FuzzReport> {
  const server = await FuzzServer.open();
  const random = new SeededRandom(seed);
  for (let count = 0; count < frames; count++) {
    await server.hear(hostileFrame(random), pick([0, 1, 2, 3, 4, 5], random) ?? 0);
  }
  for (let count = 0; count < requests; count++) {
    const { method, path, bearer, body } = hostileRequest(random);
    const headers = new Headers(bearer === undefined ? {} : { authorization: `Bearer ${bearer}` });
    const init = body === undefined ? { method, headers } : { method, headers, body };
    await server.answer(path, init);
  }
  return server.report(frames, requests);
}

class FuzzServer {
  readonly #violations: string[] = [];
  readonly #hub: SocketHub;
  readonly #app: ReturnType<typeof createApp>;
  readonly #sockets: Socket[] = [];
  readonly #over = new Set<number>();
  #answers = 0;
  #slowestMs = 0;

  private constructor(store: MemoryStore) {
    const endless = { capacity: 1e12, perSecond: 1e12 };
    const limits = limitsWith({
      frames: endless,
      bytes: endless,
      creations: endless,
      requests: endless,
      openings: endless,
      authFailures: endless,
      authFailuresPerAddress: endless,
    });
    const log = {
      write: (level: LogLevel, message: string, fields?: LogFields) => {
        if (level === "error") this.#violate(`${message}: ${JSON.stringify(fields)}`);
      },
    };
    const authThrottle = new AuthThrottle(limits);
    const metrics = new Metrics();
    const contacts = new ContactLog({ store, clock: systemClock, log });
    const parts = { store, contacts, identity: NOBODY, clock: systemClock, authThrottle };
    this.#hub = new SocketHub({
      gate: { ...parts, log: SILENT_LOG },
      clock: systemClock,
      randomBytes,
      log,
      meter: metrics,
      connectedUsers: { arrived: () => {}, left: () => {} },
      limits,
      relay: { open: () => undefined, size: 0 },
      contacts,
      keepsRegistry: () => true,
      keepRoom: () => {},
      cpuMs: () => 0,
    });
    const rooms = this.#hub;
    this.#app = createApp({ ...parts, rooms, randomBytes, log, meter: metrics, metrics, limits });
  }

  static async open(): Promise<FuzzServer> {
    const store = new MemoryStore();
    const token_key = roomKeyOf(TOKEN).publicKey;
    const stored = { name: "fuzz", owner: "fuzz", token_key, created_at: 0, expires_at: null };
    await store.createRoom({ ...stored, room_id: ROOM, members: "", max_workers: 10 }, 0);
    const server = new FuzzServer(store);
    for (let index = 0; index < PEERS; index++) await server.#seat(index);
    return server;
  }

  /**
   * Delivers `frame` from the peer `index`, and reconnects that peer if the server closes its
   * socket.
   */
  async hear(frame: string, index: number): Promise<void> {
    for (let attempt = 1; attempt <= TRIES; attempt++) {
      const tookMs = this.#timed(() => this.#sockets[index]?.received(frame));
      if (this.#over.has(index)) await this.#seat(index);
      if (this.#isQuick(tookMs, attempt, frame)) return;
    }
  }

  /** Sends an HTTP request and checks the response. */
  async answer(path: string, init: RequestInit): Promise<void> {
    const asked = `${init.method} ${path.slice(0, 60)} ${String(init.body).slice(0, 200)}`;
    for (let attempt = 1; attempt <= TRIES; attempt++) {
      const startedAt = performance.now();
      const response = await this.#app.request(path, init, CALLER);
      await response.arrayBuffer();
      this.#answers++;
      if (response.status >= 500) this.#violate(`${response.status} at ${asked}`);
      if (this.#isQuick(performance.now() - startedAt, attempt, asked)) return;
    }
  }

  report(frames: number, requests: number): FuzzReport {
    return {
      frames,
      requests,
      answers: this.#answers,
      slowest_ms: Math.round(this.#slowestMs * 10) / 10,
      violations: this.#violations,
    };
  }

  async #seat(index: number): Promise<void> {
    this.#over.delete(index);
    const identity = temporaryIdentity();
    const peer_id = identity.peerIdOf(`w${index}`);
    let nonce = "";
    const registered = Promise.withResolvers<void>();
    const wire = {
      send: (text: string) => {
        this.#answers++;
        const legacy = decodeJson(text, legacyRelaySchema);
        const message = decodeJson(text, fromServerSchema);
        if (!message.ok && !legacy.ok) this.#violate(`Not a message: ${text.slice(0, 200)}`);
        if (!message.ok) return;
        if (message.value.type === "challenge") nonce = message.value.nonce;
        if (message.value.type === "registered_auth") registered.resolve();
      },
      close: () => {
        this.#over.add(index);
        registered.reject(new Error("Expected to be let in, got the end"));
      },
      bufferedBytes: () => 0,
    };
    const socket = this.#hub.open(wire, CALLER);
    this.#sockets[index] = socket;
    const role = index % 2 === 0 ? "worker" : "client";
    const claim = { nonce, room_id: ROOM, peer_id, role, incarnation: 1 } as const;
    const bytes = registrationBytes(claim);
    const proof = {
      public_key: identity.publicKey,
      signature: identity.sign(bytes),
      member_key: roomKeyOf(TOKEN).publicKey,
      member_signature: roomKeyOf(TOKEN).sign(bytes),
    };
    const metadata = { tags: [], properties: {} };
    const said = { type: "register", ...claim, ...proof, protocol: PROTOCOL_VERSION, metadata };
    socket.received(JSON.stringify(said));
    await registered.promise;
  }

  #timed(action: () => void): number {
    const startedAt = performance.now();
    try {
      action();
    } catch (error) {
      this.#violate(`Escaped: ${String(error)}`);
    }
    return performance.now() - startedAt;
  }

  #isQuick(tookMs: number, attempt: number, what: string): boolean {
    if (tookMs <= ANSWER_MS_MAX) {
      this.#slowestMs = Math.max(this.#slowestMs, tookMs);
      return true;
    }
    if (attempt === TRIES) this.#violate(`${Math.round(tookMs)} ms for ${what.slice(0, 200)}`);
    return false;
  }

  #violate(what: string): void {
    if (this.#violations.length < VIOLATIONS_MAX) this.#violations.push(what);
  }
}
