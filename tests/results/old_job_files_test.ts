/** Tests the conversion of the files in which version 0.7.0 has kept a job. */

import { deepEqual, equal, fail, match, ok, throws } from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { dirname, join } from "node:path";
import { LocalStore } from "../../lib/client/local/local_store.ts";
import { jobIdSchema } from "../../lib/protocol/name/name.ts";
import { JobRecords } from "../../lib/results/job_records.ts";
import { withFolder } from "../support/condition.ts";
import { spyOn } from "../support/file_reads.ts";

const JOB = jobIdSchema.parse("job-abcdefghijkl");
const FIRST = `${JOB}t1`;
const SECOND = `${JOB}t2`;
const CHANGED_AT = new Date("2026-05-01");

const HEADER = {
  version: 1,
  job_id: JOB,
  room_id: "room12345",
  run_name: "flies",
  submitted_at_ms: 5,
  is_batch: false,
};
const ENTRIES = [SECOND, FIRST].map((id) => (
  { id, name: "a.slp", package: "/a.slp", output_folder: "/models" }
));
const RUN = {
  job_id: `${FIRST}run2abcdef`,
  room_id: "room12345",
  worker: "gpu-a-aaaaaaaaaaaaaaaaaaaa",
  run_name: "flies",
  output_folder: "/models",
  started_at_ms: 6,
  standing: "done",
  heard: { sequence: 9, epochs: 2, first_loss: 1, last_loss: 0.5, done: "whole" },
  home: { files: [] },
};
const SIGHTING = { predictions: "/a.predictions.slp", corrected: { file: "/fixed.slp" } };
/** Newest first. They were found after the run began, after the submission, and before it. */
const MOVES = [
  { from: "/models", to: "/newest", found_at_ms: 7 },
  { from: "/models", to: "/newer", found_at_ms: 5 },
  { from: "/models", to: "/of-another-job", found_at_ms: 4 },
];

const FILES = {
  "cache/moves.json": JSON.stringify(MOVES),
  [`submitted/${JOB}.jsonl`]: `${
    [HEADER, ...ENTRIES].map((line) => JSON.stringify(line)).join("\n")
  }\n{"id":"cut`,
  [`${FIRST}.json`]: JSON.stringify({ version: 1, ...RUN }),
  [`unassessed/${SECOND}`]: "",
  [`refused/${SECOND}.json`]: '"The disk is full"',
  [`flags/${JOB}.json`]: JSON.stringify([[FIRST, ["blank"]], [SECOND, null]]),
  [`seen/${JOB}.json`]: JSON.stringify({ [FIRST]: SIGHTING }),
};

function writeOld(folder: string, files: Record<string, string> = FILES): void {
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    Deno.mkdirSync(dirname(path), { recursive: true });
    Deno.writeTextFileSync(path, text);
    Deno.utimeSync(path, CHANGED_AT, CHANGED_AT);
  }
}

function assertConverted(folder: string): void {
  const { header, entries, tasks } = new JobRecords(folder).read(JOB);
  deepEqual([header, [...entries.values()]], [HEADER, ENTRIES]);
  deepEqual(Object.fromEntries(tasks), {
    [JOB]: {
      moves: [
        { from: "/models", to: "/newest", is_reused: false },
        { from: "/models", to: "/newer", is_reused: false },
      ],
    },
    [FIRST]: { run: RUN, flags: ["blank"], sighting: SIGHTING },
    [SECOND]: { is_unassessed: true, refusal: "The disk is full", flags: null },
  });
  deepEqual(globSync("**/job-*", { cwd: folder }), [join("records", `${JOB}.jsonl`)]);
}

Deno.test("old job files become one record of the same age", () =>
  withFolder((folder) => {
    writeOld(folder);
    assertConverted(folder);
    deepEqual(Deno.statSync(join(folder, "records", `${JOB}.jsonl`)).mtime, CHANGED_AT);
  }));

Deno.test("a conversion that ends before any of its file operations is completed by the next", async () => {
  let last = 0;
  for (let isCut = true; isCut; last++) {
    await withFolder((folder) => {
      writeOld(folder);
      let calls = 0;
      {
        using spies = new DisposableStack();
        for (const name of ["mkdirSync", "openSync", "utimeSync", "removeSync"] as const) {
          spies.use(spyOn(Deno, name, () => ok(calls++ < last, "Killed")));
        }
        new JobRecords(folder).stamps();
      }
      isCut = calls > last;
      assertConverted(folder);
    });
  }
  ok(last > Object.keys(FILES).length);
});

