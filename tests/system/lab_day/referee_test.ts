/** The referee accepts a sound day, and notices each planted fault. */

import assert from "node:assert/strict";
import type { CommandRecord, DayRecord, JobRecord } from "./day_record.ts";
import { judgeDay } from "./referee.ts";

const STARTED = "trainer started j1.mp4 whole";
const RIGHT = { "predictions.slp": "abc ready-made", "provenance.json": "{}" };

function dayWith(
  job: Partial<JobRecord>,
  command: Partial<CommandRecord> = {},
  diary: readonly string[] = [STARTED],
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
  } as const;
  return {
    schedule: { seed: 0, workers: ["w1"], notifier: "w1", jobs: [plan], steps: [] },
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
    faults: [],
  };
}

function ended(state: string, status: string): Omit<JobRecord, "id" | "plan" | "reasons"> {
  return {
    states: { jobs: state, why: state, api: state },
    tasks: [{ name: "j1.mp4", state, failure: undefined }],
    posts: [status],
    folders: state === "succeeded" ? [RIGHT] : [],
  };
}

const STOPPED_TOO_SOON = {
  ...ended("failed", "failed"),
  tasks: [{
    name: "j1.mp4",
    state: "failed",
    failure: "The trainer was stopped before it wrote a file",
  }],
};

const AWAY = {
  ...ended("queued", ""),
  reasons: ["j1.mp4: waits for a computer that has its inputs"],
};
const [FULL, WIPED] = ["worker w1: fill quota", "laptop ann: wipe"];

Deno.test("lab day: the referee accepts sound days", () => {
  for (
    const day of [
      dayWith({}),
      dayWith(ended("cancelled", "cancelled"), { code: 1 }, ["job j1: cancel"]),
      dayWith(ended("failed", "failed"), { code: 1 }, ["job j1: save again"]),
      dayWith(STOPPED_TOO_SOON, { code: 1 }, ["job j1: stop"]),
      dayWith({}, { code: 7 }, [STARTED, "worker w1: power off", STARTED]),
      dayWith(AWAY, { code: 6, isAfterRepair: true }, [FULL, WIPED]),
    ]
  ) assert.deepEqual(judgeDay(day), []);
});

Deno.test("lab day: the referee notices each planted fault", () => {
  const failed = ended("failed", "failed");
  const twice = { ...RIGHT, "predictions.job-1.slp": RIGHT["predictions.slp"] };
  const planted: readonly [DayRecord, RegExp][] = [
    [dayWith(ended("queued", ""), { isDetached: true }), /still queued beside idle workers/],
    [dayWith(AWAY, { isDetached: true }, [FULL]), /still queued/],
    [dayWith(AWAY, { isDetached: true }, [WIPED]), /still queued/],
    [dayWith({}, { code: undefined }), /has not exited/],
    [dayWith({ folders: [] }), /was not delivered/],
    [dayWith({ folders: [RIGHT, { "predictions.slp": "abd ready-made" }] }), /wrong predictions/],
    [dayWith({ folders: [twice] }), /extra file/],
    [dayWith({}, {}, [STARTED, STARTED]), /started 2 times/],
    [dayWith(failed, { code: 1 }, ["share: unmount"]), /no lasting cause/],
    [dayWith(failed, { code: 1 }, [STARTED, "job j1: save again"]), /no lasting cause/],
    [dayWith(failed, { code: 1 }, ["job j1: stop"]), /no lasting cause/],
    [dayWith(STOPPED_TOO_SOON, { code: 1 }), /no lasting cause/],
    [dayWith(ended("cancelled", "cancelled"), { code: 1 }), /no lasting cause/],
    [dayWith({ states: { jobs: "succeeded", why: "running" } }), /running in why/],
    [dayWith({ states: { jobs: "succeeded", api: "failed" } }), /failed in the API/],
    [dayWith({ posts: ["failed"] }), /the webhook said failed/],
    [dayWith({ posts: ["done", "done"] }), /webhook 2 times/],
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
