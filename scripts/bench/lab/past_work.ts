/** Gives a laptop a long history, by multiplying the records of one video of a real batch. */

import { ok } from "node:assert/strict";
import { basename, join } from "node:path";
import { z } from "zod";
import { KnownPredictions } from "../../../lib/client/local/known_predictions.ts";
import { VideoPlace } from "../../../lib/client/local/video_place.ts";
import { MINUTE_MS } from "../../../lib/base/time.ts";
import { sha256OfBytes } from "../../../lib/files/transfer/file_digest.ts";
import { stampOf } from "../../../lib/os/disk/file_stamp.ts";
import { provenancePathOf, QUALITY_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { measured } from "../../../tests/sleap/quality/sample_measures.ts";

/** A finished batch whose first video is `videos/first.mp4` in `project`. */
export interface RealBatch {
  readonly project: string;
  readonly jobsFolder: string;
  readonly jobId: string;
}

/** Returns the ID of a copy. The one with a higher number is older. */
export function pastJobId(job: number): string {
  return `job-${String(job).padStart(12, "0")}`;
}

/** Writes the records of that many downloaded batches, each of its own folder of videos. */
export function writePastJobs(
  real: RealBatch,
  jobsFolder: string,
  { jobs, videos }: { jobs: number; videos: number },
): void {
  const linesIn = (folder: string) =>
    Deno.readTextFileSync(join(real.jobsFolder, folder, `${real.jobId}.jsonl`)).split(/(?<=\n)/);
  const record = linesIn("records");
  const header = record.find((line) => line.includes('"header":')) ?? "";
  const entry = record.find((line) => line.includes('"entry":')) ?? "";
  const flags = `${JSON.stringify({ id: `${real.jobId}t1`, flags: [] })}\n`;
  const journal = linesIn("tasks").filter((line) => line.includes(`"${real.jobId}t1"`)).join("")
    .replace(/(?<="count":)\d+/, String(videos));
  const numbers = Array.from({ length: videos }, (_, at) => at + 1);
  for (let job = 1; job <= jobs; job++) {
    const id = pastJobId(job);
    const perVideo = (text: string) =>
      numbers.map((video) => renamed(text, real, job, video)).join("");
    const files = {
      [`records/${id}.jsonl`]: renamed(header, real, job, 1) + perVideo(entry + flags),
      [`tasks/${id}.jsonl`]: perVideo(journal),
      [`tasks/${id}.lock`]: "",
    };
    for (const [path, text] of Object.entries(files)) {
      Deno.writeTextFileSync(join(jobsFolder, path), text);
    }
  }
}

/** Writes one batch with its videos, its results and what their downloads cache. Returns its folder. */
export function writeFinishedStudy(real: RealBatch, jobsFolder: string, videos: number): string {
  writePastJobs(real, jobsFolder, { jobs: 1, videos });
  const source = join(real.project, "videos", "first.mp4");
  const place = new VideoPlace(join(real.project, "videos", "predictions", "first"));
  const stamp = (path: string) => stampOf(Deno.statSync(path), Infinity);
  const known = new KnownPredictions(jobsFolder);
  const facts = known.get(place.predictions, stamp(place.predictions));
  const { mtime, ino } = Deno.statSync(source);
  ok(facts.count && mtime, "The real batch lacks a cached count, or the time of its video");
  const records = recordsWithQuality(place);
  // The fingerprint of a small video begins like its digest.
  const original = sha256OfBytes(Deno.readFileSync(source));
  const folder = renamed(join(real.project, "videos"), real, 1, 1);
  Deno.mkdirSync(join(folder, "predictions"), { recursive: true });
  for (let video = 1; video <= videos; video++) {
    const own = (text: string) => renamed(text, real, 1, video);
    const bytes = Deno.readFileSync(source);
    new DataView(bytes.buffer).setUint32(0, video);
    Deno.writeFileSync(own(source), bytes);
    Deno.copyFileSync(place.predictions, own(place.predictions));
    const digest = sha256OfBytes(bytes);
    const inode = `"inode": ${Deno.statSync(own(source)).ino},`;
    for (const [path, text] of records) {
      Deno.writeTextFileSync(
        own(path),
        own(text).replaceAll(`"inode": ${ino},`, inode)
          .replaceAll(original, digest).replaceAll(original.slice(0, 32), digest.slice(0, 32)),
      );
    }
    Deno.utimeSync(own(source), mtime, mtime);
    known.add(own(place.predictions), stamp(own(place.predictions)), facts);
  }
  known.save();
  return folder;
}

/** The stand-in tracker measures no quality, but a real study has that record for every video. */
function recordsWithQuality(place: VideoPlace): Map<string, string> {
  const path = provenancePathOf(place.predictions);
  const qualityPath = place.pathOf(QUALITY_NAME);
  const quality = JSON.stringify({ format: 1, ...measured("first.mp4").record });
  const sha256 = sha256OfBytes(new TextEncoder().encode(quality));
  const provenance = z.looseObject({ results: z.array(z.unknown()) })
    .parse(JSON.parse(Deno.readTextFileSync(path)));
  provenance.results.push({ path: basename(qualityPath), bytes: quality.length, sha256 });
  return new Map([[path, JSON.stringify(provenance, null, 2)], [qualityPath, quality]]);
}

function renamed(text: string, { project, jobId }: RealBatch, job: number, video: number): string {
  return text.replaceAll(`${jobId}t1`, `${jobId}t${video}`)
    .replaceAll(jobId, pastJobId(job))
    .replaceAll(join(project, "videos"), join(project, `day${job}`))
    .replace(/\bfirst(?=[."])/g, `trial${video}`)
    .replace(/at_ms":(\d+)/g, (_, ms) => `at_ms":${Number(ms) - job * MINUTE_MS}`);
}
