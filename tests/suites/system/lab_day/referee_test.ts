/** The referee accepts a sound day, and notices each planted fault. */

import assert from "node:assert/strict";
import type { CommandRecord, DayRecord, JobRecord } from "./day_record.ts";
import { judgeDay } from "./referee.ts";
import type { PlannedJob } from "./schedule.ts";

const STARTED = "trainer started j1.mp4 whole";
const RIGHT = { "predictions.slp": "abc ready-made", "provenance.json": "{}" };

function dayWith(
  job: Partial<JobRecord>,
  command: Partial<CommandRecord> = {},
  diary: readonly string[] = [STARTED],
  more: Partial<PlannedJob> = {},
): DayRecord {
  const plan = {
    name: "j1",
    kind: "track",
    person: "ann",
    inputs: ["j1.mp4"],
    held: undefined,
    flaw: undefined,
    isDetached: false,
    isOnShare: true,
    after: undefined,
    ...more,
  } as const;
  return {
    schedule: {
      seed: 0,
      workers: ["w1"],
      newcomers: [],
      notifiers: ["w1"],
      jobs: [plan],
      steps: [],
      lateSteps: [],
    },
    diary,
    versions: { "j1.mp4": ["abc"] },
    commands: [{
      role: "submit",
      text: "track",
      plan: "j1",
      jobId: "job-1",
      code: 0,
      message: "",
      isDetached: false,
      wasInterrupted: false,
      isAfterRepair: false,
      isPlaced: true,
      endedAt: diary.length,
      ...command,
    }],
    jobs: [{ id: "job-1", plan: "j1", reasons: [], ...ended("succeeded", "done"), ...job }],
    ruined: [],
    damaged: [],
    stranded: [],
    watched: {},
    faults: [],
  };
}

function ended(state: string, status: string): Omit<JobRecord, "id" | "plan" | "reasons"> {
  return {
    states: { jobs: state, why: state, api: state },
    tasks: [{ id: "job-1", name: "j1.mp4", state, failure: undefined }],
    posts: [status],
    folders: state === "succeeded" ? [RIGHT] : [],
  };
}

function failedWith(failure: string): Partial<JobRecord> {
  const tasks = [{ id: "job-1", name: "j1.mp4", state: "failed", failure }];
  return { ...ended("failed", "failed"), tasks };
}

const STOPPED_TOO_SOON = failedWith("The trainer was stopped before it wrote a file");
const WITHDRAWN = failedWith("It needs the model mice-v1, which was withdrawn");
const GIVEN_UP = failedWith("It could not start for 60 days");
const PUBLISHED = { isPublished: true };
const MOVED_AND_STOPPED = [STARTED, "worker w1: pause", STARTED, "job j1: stop"];
const KILLED = "killed the stage of j1.mp4";

function stageDay(
  heldIn: "tracking" | "export" | "quality",
  fault: string,
  job: Partial<JobRecord>,
  command: Partial<CommandRecord> = { code: 1 },
): DayRecord {
  return dayWith(job, command, [`stage ${heldIn} j1.mp4 9`, fault], { held: "j1.mp4", heldIn });
}

function watchDay(watched: DayRecord["watched"], command: Partial<CommandRecord> = {}): DayRecord {
  const stopped = { role: "watch", code: 143, wasInterrupted: true, ...command } as const;
  return { ...dayWith({ folders: [] }, stopped, [STARTED], { kind: "watch" }), watched };
}

const WATCHED = { "j1.predictions.slp": RIGHT["predictions.slp"] };
const PARTIAL = "partial abc ready-made";
const KEPT = { folders: [{ "partial.predictions.slp": PARTIAL }], posts: ["cancelled"] };
const WARNED = { folders: [{ ...RIGHT, "sleap-rtc-warnings.txt": "The csv export is missing" }] };
const AWAY = {
  ...ended("queued", ""),
  reasons: ["j1.mp4: waits for a computer that has its inputs"],
};

Deno.test("lab day: the referee accepts sound days", () => {
  for (
    const day of [
      dayWith({}),
      dayWith(ended("cancelled", "cancelled"), { code: 1 }, ["job j1: cancel"]),
      dayWith(ended("failed", "failed"), { code: 1 }, ["job j1: save again"]),
      dayWith(STOPPED_TOO_SOON, { code: 1 }, ["job j1: stop"]),
      dayWith(KEPT, {}, ["job j1: stop"]),
      dayWith({}, { code: 7 }, [STARTED, "worker w1: power off", STARTED]),
      { ...dayWith(GIVEN_UP, { code: 6, isAfterRepair: true }), stranded: ["job-1"] },
      { ...dayWith(ended("failed", "failed"), { code: 1 }), damaged: ["job-1"] },
      dayWith(WITHDRAWN, { code: 1 }, ["model: withdraw"], PUBLISHED),
      stageDay("tracking", "job j1: stop", STOPPED_TOO_SOON),
      stageDay("tracking", KILLED, ended("failed", "failed")),
      stageDay("export", KILLED, WARNED, { code: 1, message: "The csv export is missing" }),
      watchDay(WATCHED),
      dayWith({ posts: ["failed", "done"] }, {}, MOVED_AND_STOPPED),
      dayWith({ posts: ["cancelled", "done"] }, {}, MOVED_AND_STOPPED),
    ]
  ) assert.deepEqual(judgeDay(day), []);
});

