/** Tests the folders in which a worker stores its jobs across restarts. */

import { deepEqual, equal, ok, rejects, throws } from "node:assert/strict";
import { join } from "node:path";
import { isJobId, isPeerId, type JobId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { JobArchive } from "../../../lib/files/jobs/job_archive.ts";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import type { Manifest } from "../../../lib/protocol/job/manifest.ts";
import { sha256Schema } from "../../../lib/protocol/name/name.ts";
import { recover } from "../../../lib/worker/core/jobs/recovery.ts";
import { findStoredJobs } from "../../../lib/worker/jobs/job_recovery.ts";
import { withFolder } from "../../support/condition.ts";

const INPUTS: Manifest = { files: [] };
const SPEC = { kind: "train", runner: "demo", package: "a.pkg.slp", run_name: "a" } as const;

function jobOf(text: string): JobId {
  if (!isJobId(text)) throw new Error(`Expected a job id, got ${text}`);
  return text;
}

function peerOf(text: string) {
  if (!isPeerId(text)) throw new Error(`Expected a peer id, got ${text}`);
  return text;
}

const ADA = peerOf("laptop-adaadaadaaadaadaadaa");
const BOB = peerOf("laptop-bobbobbobbbobbobbobb");

async function names(folder: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).toSorted();
}

Deno.test("job folder: a job ID in use is refused, and the existing job is untouched", () =>
  withFolder(async (folder) => {
    const job = jobOf("job-aaaaaaaa");
    const first = new JobFolder(folder, job);
    await first.create(SPEC, { client_id: ADA }, INPUTS);
    await Deno.writeTextFile(join(first.output, "model.json"), "mine");
    const other = { ...SPEC, run_name: "b" };
    await rejects(
      new JobFolder(folder, job).create(other, { client_id: BOB }, INPUTS),
      /job ID is already in use/,
    );
    // Once the job has run, even its own client cannot reuse the ID.
    first.events.append({
      type: "job_accepted",
      job_id: job,
      attempt: 1,
      sequence: 1,
      epochs_max: null,
    });
    await rejects(
      new JobFolder(folder, job).create(other, { client_id: ADA }, INPUTS),
      /job ID is already in use/,
    );
    equal(await Deno.readTextFile(join(first.output, "model.json")), "mine");
  }));

Deno.test("job folder: a job that never ran can be resubmitted, and keeps its uploads", () =>
  withFolder(async (folder) => {
    const first = new JobFolder(folder, jobOf("job-aaaaaaaa"));
    await first.create(SPEC, { client_id: ADA }, INPUTS);
    await Deno.writeTextFile(join(first.inputs, "half.slp"), "half");
    await new JobFolder(folder, jobOf("job-aaaaaaaa")).create(SPEC, { client_id: ADA }, INPUTS);
    equal(await Deno.readTextFile(join(first.inputs, "half.slp")), "half");
  }));

Deno.test("job archive: a job's owner survives a restart, even if its verdict is unreadable", () =>
  withFolder(async (folder) => {
    const job = jobOf("job-aaaaaaaa");
    const spoilt = jobOf("job-bbbbbbbb");
    const owner = { client_id: ADA };
    for (const jobId of [job, spoilt]) {
      await new JobFolder(folder, jobId).create(SPEC, owner, INPUTS);
    }
    await Deno.writeTextFile(join(folder, spoilt, "verdict.json"), "spoilt");
    const archive = new JobArchive(folder, join(folder, "parts"));
    deepEqual(await archive.record(job), { state: "found", owner, verdict: undefined });
    deepEqual(await archive.record(jobOf("job-cccccccc")), { state: "absent" });
    const record = await archive.record(spoilt);
    ok(record.state === "unreadable" && /verdict\.json/.test(record.why));
    deepEqual(record.owner, owner);
  }));

Deno.test("job folder: the verdict is stored separately, and survives a broken log", () =>
  withFolder(async (folder) => {
    const job = new JobFolder(folder, jobOf("job-aaaaaaaa"));
    await job.create(SPEC, { client_id: ADA }, INPUTS);
    const stamp = { job_id: jobOf("job-aaaaaaaa"), attempt: 1 };
    job.events.append({ type: "job_accepted", ...stamp, sequence: 1, epochs_max: null });
    equal(await job.events.verdict(), undefined);
    await Deno.remove(join(job.path, "events.jsonl"));
    await Deno.mkdir(join(job.path, "events.jsonl"));
    const verdict = { type: "job_cancelled", ...stamp, sequence: 2, duration_ms: 5 } as const;
    throws(() => job.events.append(verdict));
    deepEqual(await job.events.verdict(), verdict);
  }));

Deno.test("job archive: completed uploads of a job that never ran survive a worker crash", () =>
  withFolder(async (folder) => {
    const jobs = join(folder, "jobs");
    const parts = join(folder, "parts");
    const archive = new JobArchive(jobs, parts);
    const whole = sha256Schema.parse("0".repeat(64));
    const half = sha256Schema.parse("1".repeat(64));
    const inputs: Manifest = {
      files: [
        { path: "a/whole.mp4", bytes: 5, sha256: whole },
        { path: "a/half.mp4", bytes: 5, sha256: half },
      ],
    };
    const job = new JobFolder(jobs, jobOf("job-aaaaaaaa"));
    await job.create(SPEC, { client_id: ADA }, inputs);
    await Deno.mkdir(join(job.inputs, "a"));
    await Deno.writeTextFile(join(job.inputs, "a", "whole.mp4"), "12345");
    await Deno.writeTextFile(join(job.inputs, "a", "half.mp4"), "123");
    const { left, unreadable } = await findStoredJobs(archive, systemClock, SILENT_LOG);
    deepEqual([recover(left), unreadable], [{ survivors: [], dismissed: [job.jobId] }, []]);
    await archive.dismiss(job);
    deepEqual(await names(jobs), []);
    deepEqual(await names(parts), [`${whole}.whole`]);
  }));
