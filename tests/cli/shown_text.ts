/** Provides every view that displays untrusted text, as a function of that text. */

import { object } from "@optique/core/constructs";
import { whyAnswer } from "../../lib/client/tasks/job_explanation.ts";
import { Failure } from "../../lib/base/failure.ts";
import { isJobId, isPeerId, type PeerId } from "../../lib/base/id.ts";
import { instant } from "../../lib/base/time.ts";
import { UsageError } from "../../lib/base/usage_error.ts";
import { defineCommand } from "../../lib/cli/command/command.ts";
import { failureReportOf } from "../../lib/cli/command/failure_report.ts";
import { endingReport } from "../../lib/cli/job_end.ts";
import { openLog, prettyLogLine } from "../../lib/cli/option/log_option.ts";
import { fetchedReport } from "../../lib/cli/results.ts";
import { fullPath } from "../../lib/cli/terminal/output_style.ts";
import { dryRunReport } from "../../lib/cli/view/dry_run.ts";
import { jsonEvent } from "../../lib/cli/view/event_json.ts";
import { liveLines, plainLines } from "../../lib/cli/view/job_display.ts";
import { advance, EMPTY_JOB_PROGRESS } from "../../lib/cli/view/job_progress.ts";
import { jobReport } from "../../lib/cli/view/job_report.ts";
import { jobLines } from "../../lib/cli/view/job_table.ts";
import { missingLines } from "../../lib/cli/view/missing_view.ts";
import { waitingJson, waitingText } from "../../lib/cli/view/queue_text.ts";
import { whyJson, whyLines } from "../../lib/cli/view/why_text.ts";
import { workerLines } from "../../lib/cli/view/worker_table.ts";
import { topLines } from "../../lib/cli/watch/top_display.ts";
import { topJson } from "../../lib/cli/watch/top_view.ts";
import { watchUpdateJson, watchUpdateLine } from "../../lib/cli/watch/watch_display.ts";
import type { SubmissionEvent } from "../../lib/remote/run/event.ts";
import type { QueueStatus } from "../../lib/remote/run/queue_status.ts";
import { jsonText } from "../../lib/text/terminal_text.ts";
import type { WorkerView } from "../../lib/protocol/worker/worker.ts";
import { list, waiting } from "../remote/run/waiting_room.ts";
import { fakeIo } from "./fake_io.ts";
import { fullRoom } from "./watch/top_stage.ts";

function named<Name extends string>(text: string, form: (text: string) => text is Name): Name {
  if (!form(text)) throw new Error(`Expected a well-formed name, got ${text}`);
  return text;
}

const JOB = named("job-12345678", isJobId);
const WORKER = named("gpu-a-aaaaaaaaaaaaaaaaaaaa", isPeerId);

function workerNamed(text: string): WorkerView {
  return {
    peer_id: WORKER,
    incarnation: 1,
    status: "available",
    current_job: null,
    metadata: {
      tags: [text.slice(0, 64)],
      properties: {
        gpu_model: text,
        worker_name: text,
        gpu_fault: text,
        hostname: text,
        runners: [text],
      },
    },
    is_admin: true,
    alive: true,
    last_heard_ms: 1,
  };
}

/** Builds a job whose owner's invite is named `text`. */
function jobOf(text: string): NonNullable<WorkerView["current_job"]> {
  return { job_id: JOB, client_id: WORKER, pass: { name: text, key: "", made_at: 0 } };
}

const SHA256 = "a".repeat(64);

/** Each view renders the untrusted text and returns its lines. */
export const VIEWS: Readonly<
  Record<string, (text: string) => Promise<readonly string[]> | readonly string[]>