Deno.test("lab day: a cancellation may exit with 1 only after a stop", () => {
  const faults = (first: Partial<CommandRecord>) => {
    const day = dayWith(ended("cancelled", "cancelled"), first, ["job j1: cancel"]);
    const { commands } = dayWith({}, { role: "cancel", code: 1 });
    return judgeDay({ ...day, commands: [...day.commands, ...commands] }).join();
  };
  assert.equal(faults({ role: "stop" }), "");
  assert.match(faults({ role: "cancel" }), /exited with 1/);
  assert.match(faults({ code: 130, wasInterrupted: true }), /exited with 1/);
});

Deno.test("lab day: the referee notices each planted fault", () => {
  const failed = ended("failed", "failed");
  const twice = { ...RIGHT, "predictions.job-1.slp": RIGHT["predictions.slp"] };
  const planted: readonly [DayRecord, RegExp][] = [
    [dayWith(ended("queued", ""), { isDetached: true }), /still queued beside idle workers/],
    [{ ...dayWith(AWAY, { isDetached: true }), stranded: ["job-1"] }, /still queued/],
    [dayWith(GIVEN_UP, { code: 1 }), /no lasting cause/],
    [{ ...dayWith(failed, { code: 1 }), damaged: ["job-2"] }, /no lasting cause/],
    [dayWith(WITHDRAWN, { code: 1 }, [], PUBLISHED), /no lasting cause/],
    [dayWith(failed, { code: 1 }, ["model: withdraw"], PUBLISHED), /no lasting cause/],
    [stageDay("quality", "job j1: stop", STOPPED_TOO_SOON), /no lasting cause/],
    [stageDay("quality", KILLED, failed), /no lasting cause/],
    [stageDay("export", KILLED, {}, {}), /the export of j1.mp4 was not delivered/],
    [stageDay("export", "worker w1: crash", WARNED, {}), /the export of j1.mp4 was not delivered/],
    [watchDay({}), /The watch has not delivered j1.mp4/],
    [watchDay({ ...WATCHED, ".j1.incomplete/files/predictions.slp": "" }), /extra file/],
    [watchDay(WATCHED, { code: 3, wasInterrupted: false }), /exited with 3/],
    [dayWith({}, { role: "review", code: 3 }), /exited with 3, but the job is succeeded/],
    [dayWith({}, { code: undefined }), /has not exited/],
    [dayWith({ folders: [] }), /was not delivered/],
    [dayWith({ folders: [RIGHT, { "predictions.slp": "abd ready-made" }] }), /wrong predictions/],
    [dayWith({ folders: [twice] }), /extra file/],
    [dayWith({ ...KEPT, folders: [RIGHT, ...KEPT.folders] }), /extra file partial/],
    [
      dayWith({ folders: [RIGHT, { "predictions.slp": PARTIAL }] }, {}, ["job j1: stop"]),
      /wrong predictions/,
    ],
    [dayWith({}, {}, [STARTED, STARTED]), /started 2 times/],
    [dayWith(failed, { code: 1 }, ["share: unmount"]), /no lasting cause/],
    [dayWith(failed, { code: 1 }, [STARTED, "job j1: save again"]), /no lasting cause/],
    [dayWith(failed, { code: 1 }, ["job j1: stop"]), /no lasting cause/],
    [dayWith(STOPPED_TOO_SOON, { code: 1 }), /no lasting cause/],
    [dayWith(ended("cancelled", "cancelled"), { code: 1 }), /no lasting cause/],
    [dayWith({ states: { jobs: "succeeded", why: "running" } }), /running in why/],
    [dayWith({ states: { jobs: "succeeded", api: "failed" } }), /failed in the API/],
    [dayWith({ ...KEPT, posts: ["done"] }, {}, ["job j1: stop"]), /the webhook said done/],
    [dayWith({ posts: ["failed"] }), /the webhook said failed/],
    [dayWith({ posts: ["done", "done"] }), /webhook 2 times/],
    [dayWith({ posts: ["failed"] }, {}, MOVED_AND_STOPPED), /the webhook said failed/],
    [dayWith({ posts: ["failed", "done"] }), /the webhook said failed and done/],
    [dayWith({ posts: [] }), /not posted/],
    [dayWith({}, { code: 1 }, ["worker w1: pause"]), /exited with 1, but the job is succeeded/],
    [dayWith({}, { code: 7, isAfterRepair: true }, ["worker w1: pause"]), /exited with 7/],
    [dayWith({}, { code: 7, endedAt: 0 }, ["worker w1: pause"]), /exited with 7/],
    [dayWith(failed, {}, ["job j1: save again"]), /exited with 0, but the job is failed/],
    [dayWith({}, { code: 70, wasInterrupted: true }), /exited with 70/],
  ];
  for (const [day, finding] of planted) {
    const findings = judgeDay(day);
    assert.equal(findings.length, 1, `${finding}: ${findings}`);
    assert.match(findings.join(), finding);
  }
});
