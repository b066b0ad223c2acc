/** The network's referee accepts what the manual allows, and notices each planted fault. */

import assert from "node:assert/strict";
import type { CommandRecord, DayRecord, NetworkRecord, RunRecord } from "./day_record.ts";
import { NetworkReferee } from "./network_referee.ts";
import type { NetworkChange, PlannedJob, Route } from "./schedule.ts";

const LAPTOP = "ann-laptop";
const PLAN: PlannedJob = {
  name: "j1",
  kind: "track",
  person: "ann",
  inputs: ["j1.mp4"],
  held: "j1.mp4",
  flaw: undefined,
  isDetached: false,
  isOnShare: false,
  after: undefined,
};
const COMMAND: CommandRecord = {
  role: "submit",
  text: "track",
  plan: "j1",
  jobId: "job-1",
  code: 7,
  message: "",
  isDetached: false,
  wasInterrupted: false,
  isAfterRepair: false,
  isPlaced: true,
  endedAt: 0,
};

/** A day whose job starts on w1 at second 0. */
interface Story {
  /** By second. */
  readonly changes: Readonly<Record<number, NetworkChange>>;
  readonly workers?: readonly string[];
  readonly runs?: readonly RunRecord[];
  readonly events?: Readonly<Record<number, string>>;
  /** The second at which each worker registers again. */
  readonly registeredAt?: number;
  readonly exitAt?: number;
}

function referee(story: Story): NetworkReferee {
  const { workers = ["w1", "w2"], registeredAt = 12, exitAt = 500 } = story;
  const timed = <T>(items: Readonly<Record<number, T>> = {}) =>
    Object.entries(items).map(([second, item]) => [Number(second), item] as const);
  const record: NetworkRecord = {
    changes: timed(story.changes).map(([atSeconds, change]) => ({ atSeconds, change })),
    machineSteps: [],
    runs: story.runs ?? [run("w1", 0)],
    registrations: workers.map((worker) => ({ worker, atSeconds: registeredAt })),
    commands: [{
      host: LAPTOP,
      startSeconds: -5,
      endSeconds: exitAt,
      events: timed(story.events).map(([atSeconds, event]) => ({ atSeconds, event })),
    }],
  };
  const plain = { seed: 0, newcomers: [], notifiers: [], steps: [], lateSteps: [] };
  const day: DayRecord = {
    schedule: { ...plain, workers, jobs: [PLAN], hasNetwork: true },
    diary: [],
    versions: {},
    commands: [COMMAND],
    jobs: [],
    ruined: [],
    damaged: [],
    stranded: [],
    watched: {},
    faults: [],
  };
  return new NetworkReferee(day, record);
}

/** A run with an end was ended from outside. */
function run(worker: string, startSeconds: number, endSeconds?: number): RunRecord {
  const end = { endSeconds: endSeconds ?? 400, isComplete: endSeconds === undefined };
  return { input: "j1.mp4", part: "whole", worker, startSeconds, ...end };
}

function block(...routes: Route[]): NetworkChange {
  return { action: "block only", routes };
}

function gap(host: string, seconds: number): Story["changes"] {
  return { 10: { action: "unplug", host }, [10 + seconds]: { action: "plug in", host } };
}

const TWO_SITES = { 10: block(["w1", "w2"], ["server", "w2"]), 200: block() };
const NEW_ADDRESS = { 10: { action: "change address", host: "w1" } } as const;
const REBOOT = {
  5: { action: "cut the server's power" },
  10: { action: "boot the server" },
} as const;
const TRAIN = { 10: { action: "limit rate", host: LAPTOP, kbitPerSecond: 32 } } as const;
const MOVED = [run("w1", 0), run("w2", 46)];

Deno.test("lab day: the network's referee accepts sound days", () => {
  const stories: Story[] = [
    { changes: TWO_SITES, runs: [run("w1", 0, 203), run("w2", 46)] },
    { changes: gap("w1", 60), runs: MOVED, events: { 20: "worker_lost", 45: "moving" } },
    { changes: NEW_ADDRESS, events: { 14: "worker_lost" } },
    { changes: REBOOT, registeredAt: 34 },
    { changes: { ...REBOOT, 20: { action: "unplug", host: "server" } }, registeredAt: 300 },
  ];
  for (const story of stories) assert.deepEqual(referee(story).findings(), []);
});

Deno.test("lab day: the network's referee notices each planted fault", () => {
  const planted: [Story, RegExp][] = [
    [{ changes: TWO_SITES, runs: [...MOVED, run("w1", 50), run("w2", 54)] }, /started 3 times/],
    [{ changes: TWO_SITES, runs: [run("w1", 0, 50), run("w2", 46)] }, /ended on w1 at 50/],
    [{ changes: NEW_ADDRESS, runs: MOVED }, /no worker had been missing for long/],
    [{ changes: { 10: block(["w1", "w2"]) }, runs: MOVED }, /no worker had been missing/],
    [{ changes: gap("w1", 60), runs: [run("w1", 0), run("w2", 25)] }, /had been missing/],
    [{ changes: gap("w2", 60), runs: MOVED }, /on w2 at 46, which reached nobody/],
    [{ changes: NEW_ADDRESS, registeredAt: 60 }, /w1 did not register within 25 s/],
    [{ changes: REBOOT, workers: ["w1"], registeredAt: 58 }, /w1 did not register/],
    [{ changes: gap("w1", 20), events: { 22: "moving" } }, /restart that was not due/],
    [{ changes: gap(LAPTOP, 90), events: { 101: "moving" } }, /restart that was not due/],
    [{ changes: TRAIN, events: { 30: "worker_lost" } }, /lost a link that worked/],
  ];
  for (const [story, finding] of planted) {
    const findings = referee(story).findings();
    assert.equal(findings.length, 1, `${finding}: ${findings}`);
    assert.match(findings.join(), finding);
  }
});

Deno.test("lab day: a command may give up only if its worker is missing, and it is not", () => {
  const verdicts: [Story, boolean][] = [
    [{ changes: gap("w1", 60), workers: ["w1"], exitAt: 40 }, true],
    [{ changes: { 10: block([LAPTOP, "w1"], ["w1", "server"]) }, exitAt: 40 }, true],
    [{ changes: gap("w1", 60), workers: ["w1"], exitAt: 100 }, false],
    [{ changes: gap(LAPTOP, 60), workers: ["w1"], exitAt: 71 }, false],
    [{ changes: gap("w1", 20), exitAt: 31 }, false],
    [{ changes: { 10: block([LAPTOP, "w1"]) }, exitAt: 40 }, false],
    [{ changes: TRAIN, exitAt: 40 }, false],
  ];
  for (const [story, isExcused] of verdicts) {
    assert.equal(referee(story).excuses(COMMAND), isExcused, JSON.stringify(story));
  }
});