> = {
  "the list of workers": (text) => {
    const list = {
      workers: [{ ...workerNamed(text), current_job: jobOf(text) }],
      total_count: 1,
      admin_peer_id: WORKER,
      term: 1,
      stale: false,
      stale_ms: 0,
    };
    const screen = { columns: 200, isColored: false };
    return [
      ...workerLines(list, { via: "server", tookMs: 1, roomName: text }, {
        ...fakeIo(),
        ...screen,
      }),
      jsonText(list),
    ];
  },
  "a watched room": (text) => {
    const at = { wallMs: 0, stale: true, staleMs: 1 };
    const worker = { ...workerNamed(text), current_job: jobOf(text) };
    const before = workerNamed("");
    const nameOf = () => text;
    return [
      watchUpdateLine({ type: "worker_came", worker }, at, nameOf),
      watchUpdateLine({ type: "worker_changed", before, worker }, at, nameOf),
      jsonText(watchUpdateJson({ type: "worker_changed", before, worker }, at)),
    ];
  },
  "a submission": (text) => {
    const events: SubmissionEvent[] = [
      { type: "worker_chosen", worker: workerNamed(text), available: 1 },
      { type: "output", stream: "stderr", text },
      { type: "worker_lost", worker: WORKER, reason: text, leftMs: 1 },
      { type: "saved", folder: "results", files: [] },
    ];
    let view = EMPTY_JOB_PROGRESS;
    return events.flatMap((event) => {
      const before = view;
      view = advance(view, event, instant(1));
      const screen = { columns: 120, rows: 40, isColored: false };
      return [
        ...liveLines(view, { ...fakeIo(), ...screen }, instant(0)),
        ...plainLines(before, event, view, {
          isVerbose: true,
          showsSteps: true,
          epochStep: 1,
          showPath: fullPath,
        }),
        jsonText(jsonEvent(event)),
      ];
    });
  },
  "a list of jobs": (text) =>
    jobLines(
      [{
        jobId: JOB,
        tasks: [],
        state: "running",
        keepers: [named(text, isAnything)],
        worker: WORKER,
        position: undefined,
        isOurs: false,
        owner: text,
        runName: text,
        startedAtMs: 0,
        epochs: 1,
        queueStatus: undefined,
      }],
      1,
      { columns: 120, isColored: false },
    ),
  "videos that are missing": (text) =>
    missingLines(
      [{ worker: WORKER, missing: [{ path: text, candidates: [text, text] }] }],
      fakeIo(),
    ),
  "a dry run": (text) => {
    const missing = [{ path: text, candidates: [text] }];
    const dryRun = {
      chosen: undefined,
      answers: [{ worker: WORKER, refusal: text, missing }],
    };
    return [false, true].flatMap((isJson) => {
      const { lines, notes } = dryRunReport(dryRun, isJson, fakeIo());
      return [...lines, ...notes];
    });
  },
  "the end of a training": (text) =>
    [false, true].map((isJson) =>
      jobReport(
        {
          jobId: JOB,
          worker: WORKER,
          folder: "results",
          files: isJson ? [{ path: text, bytes: 1, sha256: named(SHA256, isSha) }] : [],
          epochs: 1,
          firstLoss: 1,
          lastLoss: 1,
          isStoppedEarly: false,
        },
        isJson,
        undefined,
      )
    ),
  "an error": async (text) => {
    const errors = [
      new Failure("job_failed", text),
      new Failure("job_refused", "refused", { cause: new Error(text) }),
      new UsageError(text),
      new Error(text),
      text,
    ];
    return await Promise.all(errors.map(async (error) => (await failureReportOf(error)).message));
  },
  "a fault, with its stack": async (text) => {
    const io = fakeIo();
    const command = defineCommand({
      examples: [],
      exits: [],
      parser: object({}),
      run: () => Promise.reject(new Error(text)),
    });
    await command.execute([], io, { name: "fails", purpose: "Fail" });
    return [...io.errLines, ...io.outLines];
  },
  "the whole room": (text) => {
    const view = fullRoom({
      roomName: text,
      trouble: text,
      progress: new Map([[JOB, { runName: text, epochs: 1, lastLoss: 1 }]]),
    });
    const workers = [
      workerNamed(text),
      { ...workerNamed(text), current_job: jobOf(text) },
    ];
    const room = { ...view, list: { ...view.list, workers } };
    const size = { columns: 400, rows: 60, isColored: false };
    return [...topLines(room, size), jsonText(topJson(room))];
  },
  "why a job waits": (text) => {
    const busy = { ...workerNamed(text), status: "busy", current_job: jobOf(text) } as const;
    const room = list([busy], [waiting("a")]);
    const [request] = room.waiting ?? [];
    const id = request?.job_id ?? JOB;
    const worker = named(text, isAnything);
    const job = {
      jobId: id,
      tasks: [],
      state: "queued",
      worker,
      position: 1,
      isOurs: true,
      owner: text,
      runName: text,
      startedAtMs: 0,
      epochs: 1,
      queueStatus: undefined,
      keepers: [worker],
      trouble: text,
    } as const;
    const failures = [{ jobId: id, input: text, reason: text, log: [text], logError: text }];
    const answers = [
      whyAnswer(room, id, job),
      { type: "running", worker },
      { type: "reserved", worker },
      { type: "remembered", worker, standing: "done" },
    ] as const;
    return answers.map((answer) => ({ jobId: id, answer, job, failures, tasksAhead: 0 }))
      .flatMap((explanation) => [...whyLines(explanation), jsonText(whyJson(explanation))]);
  },
  "the queue": (text) => {
    const worker = named(text, isAnything);
    const obstacle = { worker, name: text, kind: "busy", reason: text } as const;
    const queueStatus: QueueStatus = {
      position: 1,
      waiting: 1,
      turnAt: undefined,
      waitReasons: [obstacle],
    };
    const turn = { ...queueStatus, turnAt: named(text, isAnything) };
    const cutOff = { ...queueStatus, trouble: text };
    return [queueStatus, turn, cutOff].flatMap((
      one,
    ) => [waitingText(one), jsonText(waitingJson(one))]);
  },
  "the end of a job that was asked to": (text) =>
    [false, true].map((isJson) =>
      endingReport(
        { jobId: JOB, worker: named(text, isAnything), ending: { type: "cancelled" } },
        isJson,
      )
    ),
  "results that were fetched": (text) =>
    [false, true].map((isJson) =>
      fetchedReport(
        {
          jobId: JOB,
          worker: named(text, isAnything),
          folder: "results",
          files: isJson ? [{ path: text, bytes: 1, sha256: named(SHA256, isSha) }] : [],
        },
        isJson,
        { found: undefined },
      )
    ),
  "a log for programs": async (text) => {
    const io = fakeIo({ isTerminal: false });
    const log = await openLog({ verbose: false, logLevel: "info" }, io, "info");
    log.write("info", text, { said: text });
    log[Symbol.dispose]();
    return io.errLines;
  },
  "a log": (text) => [
    prettyLogLine(
      { timeMs: 0, level: "info", message: text, fields: { said: text, list: text } },
      false,
    ),
  ],
};

/** Lets any text pass as a peer ID, because views must not rely on an ID being well-formed. */
function isAnything(text: string): text is PeerId {
  return text.length > 0;
}

function isSha(
  text: string,
): text is Parameters<typeof jobReport>[0]["files"][number]["sha256"] {
  return text === SHA256;
}
