/** Measures whether a server grows with the number of connections that it has served. Linux only. */

import { join } from "node:path";
import { z } from "zod";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { V8_FLAGS } from "../../lib/base/v8_flags.ts";
import { Program } from "../../lib/demo/lab/program.ts";
import { LoadTally } from "../../lib/load/load_tally.ts";
import { LoadWorker } from "../../lib/load/load_worker.ts";
import { createRoom } from "../../lib/remote/room/room_api.ts";
import { HANG_MS } from "../../tests/suites/system/harness/condition.ts";
import type { Bench } from "./bench.ts";
import { heldResources } from "./lab/process_usage.ts";

const ROOMS = 10;
/** A worker's, an HTTP request's, and two that break off. */
const CONNECTIONS_PER_VISIT = 4;
const UPGRADE = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n" +
  `Sec-WebSocket-Key: ${"A".repeat(22)}==\r\n`;

/** All rounds use the same server and rooms, each of which keeps one worker throughout. */
export const bench: Bench = {
  summary: "Heap, descriptors and threads of a server after many connections",
  rounds: 10,
  options: { connections: { value: "N", summary: "Connections per round (default: 10000)" } },
  async *run({ rounds, options }) {
    const wanted = z.coerce.number().int().min(1).parse(options.get("connections") ?? "10000");
    const visits = Math.ceil(wanted / ROOMS / CONNECTIONS_PER_VISIT);
    await using cleanup = new AsyncDisposableStack();
    const cwd = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
    cleanup.defer(() => Deno.remove(cwd, { recursive: true }));
    const program = new Program({
      script: join("scripts", "bench", "lab", "load_server.ts"),
      args: [cwd, String(2 * ROOMS)],
      env: { DENO_V8_FLAGS: `${V8_FLAGS},--expose-gc` },
      cwd,
    });
    cleanup.defer(async () => void await program.end());
    const { url } = await program.line(({ event }) => event === "ready", "ready", HANG_MS);
    const server = String(url);
    const tally = new LoadTally();
    const rooms = await Promise.all(Array.from({ length: ROOMS }, async () => {
      const room = { server, ...await createRoom(server, {}) };
      const resident = new LoadWorker(room, tally, SILENT_LOG);
      cleanup.defer(() => resident.stop());
      await resident.join();
      return { room, resident };
    }));
    for (let round = 1; round <= rounds; round++) {
      await Promise.all(rooms.map(async ({ room, resident }) => {
        for (let count = 0; count < visits; count++) {
          await visit(new URL(server), new LoadWorker(room, tally, SILENT_LOG), resident);
        }
      }));
      const connections = round * visits * ROOMS * CONNECTIONS_PER_VISIT;
      yield { connections, ...await heldResources(program), ...tally.errorCounts() };
    }
  },
};

async function visit(server: URL, visitor: LoadWorker, resident: LoadWorker): Promise<void> {
  await visitor.join();
  visitor.sendTo(resident);
  await resident.delivered();
  await visitor.stop();
  await request(server, { path: "/ws", headers: UPGRADE, status: 101 });
  (await connect(server)).close();
  await request(server, { path: "/ready", headers: "Connection: close\r\n", status: 200 });
}

function connect({ hostname, port }: URL): Promise<Deno.TcpConn> {
  return Deno.connect({ hostname, port: Number(port) });
}

/** Closes the connection as soon as the answer begins. */
async function request(
  server: URL,
  { path, headers, status }: { path: string; headers: string; status: number },
): Promise<void> {
  using connection = await connect(server);
  const head = `GET ${path} HTTP/1.1\r\nHost: ${server.host}\r\n${headers}\r\n`;
  await connection.write(new TextEncoder().encode(head));
  const bytes = new Uint8Array(4096);
  const answer = new TextDecoder().decode(bytes.subarray(0, await connection.read(bytes) ?? 0));
  if (!answer.startsWith(`HTTP/1.1 ${status}`)) throw new Error(`${path} answered: ${answer}`);
}
