/** Decides which videos and files of a batch's study a dashboard shows. Pure. */

import type { JobId } from "../base/id.ts";
import type { WholeStudy } from "../client/study/whole_study.ts";
import type { VideoQuality } from "../sleap/quality/video_quality.ts";

/** The videos of a batch's page and ZIP. */
export interface ShownStudy {
  readonly rows: readonly VideoQuality[];
  /** Absent unless the batch lies in a study that has been exported. */
  readonly exported?: ExportedStudy;
}

/** What the ZIP of an exported study needs besides its rows. */
export interface ExportedStudy
  extends Pick<WholeStudy, "home" | "inputs" | "tables" | "summaries"> {
  /** The rows that come from the study's folder, and not from the batch. */
  readonly others: ReadonlySet<VideoQuality>;
  /** The names of the videos that need a table and have none. */
  readonly untabled: readonly string[];
}

/**
 * Adds the study's other videos to a batch's own.
 *
 * @param pages The page of each task of this person's.
 */
export function shownStudy(
  own: readonly VideoQuality[],
  study: WholeStudy | undefined,
  pages: ReadonlyMap<JobId, JobId>,
): ShownStudy {
  if (study === undefined) return { rows: own };
  const pageOf = (task: JobId | undefined) => task && pages.get(task);
  const replaced = new Set(study.others.map(({ replaces }) => replaces));
  const kept = own.filter((row) => !replaced.has(row));
  // The page and the ZIP tell videos apart by their tasks, or else by their names.
  const names = new Set(kept.map(({ video }) => video));
  const tasks = new Set(kept.map(({ taskId }) => taskId));
  const untabled = kept.filter((row) => study.untabled.has(row)).map(({ video }) => video);
  const others = study.others.map(({ row, makers: [maker], replaces }) => {
    const name = replaces?.video ?? row.video;
    let video = name;
    for (let number = 2; names.has(video); number++) video = `${name} (${number})`;
    const taskId = tasks.has(pageOf(maker)) ? undefined : pageOf(maker);
    names.add(video);
    tasks.add(taskId);
    if (study.untabled.has(row)) untabled.push(video);
    return { ...row, video, taskId };
  });
  return {
    rows: [...others, ...kept],
    exported: {
      home: study.home,
      inputs: study.inputs,
      others: new Set(others),
      untabled,
      tables: study.tables,
      summaries: study.summaries,
    },
  };
}
