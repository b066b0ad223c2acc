/**
 * Runs a signaling server whose limits admit a whole load test from one address, until its standard
 * input closes. Arguments: the data folder, and the number of workers.
 */

import { writeSync } from "node:fs";
import process from "node:process";
import { z } from "zod";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { guardAgainstBrokenConnections } from "../../../lib/os/broken_connection.ts";
import { SIGNALING_LIMITS } from "../../../signaling/guard/limits.ts";
import { startSignaling } from "../../../signaling/server.ts";
import { METRICS_TOKEN } from "../../../tests/support/server_metrics.ts";
import "./memory_probe.ts";

const [dataFolder, workers] = z.tuple([z.string(), z.coerce.number()]).parse(Deno.args);
// A worker that rejoins has two sockets for a moment.
const sockets = SIGNALING_LIMITS.socketsMax + workers;
const rate = { capacity: sockets, perSecond: sockets };
const limits = {
  socketsMax: sockets,
  socketsPerAddressMax: sockets,
  pendingPerAddressMax: sockets,
  openings: rate,
  requests: rate,
  creations: rate,
};

using _guard = guardAgainstBrokenConnections(SILENT_LOG);
const server = await startSignaling(
  {
    hostname: "127.0.0.1",
    port: 0,
    dataFolder,
    store: "sqlite",
    limits,
    metricsToken: METRICS_TOKEN,
  },
  SILENT_LOG,
);
writeSync(process.stdout.fd, `${JSON.stringify({ event: "ready", url: server.url })}\n`);
await Deno.stdin.readable.pipeTo(new WritableStream());
await server.stop();
