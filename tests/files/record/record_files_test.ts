/** Tests ledger and timeline files on a real disk. */

import { deepEqual, equal, match } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { DAY_MS } from "../../../lib/base/time.ts";
import { LedgerFiles } from "../../../lib/files/record/ledger_files.ts";
import { TimelineFile } from "../../../lib/files/record/timeline_file.ts";
import {
  emptyLedger,
  genuine,
  MONDAY,
  runRecord,
  unmarkedRecord,
} from "../../mesh/ledger/records.ts";
import { peer } from "../../mesh/peers.ts";
import { eventually, HANG_MS } from "../../suites/system/harness/condition.ts";
import { inRecordFolder, recordedEntry } from "./record_scene.ts";

async function opened(folder: string, wallMs = MONDAY) {
  const ledger = emptyLedger();
  const warnings = new Array<string>();
  const log = { write: (_level: string, message: string) => warnings.push(message) };
  const files = new LedgerFiles(ledger, { folder, clock: { wallMs: () => wallMs }, log });
  await files.load();
  const write = async (hour: number) => {
    for (const { day } of ledger.merge([genuine(runRecord(hour, 1))], wallMs)) files.save(day);
    await files[Symbol.asyncDispose]();
  };
  return { ledger, files, warnings, write };
}

Deno.test("workers that share a folder keep each other's records, until they expire", () =>
  inRecordFolder(async (folder) => {
    const one = await opened(folder);
    const other = await opened(folder);
    await one.write(1);
    await other.write(2);
    equal((await opened(folder)).ledger.size, 2);
    // A clock alone expires nothing. A week of later records confirms it.
    const kept: boolean[] = [];
    for (let day = MONDAY / DAY_MS + 372; kept.length < 7; day++) {
      await Deno.writeTextFile(join(folder, `${day}.json`), "[]");
      await opened(folder, day * DAY_MS);
      kept.push(existsSync(join(folder, `${MONDAY / DAY_MS}.json`)));
    }
    deepEqual(kept, [true, true, true, true, true, true, false]);
  }));

Deno.test("a worker keeps the names that it withdraws, also if it restarts half-way", () =>
  inRecordFolder(async (folder) => {
    const runs = [unmarkedRecord(-2), unmarkedRecord(-1, { run_name: "given" })];
    const [{ worker } = unmarkedRecord(0)] = runs;
    for (const left of [runs, runs.slice(1)]) {
      const { ledger, files } = await opened(folder);
      ledger.merge([...left, unmarkedRecord(-3, { worker: peer("w2") })].map(genuine), MONDAY);
      await files.keepPrivateNames(worker);
    }
    const kept = await Deno.readTextFile(join(folder, `earlier-names-${worker}.json`));
    deepEqual(new Set(JSON.parse(kept)), new Set(runs));
  }));

Deno.test("a damaged day or a failing disk is reported without losing other records", () =>
  inRecordFolder(async (folder) => {
    await (await opened(folder)).write(-1);
    const damaged = join(folder, `${MONDAY / DAY_MS}.json`);
    await Deno.writeTextFile(damaged, "[{");
    const { ledger, warnings } = await opened(folder);
    equal(ledger.size, 1);
    match(warnings.join(), /is damaged/);
    const diskless = await opened(damaged);
    await diskless.write(1);
    match(diskless.warnings.join(), /Cannot save/);
  }));

Deno.test("a timeline survives a torn line, keeps its newest entries, and expires", () =>
  inRecordFolder(async (folder) => {
    const life = async (count: number, message: string, wallMs = Date.now()) => {
      await using file = new TimelineFile(folder, peer("w1"), SILENT_LOG);
      const earlier = await file.open({ seen_at_ms: wallMs, gaps: [] });
      for (let index = 0; index < count; index++) file.append(recordedEntry(message.repeat(500)));
      return [...new Set(earlier.map(({ message }) => message[0]))].join("");
    };
    await Deno.writeTextFile(join(folder, "w1.jsonl"), '{"worker":');
    await life(1, "a");
    equal(await life(1_000, "b"), "a");
    for (const message of "cdef") await life(1_000, message);
    equal(await life(0, ""), "def");
    equal(await life(0, "", Date.now() + 31 * DAY_MS), "");
  }));

Deno.test("records that follow each other closely are all saved while the worker runs", () =>
  inRecordFolder(async (folder) => {
    const ledger = emptyLedger();
    const clock = { wallMs: () => MONDAY };
    await using files = new LedgerFiles(ledger, { folder, clock, log: SILENT_LOG });
    for (const hour of [1, 2]) {
      for (const { day } of ledger.merge([genuine(runRecord(hour, 1))], MONDAY)) files.save(day);
      const isSaved = async () => (await opened(folder)).ledger.size === hour || undefined;
      await eventually("the saved record", isSaved, HANG_MS);
    }
  }));

Deno.test("a batch's records that wait for the next write are saved when the worker stops", () =>
  inRecordFolder(async (folder) => {
    const ledger = emptyLedger();
    const stored = async () => (await opened(folder)).ledger.size;
    {
      await using files = new LedgerFiles(ledger, {
        folder,
        clock: { wallMs: () => MONDAY },
        log: SILENT_LOG,
      });
      for (const hour of [1, 2, 3]) {
        for (const { day } of ledger.merge([genuine(runRecord(hour, 1))], MONDAY)) {
          files.save(day, { mayWait: true });
        }
        await eventually("the first write", async () => await stored() > 0 || undefined, HANG_MS);
      }
    }
    equal(await stored(), 3);
  }));
