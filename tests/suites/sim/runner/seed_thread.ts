/** Runs each seed that the parent thread sends, and reports its outcome. */

import { parentPort, workerData } from "node:worker_threads";
import { z } from "zod";
import { automergeReady } from "../base/automerge.ts";
import { simulateSeed } from "../seed.ts";
import type { SeedReport } from "./crew.ts";

const port = parentPort;
if (port === null) throw new Error("Expected to run as a thread of `deno task simulate`");
const options = z.object({
  workers: z.int().optional(),
  isPlansOnly: z.boolean().optional(),
})
  .parse(workerData);
// Listen immediately, because a message that arrives while Automerge loads would be lost.
port.on("message", async (message: unknown) => {
  await automergeReady();
  const { seed, violation, virtualMs, digest } = await simulateSeed(
    z.int().parse(message),
    undefined,
    options,
  );
  const report: SeedReport = {
    seed,
    virtualMs,
    digest,
    ...(violation === undefined ? {} : { violation }),
  };
  port.postMessage(report);
});
