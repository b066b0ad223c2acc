/** Reads the quality table of a prediction, and converts it for the page. */

import type { Job } from "../api/job.ts";
import type { Room } from "../api/room.ts";
import type { JobId } from "../base/id.ts";
import { formatRate, formatShare } from "../text/amount.ts";
import { parentJobId } from "../protocol/job/task.ts";
import { cleanText } from "../text/terminal_text.ts";
import { type Proofreading, staleExports } from "../sleap/quality/core/proofreading.ts";
import type { VideoQuality } from "../sleap/quality/video_quality.ts";
import { exportFormatOf } from "../sleap/runner/prediction_export.ts";
import type { JobSource } from "./job_source.ts";
import type { PageProofreading, PageQuality } from "./page/job_model.ts";
import { FRAMES_READ, withSwapShare } from "./page/quality_text.ts";
import { type ShownStudy, shownStudy } from "./shown_study.ts";

/** Jobs whose records are remembered. Higher: more memory; lower: workers are asked again. */
const JOBS_MAX = 16;

/** The quality tables of one dashboard. The caller checks that the jobs are this person's. */
export class QualityTables {
  readonly #room: Room;
  readonly #source: JobSource;
  /** Each `Job` caches its records. Its reads run one at a time, so that each is fetched once. */
  readonly #jobs = new Map<JobId, { readonly job: Job; readonly turn: Promise<unknown> }>();

  constructor(room: Room, source: JobSource) {
    this.#room = room;
    this.#source = source;
  }

  /**
   * Returns the rows of a job or task. A task's come from its batch, with which it is compared.
   *
   * @throws {Failure} If the room is unreachable.
   */
  async rows(id: JobId): Promise<PageQuality[]> {
    if (id === parentJobId(id)) return await this.#forPage(await this.#read(id));
    const all = await this.#read(parentJobId(id));
    const rows = await this.#forPage(all.filter(({ taskId }) => taskId === id));
    const later = all.slice(all.findLastIndex(({ taskId }) => taskId === id) + 1);
    const nextTaskId =
      later.find((row) => row.taskId && (row.figures ?? row.predictions))?.taskId ?? "";
    return rows.map((row) => ({ ...row, nextTaskId }));
  }

  /** Returns a row for each video of a batch's study. */
  async studyRows(batch: JobId): Promise<PageQuality[]> {
    return await this.#forPage((await this.study(batch)).rows);
  }

  /** Returns a batch's videos, with the rest of its study. */
  async study(batch: JobId): Promise<ShownStudy> {
    const own = await this.#read(batch);
    const whole = await this.#room.wholeStudy(batch, own);
    const makers = whole?.others.flatMap(({ makers }) => makers.flatMap((id) => id ?? [])) ?? [];
    const pages = await this.#source.pagesOf(makers);
    return shownStudy(own, whole, pages);
  }

  async #forPage(rows: readonly VideoQuality[]): Promise<PageQuality[]> {
    const warnings = await this.#room.missingPartWarnings(rows);
    return rows.map((row) => ({
      ...pageQualityOf(row),
      warning: cleanText(warnings.get(row.predictions ?? "") ?? ""),
    }));
  }

  #read(jobId: JobId): Promise<VideoQuality[]> {
    const { job = this.#room.jobWithId(jobId), turn } = this.#jobs.get(jobId) ?? {};
    const rows = Promise.resolve(turn).then(() => job.quality());
    this.#jobs.delete(jobId);
    this.#jobs.set(jobId, { job, turn: Promise.allSettled([rows]) });
    for (const old of [...this.#jobs.keys()].slice(0, -JOBS_MAX)) this.#jobs.delete(old);
    return rows;
  }
}

/** Converts a row for the page. A figure that was not measured has no text. */
export function pageQualityOf(row: VideoQuality): PageQuality {
  const { taskId = "", videoIndex, figures, unmeasured = "", flags, severity } = row;
  const { completeFrames = null, droppedDetections = null, possibleSwaps = null } = figures ?? {};
  const swapFrames = figures?.swapFrames ?? null;
  const percent = (share: number | null) => share === null ? "" : `${(100 * share).toFixed(1)}%`;
  return {
    taskId,
    nextTaskId: "",
    video: cleanText(row.video),
    proofreading: row.proofreading ? pageProofreadingOf(row.proofreading) : null,
    videoIndex,
    severity,
    score: figures?.scoreMean ?? null,
    completeFrames,
    droppedDetections,
    possibleSwaps,
    swapFrames,
    figures: figures === undefined ? [] : [
      [FRAMES_READ, `${figures.framesRead} of ${figures.framesExpected}`],
      ["Animals per frame", String(figures.animalsPerFrame)],
      ["Frames with all animals", completeFrames === null ? "" : formatShare(completeFrames)],
      ["Dropped detections", String(droppedDetections ?? "")],
      ["Mean score", figures.scoreMean === null ? "" : formatRate(figures.scoreMean)],
      ["Missing points", percent(figures.missingPoints)],
      ["Tracks", String(figures.tracks || "")],
      ["Track breaks", String(figures.trackBreaks ?? "")],
      ["Jumps", String(figures.jumps ?? "")],
      ["Places to check", withSwapShare(String(possibleSwaps ?? ""), swapFrames)],
    ],
    unmeasured: cleanText(unmeasured),
    flags: flags.map(({ reason, ranges }) => ({ reason: cleanText(reason), ranges })),
    swaps: (row.possibleSwaps ?? []).map(({ tracks, ...place }) => ({
      ...place,
      ...tracks && { tracks: tracks.map(({ index, name }) => ({ index, name: cleanText(name) })) },
    })),
  };
}

function pageProofreadingOf(video: Proofreading): PageProofreading {
  const { state, file, versions } = video;
  const stale = staleExports(video).map(({ file }) => file);
  const current = video.exports.flatMap((one) => one.state === "current" ? one.file : []);
  const formats = new Set(current.map(exportFormatOf));
  const isStale = stale.some((path) => !formats.has(exportFormatOf(path)));
  const facts = {
    "Corrected in": state === "corrected" && file !== null ? [file] : [],
    [state === "conflict" ? "Differing versions" : "Corrections moved away from"]: versions,
    "Current exports": state === "untouched" && stale.length === 0 ? [] : current,
    "Stale exports": stale,
    "Cannot be read": video.unreadable ?? [],
  };
  return {
    state,
    recording: cleanText(video.recording ?? ""),
    exports: isStale ? "stale" : current.length > 0 ? "current" : "",
    facts: Object.entries(facts).filter(([, paths]) => paths.length > 0)
      .map(([name, paths]) => [name, cleanText(paths.join(", "))]),
  };
}
