/** Provides the events of a complete submission, for display tests. */

import type { JobId } from "../../../lib/base/id.ts";
import { instant } from "../../../lib/base/time.ts";
import {
  advance,
  EMPTY_JOB_PROGRESS,
  type JobProgress,
} from "../../../lib/cli/view/job_progress.ts";
import { JobScreen, type JobScreenOptions } from "../../../lib/cli/view/job_screen.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { jobIdSchema, sha256Schema } from "../../../lib/protocol/name/name.ts";
import { workerViewSchema } from "../../../lib/protocol/worker/worker.ts";
import { type FakeIo, fakeIo, type FakeIoOptions } from "../fake_io.ts";

export const JOB: JobId = jobIdSchema.parse("job-12345678");
const WORKER = workerViewSchema.parse({
  peer_id: "gpu-a-aaaaaaaaaaaaaaaaaaaa",
  incarnation: 1,
  status: "available",
  current_job: null,
  metadata: { properties: { gpu_memory_mb: 24_000, gpu_model: "A5000\u0007" } },
  is_admin: true,
  alive: true,
  last_heard_ms: 3,
});

/** The submission's events, which are played 100 ms apart. */
export const STORY: readonly SubmissionEvent[] = [
  { type: "worker_chosen", worker: WORKER, available: 3 },
  { type: "linked", backend: "native", path: "host", tookMs: 45 },
  { type: "leased", jobId: JOB },
  { type: "uploaded", bytes: 0, bytesMax: 2_000_000 },
  { type: "uploaded", bytes: 100_000, bytesMax: 2_000_000 },
  { type: "uploaded", bytes: 1_200_000, bytesMax: 2_000_000 },
  { type: "uploaded", bytes: 2_000_000, bytesMax: 2_000_000 },
  { type: "started", jobId: JOB, epochsMax: 3 },
  { type: "epoch", epoch: { epoch: 0, train_loss: null, val_loss: 0.9 } },
  { type: "epoch", epoch: { epoch: 0, train_loss: 0.5, val_loss: 0.6 } },
  { type: "output", stream: "stdout", text: "Epoch 2\u001b[31m begins" },
  { type: "epoch", epoch: { epoch: 1, train_loss: 0.25, val_loss: 0.2 } },
  { type: "epoch", epoch: { epoch: 2, train_loss: 0.125, val_loss: 0.3 } },
  { type: "trained", durationMs: 2_500 },
  { type: "downloaded", bytes: 500, bytesMax: 500 },
  {
    type: "saved",
    folder: "results",
    files: [{ path: "best_model.json", bytes: 500, sha256: sha256Schema.parse("0".repeat(64)) }],
  },
];

/** Returns the progress after the first `events` events. */
export function viewAfter(events: number): JobProgress {
  return STORY.slice(0, events).reduce(
    (view, event, index) => advance(view, event, instant(index * 100)),
    EMPTY_JOB_PROGRESS,
  );
}

/** Plays all events to a screen, and returns the recorded output. */
export function show(options: FakeIoOptions & Partial<JobScreenOptions>): FakeIo {
  const io = fakeIo(options);
  let now = 0;
  const screen = new JobScreen(io, {
    json: false,
    ...options,
    clock: { now: () => instant(now) },
  });
  for (const event of STORY) {
    screen.watch(event);
    now += 100;
  }
  screen.close();
  return io;
}
