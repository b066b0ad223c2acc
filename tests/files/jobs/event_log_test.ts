/** Tests a job's event log with a full disk, torn writes and corruption. */

import { deepEqual, equal, rejects, throws } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { EventLog } from "../../../lib/files/jobs/event_log.ts";
import type { JobEvent } from "../../../lib/protocol/link/job_message.ts";
import { EventLines } from "../../../lib/worker/jobs/event_replays.ts";
import { needsRoot } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { mount, unmount } from "../../support/small_disk.ts";
import { jobOf } from "../../worker/jobs/job_service_lab.ts";

const STAMP = { job_id: jobOf("job-aaaaaaaa"), attempt: 1 };

function word(sequence: number): JobEvent {
  return { type: "job_log", ...STAMP, sequence, stream: "stdout", text: `line ${sequence}` };
}

function verdict(sequence: number) {
  return {
    type: "job_failed",
    ...STAMP,
    sequence,
    duration_ms: 5,
    exit_code: 1,
    reason: "no",
  } as const;
}

function linesOf(folder: string): number[] {
  const text = Deno.readTextFileSync(join(folder, "events.jsonl"));
  return text.trimEnd().split("\n").map((line) => JSON.parse(line).sequence);
}

Deno.test({
  ...needsRoot("event log: a temporarily full disk loses no event and no verdict"),
  fn: () =>
    withFolder(async (folder) => {
      mount(folder, "64k");
      try {
        const log = new EventLog(folder);
        log.append(word(1));
        const filler = join(folder, "of others");
        // Fill the disk. Only the rest of the log's last page remains writable.
        throws(() => Deno.writeFileSync(filler, new Uint8Array(1024 ** 2)));
        const long = { ...word(2), text: "x".repeat(6_000) };
        throws(() => log.append(long), /os error 28/);
        deepEqual(linesOf(folder), [1], "Half a word stands in the log");
        throws(() => log.append(verdict(3)), /os error 28/);
        equal(await log.verdict(), undefined, "Half a verdict stands there");
        deepEqual(log.unwritten.map(({ sequence }) => sequence), [2, 3]);
        await Deno.remove(filler);
        log.flush();
        deepEqual(linesOf(folder), [1, 2, 3]);
        deepEqual([await log.verdict(), log.unwritten], [verdict(3), []]);
      } finally {
        await unmount(folder);
      }
    }),
});

Deno.test("event log: a log that a crash tore or corrupted is repaired", () =>
  withFolder(async (folder) => {
    const path = join(folder, "events.jsonl");
    const line = (event: JobEvent) => `${JSON.stringify(event)}\n`;
    const told = { outputBytes: 0, rows: 0 };
    const torn: [string, string][] = [
      ["half a word", '{"type":"job_log","jo'],
      ["zeros in the place of words", `${"\0".repeat(500)}\n\0\0`],
      ["a hole before later words", `${"\0".repeat(500)}\n${line(word(9))}`],
      ["a hole of megabytes", "\0".repeat(5 * 1024 ** 2)],
    ];
    for (const [what, tail] of torn) {
      Deno.writeTextFileSync(path, line(word(1)) + line(word(2)) + tail);
      deepEqual(
        await new EventLog(folder).recover(),
        { sequence: 2, told, verdict: undefined },
        what,
      );
      deepEqual(linesOf(folder), [1, 2]);
    }
    // The verdict reached the disk, but the two events before it did not.
    Deno.writeTextFileSync(join(folder, "verdict.json"), line(verdict(5)));
    equal((await new EventLog(folder).recover()).sequence, 3);
    deepEqual(linesOf(folder), [1, 2, 3]);
    deepEqual(await new EventLog(folder).verdict(), verdict(3));
    // An earlier version wrote the verdict in place, so a full disk cut it off.
    Deno.writeTextFileSync(path, [word(1), word(2), verdict(3)].map(line).join(""));
    Deno.writeTextFileSync(join(folder, "verdict.json"), "{}\n");
    await rejects(new EventLog(folder).verdict(), /Cannot read the worker file/);
    Deno.writeTextFileSync(join(folder, "verdict.json"), "{");
    deepEqual((await new EventLog(folder).recover()).verdict, verdict(3));
    deepEqual(await new EventLog(folder).verdict(), verdict(3));
    Deno.writeTextFileSync(path, "weights\n");
    await rejects(new EventLog(folder).recover(), /The event log in .* is damaged/);
  }));

Deno.test("event log: its last line restores the verdict and the records that a power cut has lost", () =>
  withFolder(async (folder) => {
    const records = { "small.json": "é", "long.json": "x".repeat(20_000) };
    const open = () => new EventLog(folder, Object.keys(records));
    for (const [name, value] of Object.entries(records)) {
      Deno.writeTextFileSync(join(folder, name), JSON.stringify(value));
    }
    open().append(word(1));
    equal(await open().verdict(), undefined);
    open().append(verdict(2));
    for (const rest of ["", "\0\0", '{"ty', undefined]) {
      for (const name of [...Object.keys(records), "verdict.json"]) {
        if (rest === undefined) Deno.removeSync(join(folder, name));
        else Deno.writeTextFileSync(join(folder, name), rest);
      }
      deepEqual(await open().verdict(), verdict(2));
      for (const [name, value] of Object.entries(records)) {
        equal(open().readRecord(name, z.string()), value);
      }
    }
    // The records include the job's mandate, which not every follower may see.
    const replayed = new EventLines().push(Deno.readFileSync(join(folder, "events.jsonl")));
    deepEqual(replayed, [word(1), verdict(2)]);
  }));
