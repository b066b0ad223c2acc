/** Tests a job's verdict for every way in which its trainer can end. */

import { deepEqual } from "node:assert/strict";
import {
  type TrainerEnd,
  verdictByEnd,
  verdictByResults,
} from "../../../../lib/worker/core/jobs/verdict.ts";
import type { Verdict } from "../../../../lib/worker/core/slot/slot_input.ts";
import { INPUTS as RESULTS } from "../slot/slot_scene.ts";

type Request = Parameters<typeof verdictByEnd>[1];

const exited = (exit_code: number, complaint = "", signal: string | null = null): TrainerEnd => {
  return { type: "exited", exit_code, signal, complaint };
};
const failed = (exitCode: number | null, reason: string): Verdict => {
  return { type: "failed", exitCode, reason };
};
const endedBy = (cause: string): Verdict => {
  return { type: "lost", reason: `The trainer was ended by ${cause}` };
};
const done = (isStoppedEarly: boolean): Verdict => {
  return { type: "done", results: RESULTS, isStoppedEarly };
};

const cases: [string, TrainerEnd, Request, string | undefined, Verdict][] = [
  ["one that succeeds", exited(0), undefined, undefined, done(false)],
  [
    "one that succeeds without a model",
    exited(0),
    undefined,
    "model",
    failed(0, "The trainer finished but wrote no model"),
  ],
  [
    "one that exits with an error",
    exited(7, "No memory"),
    undefined,
    undefined,
    failed(7, "The trainer exited with code 7. Last error: No memory"),
  ],
  [
    "one that is killed",
    exited(137, "", "SIGKILL"),
    undefined,
    undefined,
    { type: "failed", exitCode: 137, reason: "The trainer was killed by SIGKILL", isKilled: true },
  ],
  [
    "one that crashes",
    exited(139, "", "SIGSEGV"),
    undefined,
    undefined,
    failed(139, "The trainer was killed by SIGSEGV"),
  ],
  [
    "one that dies of SIGTERM",
    exited(143, "", "SIGTERM"),
    undefined,
    undefined,
    endedBy("SIGTERM"),
  ],
  ["one that catches SIGTERM", exited(143, "Bye"), undefined, undefined, endedBy("SIGTERM")],
  ["one whose session ends", exited(129, "", "SIGHUP"), undefined, undefined, endedBy("SIGHUP")],
  [
    "one on a Windows that shuts down",
    exited(1073807364),
    undefined,
    undefined,
    endedBy("Windows"),
  ],
  ["one whose console closes", exited(-1073741510), undefined, undefined, endedBy("Windows")],
  ["one that was asked to stop, however it ends", exited(5), "stop", undefined, done(true)],
  [
    "one that was asked to stop before it had a model",
    exited(5),
    "stop",
    "model",
    failed(5, "The trainer was stopped before it wrote a model"),
  ],
  ["one that was cancelled, however it ends", exited(0), "cancel", undefined, {
    type: "cancelled",
  }],
  [
    "one whose worker was stopped",
    exited(0),
    "quit",
    undefined,
    { type: "lost", reason: "The worker was stopped" },
  ],
  [
    "one whose exit was not observed",
    { type: "lost", reason: "gone" },
    "stop",
    undefined,
    { type: "lost", reason: "gone" },
  ],
  [
    "one that was never started",
    { type: "broken", reason: "no program" },
    undefined,
    undefined,
    failed(null, "no program"),
  ],
];
for (const [what, end, request, lacking, verdict] of cases) {
  Deno.test(`verdict for a trainer: ${what}`, () => {
    const judged = verdictByEnd(end, request);
    deepEqual(
      judged.type === "finished" ? verdictByResults(judged, RESULTS, lacking) : judged,
      verdict,
    );
  });
}
