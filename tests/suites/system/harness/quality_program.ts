/** Submits a batch through the public API, and prints its quality before it is downloaded. */

import { connect } from "../../../../mod.ts";
import { eventually, HANG_MS } from "./condition.ts";

const [model = "", ...files] = Deno.args;
await using room = await connect();
const job = await room.track({ files, models: [model] });
const rows = await eventually("the end of the batch", async () => {
  const { state } = await job.status();
  return state === "queued" || state === "running" ? undefined : await job.quality();
}, HANG_MS);
await Deno.stdout.write(new TextEncoder().encode(JSON.stringify({ id: job.id, rows })));
