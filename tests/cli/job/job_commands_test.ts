/** Tests the argument checks, hints and reports of the commands that act on a job. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import type { JobView } from "../../../lib/client/view/task_view.ts";
import { Failure } from "../../../lib/base/failure.ts";
import { isJobId, isPeerId } from "../../../lib/base/id.ts";
import { printFailure } from "../../../lib/cli/command/command.ts";
import { enter } from "../../../lib/cli/dispatch.ts";
import { Detachment } from "../../../lib/cli/job/detachment.ts";
import { jobReport } from "../../../lib/cli/view/job_report.ts";
import { jobLines } from "../../../lib/cli/view/job_table.ts";
import type { SubmissionEvent } from "../../../lib/remote/run/event.ts";
import { JobRecords } from "../../../lib/results/job_records.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { shownPath } from "../../../lib/os/shown_path.ts";
import { widthOf } from "../../../lib/text/terminal_text.ts";
import {
  encodeInvite,
  roomSecretSchema,
  roomTokenSchema,
} from "../../../lib/protocol/signal/invite.ts";
import { runIdFrom } from "../../../lib/protocol/job/run.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";
import { roomOf } from "../../net/link/hello_self.ts";
import { fakeIo } from "../fake_io.ts";

function named<Name extends string>(text: string, form: (text: string) => text is Name): Name {
  if (!form(text)) throw new Error(`Expected a well-formed name, got ${text}`);
  return text;
}

const JOB = named("job-12345678", isJobId);
const WORKER = named("gpu-a-aaaaaaaaaaaaaaaaaaaa", isPeerId);
/** An invite whose server is not running. */
const UNREACHABLE = encodeInvite({
  server: "http://127.0.0.1:9",
  room_id: roomOf("room12345"),
  token: roomTokenSchema.parse("a".repeat(26)),
  secret: roomSecretSchema.parse("b".repeat(26)),
});
const STARTED: SubmissionEvent = { type: "started", jobId: JOB, epochsMax: 3 };
const TRAINED: SubmissionEvent = { type: "trained", durationMs: 5 };

for (const command of ["follow", "cancel", "stop", "results"]) {
  Deno.test(`${command}: an unknown job is refused with a next step`, async () => {
    const io = fakeIo({ env: { SLEAP_RTC_HOME: "no-such-folder" } });
    equal(await enter([command, "jab-1"], io), 2);
    match(io.errLines.join("\n"), /Job `jab-1` not found.*`sleap-rtc jobs`/);
  });
}

Deno.test("cancel: one unknown name among many is refused, and so is no name", async () => {
  const io = fakeIo({ env: { SLEAP_RTC_HOME: "no-such-folder" } });
  const ids = [..."abcdefg"].map((letter) => `job-${letter.repeat(12)}`);
  equal(await enter(["cancel", ...ids, "jab-1", JOB], io), 2);
  match(io.errLines.join("\n"), /Job `jab-1` not found/);
  equal(await enter(["cancel"], io), 2);
  match(io.errLines.at(-2) ?? "", /argument/);
});

Deno.test("cancel: an error about one of several jobs names that job once", async () => {
  const io = fakeIo();
  for (const message of ["gpu-a has disconnected", `${JOB} has already failed`]) {
    equal(await printFailure(new Failure("worker_lost", message), { json: true }, io, JOB), 7);
  }
  deepEqual(io.errLines, [
    `Error: ${JOB}: gpu-a has disconnected`,
    `Error: ${JOB} has already failed`,
  ]);
  deepEqual(io.outLines.map((line) => JSON.parse(line).job_id), [JOB, JOB]);
});

/** Only one test file may load the native addon. See `tests/net/link/webrtc_slow_test.ts`. */
const WERIFT = ["--rtc", "werift"];