Deno.test("a conversion that was killed while it wrote the record is completed too", () =>
  withFolder((folder) => {
    writeOld(folder);
    assertConverted(folder);
    const path = join(folder, "records", `${JOB}.jsonl`);
    const text = Deno.readTextFileSync(path);
    for (let length = 0; length < text.length; length += 37) {
      Deno.writeTextFileSync(path, text.slice(0, length));
      writeOld(folder);
      assertConverted(folder);
    }
  }));

Deno.test("a second conversion of the same files does not undo a later change", () =>
  withFolder((folder) => {
    writeOld(folder);
    const records = new JobRecords(folder);
    const task = jobIdSchema.parse(SECOND);
    records.stamps();
    const path = join(folder, "records", `${JOB}.jsonl`);
    const converted = Deno.readTextFileSync(path);
    records.add([{ id: task, refusal: null }]);
    // A slower command has read the old files at the same time.
    Deno.writeTextFileSync(path, converted, { append: true });
    equal(new JobRecords(folder).notesOn(task).refusal, null);
  }));

Deno.test("a running command of 0.7.0 keeps its job's files, and its changes are converted", () =>
  withFolder((folder) => {
    const running = JSON.stringify({ version: 1, ...RUN, standing: "running", home: undefined });
    writeOld(folder, { ...FILES, [`${FIRST}.json`]: running, [`tasks/${JOB}.lock`]: "" });
    const standing = () => new JobRecords(folder).read(JOB).runs[0]?.standing;
    const bytes = () => Deno.statSync(join(folder, "records", `${JOB}.jsonl`)).size;
    {
      using lock = Deno.openSync(join(folder, "tasks", `${JOB}.lock`));
      lock.lockSync(true);
      equal(standing(), "running");
      const before = bytes();
      deepEqual([standing(), bytes()], ["running", before]);
      for (const name of Object.keys(FILES)) ok(existsSync(join(folder, name)), name);
      writeOld(folder);
    }
    equal(standing(), "done");
    Deno.removeSync(join(folder, "tasks"), { recursive: true });
    assertConverted(folder);
  }));

for (const name of ["flags", "moves"]) {
  Deno.test(`old ${name} that the disk cannot read are converted once it can`, () =>
    withFolder((folder) => {
      writeOld(folder);
      {
        using _failing = spyOn(Deno, "readTextFileSync", ([path]) => {
          if (String(path).includes(name)) throw new Deno.errors.PermissionDenied("Denied");
        });
        throws(() => new JobRecords(folder).read(JOB), /Cannot convert .*Denied/);
      }
      assertConverted(folder);
    }));
}

Deno.test("a job's results are found in the folder to which 0.7.0 has followed them", () =>
  withFolder(async (folder) => {
    const from = join(folder, "study");
    const to = join(folder, "archive");
    Deno.mkdirSync(to);
    const output_folder = join(from, "models");
    const entry = { id: JOB, name: "a.slp", package: join(from, "a.slp"), output_folder };
    writeOld(folder, {
      [`submitted/${JOB}.jsonl`]: `${JSON.stringify(HEADER)}\n${JSON.stringify(entry)}\n`,
      [`${JOB}.json`]: JSON.stringify({ version: 1, ...RUN, job_id: JOB, output_folder }),
      "cache/moves.json": JSON.stringify([{ from, to, found_at_ms: 7 }]),
    });
    const store = new LocalStore(folder);
    equal((await store.tasks.read(JOB)).run?.saved?.folder, join(to, "models"));
    equal((await store.submission(JOB))?.tasks[0]?.package, join(to, "a.slp"));
  }));

Deno.test("a damaged old file stays with its job's others, and hides no other job", () =>
  withFolder(async (folder) => {
    const other = jobIdSchema.parse("job-mnopqrstuvwx");
    writeOld(folder, {
      ...FILES,
      [`${FIRST}.json`]: "{",
      [`${other}.json`]: JSON.stringify({ version: 1, ...RUN, job_id: other }),
      [`flags/${other}.json`]: "[[",
    });
    const records = new JobRecords(folder);
    throws(() => records.read(JOB), /Delete .*t1\.json if it is damaged/);
    const unread: string[] = [];
    const runs = await records.runOutlines((reason) => void unread.push(reason));
    deepEqual(runs.map(({ job_id }) => job_id), [other]);
    match(unread.join(), new RegExp(`^Cannot convert the files of ${JOB}`));
    Deno.removeSync(join(folder, `${FIRST}.json`));
    equal((await new JobRecords(folder).summaries(fail)).get(JOB)?.submission?.tasks, 2);
  }));
