/**
 * Finds all videos of the study that a batch belongs to, whichever command has submitted them.
 *
 * Batches that merely share an output folder are no study. `--resume` joins the videos that it
 * names, and a watch or `rerun --failed` continues the batches with the same inputs and output.
 */

import { dirname, resolve } from "node:path";
import { z } from "zod";
import type { JobId } from "../../base/id.ts";
import { sha256OfText } from "../../files/transfer/file_digest.ts";
import { systemClock } from "../../os/clock.ts";
import { probeSync } from "../../os/disk/probe.ts";
import { mapInGroups } from "../../os/in_groups.ts";
import { isWithin } from "../../os/platform/paths.ts";
import { parentJobId } from "../../protocol/job/task.ts";
import { ExportPlace } from "../local/export_place.ts";
import type { LocalStore } from "../local/local_store.ts";
import type { SavedStudy } from "../local/saved_studies.ts";
import { VideoPlace } from "../local/video_place.ts";
import type { Submission, SubmittedTask } from "../../results/submission_record.ts";

/** One video of a study. */
export interface StudyVideo {
  readonly name: string;
  readonly place: VideoPlace;
  /** Whether its predictions are in place. */
  readonly isFilled: boolean;
  /** If they are not, its latest task from this computer. */
  readonly entry: SubmittedTask | undefined;
}

const commandSchema = z.object({
  files: z.array(z.string()).default([]),
  output: z.string().optional(),
  resume: z.boolean().default(false),
  skip: z.array(z.string()).optional(),
});

function commandOf(description: unknown) {
  const { files, output, resume, skip } = commandSchema.parse(description ?? {});
  const paths = [...files, ...output === undefined ? [] : [output]].map((path) => resolve(path));
  const source = sha256OfText(JSON.stringify([files.length, paths]));
  return { paths, source, resume, isRetry: skip !== undefined };
}

/**
 * Returns how a batch came about. A `part` is deliberately only some of its study's videos: those
 * that a watch has just found, or that `rerun --failed` repeats.
 */
export function batchRole(
  { description, is_watched }: Pick<Submission, "description" | "is_watched">,
): "new" | "resumed" | "part" {
  const { resume, isRetry } = commandOf(description);
  if (is_watched || isRetry) return "part";
  return resume ? "resumed" : "new";
}

/**
 * Records the videos of a resumed batch. It reads nothing.
 *
 * @throws {Error} If the disk fails.
 */
export async function saveStudy(
  { job_id, description }: Pick<Submission, "job_id" | "description">,
  videos: readonly { readonly file: string; readonly place: VideoPlace }[],
  store: LocalStore,
): Promise<void> {
  await store.studies.save({
    job_id,
    saved_at_ms: systemClock.wallMs(),
    source: commandOf(description).source,
    videos: videos.map(({ file, place }) => ({
      name: file,
      stem: place.stem,
      ...place instanceof ExportPlace && { exported: place.predictions },
    })),
  });
}

/** Returns the study's videos in order, with the batch's own. Returns none if it stands alone. */
export async function studyVideos(batch: Submission, store: LocalStore): Promise<StudyVideo[]> {
  if (!batch.is_batch) return [];
  const role = batchRole(batch);
  const saved = await findSaved(batch, store);
  if (role === "new" && saved === undefined) return [];
  const listed = new Map(saved?.videos.map(({ stem, name }) => [stem, name]));
  const names = new Map(listed);
  const sources = new Map(saved?.videos.map(({ stem, exported }) => [stem, exported]));
  // Earlier releases saved no list when they resumed.
  const rounds = role === "part" || saved === undefined ? await sameCommands(batch, store) : [];
  for (
    const { stem, name, is_export, package: path } of [...rounds, batch].flatMap(({ tasks }) =>
      tasks
    )
  ) {
    if (stem !== undefined && !names.has(stem)) names.set(stem, name);
    if (stem !== undefined && is_export) sources.set(stem, path);
  }
  const videos = await mapInGroups([...names], async ([stem, name]) => {
    const source = sources.get(stem);
    const place = source === undefined ? new VideoPlace(stem) : new ExportPlace(source, stem);
    return { name, place, isFilled: await place.isFilled() };
  });
  const open = new Set(videos.flatMap((one) => one.isFilled ? [] : dirname(one.place.stem)));
  const jobs = open.size === 0 ? [] : await batchesIn((folder) => open.has(folder), batch, store);
  const entries = new Map(jobs.flatMap(({ tasks }) => tasks.map((task) => [task.stem, task])));
  return videos.flatMap((video) => {
    const entry = video.isFilled ? undefined : entries.get(video.place.stem);
    const isRemoved = entry !== undefined && parentJobId(entry.id) !== batch.job_id &&
      !listed.has(video.place.stem) && probeSync(entry.package).state === "absent";
    return isRemoved ? [] : { ...video, entry };
  });
}

/** Returns one of the tasks' jobs that was submitted from this computer, if any. */
export function localJobOf(tasks: Iterable<JobId>, store: LocalStore): JobId | undefined {
  return [...new Set([...tasks].map(parentJobId))].findLast((id) => store.hasSubmission(id));
}

/** Of the lists that continue the batch, each command's latest counts, and the longest of those. */
async function findSaved(batch: Submission, store: LocalStore): Promise<SavedStudy | undefined> {
  const { source } = commandOf(batch.description);
  const role = batchRole(batch);
  const stems = new Set(batch.tasks.map(({ stem }) => stem));
  const latest = new Map<string, SavedStudy>();
  for await (const study of store.studies.all(batch.job_id)) {
    // One folder may be both tracked and exported.
    if (!study.videos[0]?.exported !== !batch.tasks[0]?.is_export) continue;
    const isLater = study.job_id === batch.job_id || study.saved_at_ms >= batch.submitted_at_ms;
    const applies = role === "part" && study.source === source ||
      isLater && study.videos.some(({ stem }) => stems.has(stem));
    if (applies && study.saved_at_ms >= (latest.get(study.source)?.saved_at_ms ?? 0)) {
      latest.set(study.source, study);
    }
  }
  return [...latest.values()].sort((one, other) =>
    other.videos.length - one.videos.length || other.saved_at_ms - one.saved_at_ms
  )[0];
}

async function sameCommands(batch: Submission, store: LocalStore): Promise<Submission[]> {
  const { source, paths } = commandOf(batch.description);
  const stems = batch.tasks.flatMap(({ stem }) => stem ?? []);
  const roots = [...new Set([...paths, ...stems].map((path) => dirname(path)))];
  const isNear = (folder: string) => roots.some((root) => isWithin(root, folder));
  return (await batchesIn(isNear, batch, store))
    .filter(({ description }) => commandOf(description).source === source)
    .filter(({ tasks }) => tasks[0]?.is_export === batch.tasks[0]?.is_export);
}

/** Returns the batches with results in such a folder, oldest first. `jobs` reports unreadable ones. */
async function batchesIn(
  isWanted: (folder: string) => boolean,
  { room_id }: Submission,
  store: LocalStore,
): Promise<Submission[]> {
  const all = await store.submissionsWhere(({ folders }) => folders.some(isWanted), () => {});
  return all.filter((job) => job.room_id === room_id).toReversed();
}
