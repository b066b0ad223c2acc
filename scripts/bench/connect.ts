/** Measures how long a new session takes to list the workers, by what its computer remembers. */

import { join } from "node:path";
import { z } from "zod";
import { SILENT_LOG } from "../../lib/base/log.ts";
import { Session, type SessionOptions } from "../../lib/remote/room/session.ts";
import { KnownRoomFile } from "../../lib/net/room/known_room.ts";
import { loadIdentity } from "../../lib/settings/credentials.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import { Stage } from "../../tests/suites/system/harness/stage.ts";
import type { Bench } from "./bench.ts";

const ROUTES = ["server", "known_worker", "stale_address"] as const;

/** A stale address is a port that accepts connections and never answers, which is the worst case. */
export const bench: Bench = {
  summary: "Time to the first worker list: by the server, a known worker or a stale address",
  rounds: 20,
  options: {},
  async *run({ rounds }) {
    await using stage = await Stage.open();
    await stage.workers(["a", "b", "c"].map((name) => ({ name })));
    const { room } = stage.lab;
    const identity = await loadIdentity(join(stage.folder, "laptop"));
    const options = { room, identity, log: SILENT_LOG, signal: new AbortController().signal };
    const file = new KnownRoomFile(identity.home, room.roomId, SILENT_LOG);
    await timeToList(options);
    for (const route of ROUTES) {
      const timesMs: number[] = [];
      for (let round = 0; round < rounds; round++) {
        using _silent = route === "stale_address" ? misdirect(file) : undefined;
        timesMs.push(await timeToList({ ...options, needsServer: route === "server" }));
      }
      yield { route, p50_ms: rounded(median(timesMs)), max_ms: rounded(Math.max(...timesMs)) };
    }
  },
};

async function timeToList(options: SessionOptions): Promise<number> {
  const startedAt = performance.now();
  const session = await Session.open(options);
  try {
    await session.discover({});
    return performance.now() - startedAt;
  } finally {
    await session.close();
  }
}

/** Points every remembered worker at a silent port, which stays open until it is disposed of. */
function misdirect(file: KnownRoomFile): Disposable {
  const silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const stale = { addresses: ["127.0.0.1"], port: silent.addr.port };
  file.update(z.string().parse(file.read()?.room_key), (known) => ({
    ...known,
    workers: known.workers.map((worker) => ({ ...worker, ...stale })),
  }));
  return silent;
}