Deno.test("follow and results: a non-empty output folder is refused before connecting", async () => {
  const home = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(join(home, "mine"), "");
    for (const command of ["follow", "results"]) {
      for (const output of [home, join(home, "mine")]) {
        const io = fakeIo({
          env: { SLEAP_RTC_HOME: join(home, "sleap"), SLEAP_RTC_INVITE: UNREACHABLE },
        });
        const args = [command, LONG_JOB, "--output", output, ...WERIFT];
        equal(await enter(args, io), 2, io.errLines.join());
        match(io.errLines.join("\n"), /Choose a new or empty folder with --output/);
      }
    }
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});

Deno.test("follow and results: intact downloaded results are reported without a worker", async () => {
  const folder = await Deno.makeTempDir();
  try {
    const home = join(folder, "sleap");
    const results = join(folder, "fly_1");
    await Deno.mkdir(results);
    await Deno.writeTextFile(join(results, "best.ckpt"), "weights");
    const files = [{ path: "best.ckpt", ...await digestFile(join(results, "best.ckpt")) }];
    new JobRecords(join(home, "jobs")).saveRun({
      job_id: JOB,
      room_id: roomOf("room12345"),
      worker: WORKER,
      run_name: "fly",
      output_folder: results,
      started_at_ms: 1,
      standing: "done",
      heard: { sequence: 9, epochs: 2, first_loss: 0.5, last_loss: 0.25, done: "whole" },
      home: { files },
    });
    const env = { SLEAP_RTC_HOME: home, SLEAP_RTC_INVITE: UNREACHABLE };
    const run = async (...args: string[]) => {
      const io = fakeIo({ env });
      return { exitCode: await enter([...args, ...WERIFT], io), out: io.outLines.join("\n") };
    };
    for (const named of [["fly"], []]) {
      deepEqual(await run("follow", ...named), {
        exitCode: 0,
        out: `Done: ${JOB} on gpu-a, 2 epochs, loss 0.5000 → 0.2500, results in ${
          shownPath(results)
        }`,
      });
    }
    deepEqual(await run("results", JOB), {
      exitCode: 0,
      out: `Already downloaded 1 file of ${JOB} from gpu-a, results in ${shownPath(results)}`,
    });
    for (const command of ["follow", "results"]) {
      const { event, job } = JSON.parse((await run(command, JOB, "--json")).out);
      deepEqual([event, job.folder, job.files], ["done", results, files]);
    }
    await Deno.writeTextFile(join(results, "best.ckpt"), "other");
    for (const command of ["follow", "results"]) equal((await run(command, JOB)).exitCode, 2);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});

const ends: [string, SubmissionEvent[], unknown, RegExp | undefined][] = [
  ["Ctrl-C before the start", [], "SIGINT", undefined],
  ["Ctrl-C in the training", [STARTED], "SIGINT", /follow job-12345678\n.*cancel job-12345678/],
  ["a lost worker", [STARTED], new Failure("worker_lost", "x"), /follow job-12345678/],
  ["Ctrl-C in the download", [STARTED, TRAINED], "SIGINT", /results job-12345678/],
  ["a training that failed", [STARTED], new Failure("job_failed", "x"), /results job-12345678/],
  ["a training that was cancelled", [STARTED], new Failure("job_cancelled", "x"), undefined],
];
for (const [what, events, error, hint] of ends) {
  Deno.test(`the hint after ${what}${hint ? "" : ": nothing"}`, () => {
    const plain = fakeIo();
    const json = fakeIo();
    const detachment = new Detachment();
    for (const event of events) detachment.watch(event);
    detachment.printAdvice(error, false, plain);
    detachment.printAdvice(error, true, json);
    deepEqual(plain.outLines, []);
    if (hint === undefined) return deepEqual([plain.errLines, json.outLines], [[], []]);
    match(plain.errLines.join("\n"), hint);
    equal(JSON.parse(json.outLines[0] ?? "").job_id, JOB);
  });
}

Deno.test("an interrupted upload prints that it can be resumed", () => {
  const hints = (bytes: number, error: unknown, later: readonly SubmissionEvent[] = []) => {
    const io = fakeIo();
    const detachment = new Detachment();
    const sent: SubmissionEvent = { type: "uploaded", bytes, bytesMax: 10 };
    for (const event of [{ type: "leased", jobId: JOB } as const, sent, ...later]) {
      detachment.watch(event);
    }
    detachment.printAdvice(error, false, io);
    return io.errLines.join("\n");
  };
  match(hints(5, "SIGINT"), /^The worker keeps the partial upload for one day\. Run the same/);
  match(hints(5, new Failure("worker_lost", "x")), /^The worker keeps the partial upload/);
  match(hints(10, new Failure("worker_lost", "x")), /^The upload is complete, so the job may be/);
  equal(hints(0, "SIGINT"), "");
  equal(hints(5, new Failure("job_refused", "x")), "");
  match(hints(5, "SIGINT", [STARTED]), /^The job is still running/);
});

Deno.test("the job of a silent worker is called neither running nor lost", () => {
  const moving = {
    type: "moving",
    jobId: JOB,
    from: WORKER,
    keeper: undefined,
  } as const;
  for (const events of [[STARTED], [STARTED, moving]]) {
    const io = fakeIo();
    const detachment = new Detachment();
    for (const event of events) detachment.watch(event);
    detachment.printAdvice(new Failure("worker_lost", "x"), false, io);
    match(io.errLines[0] ?? "", /^The job may still be running\. .*sleap-rtc follow job-12345678/);
  }
});

Deno.test("a failed reattach does not claim that the job is still running", () => {
  const hints = (events: readonly SubmissionEvent[]) => {
    const io = fakeIo();
    const detachment = new Detachment(JOB);
    for (const event of events) detachment.watch(event);
    detachment.printAdvice(new Failure("worker_lost", "x"), false, io);
    return io.errLines;
  };
  deepEqual(hints([]), []);
  match(
    hints([{ type: "linked", backend: "native", path: "host", tookMs: 5 }]).join(),
    /follow job-12345678/,
  );
});

Deno.test("a prediction's report has no epochs or losses", () => {
  const result = {
    jobId: JOB,
    worker: WORKER,
    folder: "/results",
    files: [],
    epochs: 0,
    firstLoss: undefined,
    lastLoss: undefined,
    isStoppedEarly: false,
  };
  equal(jobReport(result, false, undefined), `Done: ${JOB} on gpu-a, results in /results`);
});

Deno.test("a job that was stopped early is reported as such", () => {
  const result = {
    jobId: JOB,
    worker: WORKER,
    folder: "/results",
    files: [],
    epochs: 1,
    firstLoss: 0.5,
    lastLoss: undefined,
    isStoppedEarly: true,
  };
  match(
    jobReport(result, false, undefined),
    /^Stopped early: job-12345678 on .*1 epoch, loss 0.5000, results/,
  );
  const { job, ...rest } = JSON.parse(jobReport(result, true, undefined));
  deepEqual(rest, { event: "done", ok: true });
  deepEqual(job, {
    id: JOB,
    worker: WORKER,
    folder: "/results",
    epochs: 1,
    first_loss: 0.5,
    last_loss: null,
    first_val_loss: null,
    last_val_loss: null,
    diverged: false,
    stopped_early: true,
    files: [],
  });
});

const LONG_JOB = "job-abcdefghijkl";
if (!isJobId(LONG_JOB)) throw new Error("Expected a job id");
const LISTED: JobView = {
  jobId: JOB,
  tasks: [],
  state: "running",
  worker: WORKER,
  position: undefined,
  isOurs: true,
  owner: "ann@laptop",
  person: "ann",
  runName: "fly\u001b[2J",
  startedAtMs: 60_000,
  epochs: 7,
  queueStatus: undefined,
};

Deno.test("the jobs table names the study, the model, each video, and the epochs of a pair", () => {
  const screen = { columns: 120, isColored: false };
  const counts = { total: 2, succeeded: 0, running: 2, queued: 0, failed: 0, cancelled: 0 };
  const study = { ...LISTED, title: "study", model: "flies-v2", counts, tasks: [] };
  const pair = { ...LISTED, counts, tasks: [LISTED, { ...LISTED, epochs: 3 }] };
  const lines = jobLines([study, pair], 90_000, screen);
  match(lines[1] ?? "", / study +flies-v2 .* ago +- +ann$/);
  match(lines[2] ?? "", / fly +- .* ago +7, 3 +ann$/);
  const video = { ...LISTED, title: `study/${"x".repeat(40)}/day1/top.mp4` };
  match(
    jobLines([video], 90_000, { ...screen, columns: 62 }, "task")[1] ?? "",
    / …x{25}\/day1\/top\.mp4$/,
  );
});

Deno.test("the jobs table shows the submitted ID of a job that has moved", () => {
  const moved = { ...LISTED, jobId: runIdFrom(jobIdSchema.parse("job-abcdefghijkl"), "auoimo", 2) };
  const [, row] = jobLines([moved], 90_000, { columns: 200, isColored: false });
  match(row ?? "", /^job-abcdefghijkl +\w/);
});

Deno.test("the jobs table shows the known fields and fits the screen", () => {
  const stranger: JobView = {
    ...LISTED,
    isOurs: false,
    owner: "ben@desk",
    person: "ben",
    runName: undefined,
    startedAtMs: undefined,
    epochs: undefined,
  };
  const lines = jobLines([LISTED, stranger], 90_000, { columns: 100, isColored: false });
  match(lines[0] ?? "", /^JOB +STATE +WORKER +RUN +SINCE +EPOCHS +OWNER$/);
  match(lines[1] ?? "", /^job-12345678 +running +gpu-a +fly\S* +30\S* ago +7 +ann$/);
  match(lines[2] ?? "", /^job-12345678 +running +gpu-a +- +- +- +ben$/);
  equal(lines.at(-1), "2 jobs");
  ok(!lines.join("").includes("\u001b"));
  for (const columns of [24, 40, 60]) {
    const narrow = jobLines([LISTED], 0, { columns, isColored: false });
    ok(narrow.every((line) => widthOf(line) <= columns), narrow.join("\n"));
  }
  // People recognize a job by its run name, so one long name must not push that column out.
  const long = { ...LISTED, jobId: LONG_JOB, runName: "a".repeat(64) };
  const usual = jobLines([long, LISTED], 90_000, { columns: 80, isColored: false });
  match(usual[0] ?? "", /^JOB +STATE +WORKER +RUN +SINCE/);
  match(usual[1] ?? "", / a{10,}…a{9,} /);
  const shared = {
    ...stranger,
    jobId: LONG_JOB,
    owner: "everyone@desk",
    person: "@desk",
    kind: "train",
  };
  const mixed = jobLines([shared, long], 90_000, { columns: 80, isColored: false });
  match(mixed[0] ?? "", /^JOB +STATE +WORKER +RUN +KIND +SINCE +OWNER$/);
  match(mixed[1] ?? "", / train .* @desk$/);
  deepEqual(jobLines([], 0, { columns: 80, isColored: false }), ["No jobs"]);
});

Deno.test("a crowded jobs table keeps the runs apart, and a pipe gets every column", () => {
  const counts = { total: 240, succeeded: 230, running: 0, queued: 0, failed: 10, cancelled: 0 };
  const batch = { ...LISTED, jobId: LONG_JOB, counts, flaggedTasks: 12, kind: "track" };
  const jobs = ["saline", "ketamine"].map((dose) => ({
    ...batch,
    runName: `openfield_cohort3_second_week_of_the_long_study_of_2026_${dose}`,
  }));
  const screen = { columns: 80, isColored: false };
  const lines = jobLines(jobs, 90_000, screen);
  ok(lines.every((line) => widthOf(line) <= 80));
  match(lines.join("\n"), / openfield\w*…\w*saline.*\n.* openfield\w*…\w*ketamine/);
  const piped = jobLines(jobs, 90_000, { ...screen, isTerminal: false });
  match(piped[0] ?? "", /^JOB +STATE +TASKS +WORKER +RUN +KIND +SINCE +EPOCHS +OWNER$/);
  ok(!piped.join("").includes("…"));
});
