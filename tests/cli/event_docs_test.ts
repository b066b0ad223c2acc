/** Tests that the docs list exactly the events that `--json` prints. */

import { deepEqual } from "node:assert/strict";
import type { VideoEvent } from "../../lib/client/view/job_event.ts";
import type { SubmissionEvent } from "../../lib/remote/run/event.ts";

/** The events of a submission. The type makes the compiler report a missing one. */
const SUBMISSION: Readonly<Record<SubmissionEvent["type"], true>> = {
  reading: true,
  waiting: true,
  worker_chosen: true,
  linking: true,
  stalled: true,
  answering: true,
  linked: true,
  leased: true,
  uploaded: true,
  handed_over: true,
  started: true,
  epoch: true,
  output: true,
  worker_lost: true,
  moving: true,
  gathered: true,
  shards: true,
  model: true,
  ranked: true,
  trained: true,
  downloaded: true,
  saved: true,
};
/** The events of a batch, apart from those of each video's job. */
const BATCH: Readonly<
  Record<Exclude<VideoEvent["type"], SubmissionEvent["type"] | "note" | "failed">, true>
> = {
  predicted: true,
  again: true,
  paused: true,
};
/** The events that commands print themselves. */
const COMMANDS = [
  "submitted",
  "stored",
  "answer",
  "missing",
  "detached",
  "left_queue",
  "failed",
  "done",
  "error",
];

Deno.test("docs/scripting.md names every event", async () => {
  const text = await Deno.readTextFile(new URL("../../docs/scripting.md", import.meta.url));
  const [, section = ""] = /\n### All events\n([^]*?)\n##/.exec(text) ?? [];
  const named = [...section.matchAll(/^\| `(\w+)`/gm)].map(([, name]) => name);
  deepEqual(named, [...Object.keys(SUBMISSION), ...Object.keys(BATCH), ...COMMANDS]);
});
