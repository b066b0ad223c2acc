/**
 * Floods a server with HTTP requests and WebSocket connections, and checks that a room is
 * unaffected.
 */

import { temporaryIdentity } from "../../../../lib/settings/credentials.ts";
import { median, p99, rounded } from "../../../support/statistics.ts";
import { HANG_MS } from "../harness/condition.ts";
import type { Finding } from "../harness/finding.ts";
import type { ServerLab } from "../harness/server_lab.ts";
import { openStranger, sayFrame } from "../harness/stranger.ts";
import { enter, isResponsive, MEMORY_MB_MAX, pause } from "./siege.ts";

/** Interval between the room's messages. */
const WORD_MS = 20;
/** The flood's requests: the most expensive routes, and token guesses. */
const WANTED: readonly (readonly [method: string, path: string])[] = [
  ["GET", "/metrics"],
  ["GET", "/docs"],
  ["GET", "/openapi.json"],
  ["POST", "/anonymous-signin"],
  ["POST", "/discover-workers"],
];

/** Floods the server from `count` addresses for `seconds` while two workers exchange messages. */
export async function withstandFlood(
  server: ServerLab,
  count: number,
  seconds: number,
): Promise<Finding> {
  const room = await server.room();
  // A route's first answer loads its code, which on a busy machine can outlast a short flood.
  for (const [method, path] of WANTED) await (await fetch(server.url + path, { method })).bytes();
  const relayMs: number[] = [];
  const listener = temporaryIdentity();
  const talker = await enter(room, () => {});
  const hearer = await enter(room, (message) => {
    if (message.type === "peer_message") {
      relayMs.push(performance.now() - Number(message.payload["said_at"]));
    }
  }, listener);
  const flood = new Flood(server, room.roomId, performance.now() + seconds * 1_000);
  const strangers = Array.from({ length: count }, (_, index) => `198.51.100.${index}`)
    .flatMap((address) => [flood.ask(address), flood.ask(address), flood.knock(address)]);
  let said = 0;
  while (!flood.isOver) {
    const payload = { said_at: performance.now() };
    const to_peer_id = listener.peerIdOf("peer");
    if (talker.send({ type: "peer_message", to_peer_id, payload })) said++;
    if (said % 50 === 0) await server.memoryMb();
    await pause(WORD_MS);
  }
  await Promise.all(strangers);
  const deadline = performance.now() + HANG_MS;
  while (relayMs.length < said && performance.now() < deadline) await pause(WORD_MS);
  await Promise.all([talker.stop(), hearer.stop()]);
  const lost = said - relayMs.length;
  const { peakMb } = server;
  const relay_p99_ms = rounded(p99(relayMs));
  const info = {
    addresses: count,
    ...flood.counts,
    said,
    lost,
    relay_p50_ms: rounded(median(relayMs)),
  };
  const ok = lost === 0 && isResponsive(relayMs, relay_p99_ms) && peakMb <= MEMORY_MB_MAX;
  return { ok, ...info, relay_p99_ms, peak_mb: peakMb };
}

/** The flooding clients. */
class Flood {
  readonly #server: ServerLab;
  readonly #roomId: string;
  readonly #endsAt: number;
  readonly #counts = { answered: 0, told_to_wait: 0, knocked: 0, turned_away: 0 };

  constructor(server: ServerLab, roomId: string, endsAt: number) {
    this.#server = server;
    this.#roomId = roomId;
    this.#endsAt = endsAt;
  }

  get isOver(): boolean {
    return performance.now() >= this.#endsAt;
  }

  /** The number of attempts so far, by outcome. */
  get counts(): Readonly<Record<string, number>> {
    return { ...this.#counts };
  }

  /** Sends HTTP requests until the flood ends. */
  async ask(address: string): Promise<void> {
    for (let turn = 0; !this.isOver; turn++) {
      const [method = "GET", path = "/"] = WANTED[turn % WANTED.length] ?? [];
      const body = JSON.stringify({ room_id: this.#roomId, token: `guess-${turn}` });
      const init = { method, headers: { "x-forwarded-for": address } };
      const response = await fetch(
        `${this.#server.url}${path}`,
        path === "/discover-workers" ? { ...init, body } : init,
      );
      await response.body?.cancel();
      if (response.status === 429) this.#counts.told_to_wait++;
      else this.#counts.answered++;
    }
  }

  /** Opens sockets and sends invalid registrations until the flood ends. */
  async knock(address: string): Promise<void> {
    while (!this.isOver) {
      try {
        const { connection } = await openStranger(this.#server.url, address);
        await sayFrame(connection, JSON.stringify({ type: "register", room_id: this.#roomId }));
        connection.close();
        this.#counts.knocked++;
      } catch {
        // The server refused the upgrade or closed the socket. Both are expected.
        this.#counts.turned_away++;
      }
    }
  }
}
