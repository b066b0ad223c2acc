/** Decides which videos and files of a batch's study a dashboard shows. Pure. */

import type { JobId } from "../base/id.ts";
import type { WholeStudy } from "../client/tasks/whole_study.ts";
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
  readonly isShared: boolean;
}

/** Who reads the dashboard. */
export interface StudyReader {
  /** The page of each task of this person's. */
  readonly pages: ReadonlyMap<JobId, JobId>;
  /** Whether the readers have only the rights of an invite, and not those of this computer's user. */
  readonly isShared: boolean;
}

/**
 * Adds the study's other videos to a batch's own. Several people may track into one folder, so a shared
 * dashboard adds only the videos that this person alone has tracked. Its readers learn nothing about
 * the rest, not even whether there is any, and so it never has the index or the combined table.
 */
export function shownStudy(
  own: readonly VideoQuality[],
  study: WholeStudy | undefined,
  { pages, isShared }: StudyReader,
): ShownStudy {
  if (study === undefined) return { rows: own };
  const pageOf = (task: JobId | undefined) => task && pages.get(task);
  const visible = study.others.filter(({ makers }) =>
    !isShared || makers.length > 0 && makers.every(pageOf)
  );
  const replaced = new Set(visible.map(({ replaces }) => replaces));
  const kept = own.filter((row) => !replaced.has(row));
  // The page and the ZIP tell videos apart by their tasks, or else by their names.
  const names = new Set(kept.map(({ video }) => video));
  const tasks = new Set(kept.map(({ taskId }) => taskId));
  const untabled = kept.filter((row) => study.untabled.has(row)).map(({ video }) => video);
  const others = visible.map(({ row, makers: [maker], replaces }) => {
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
      tables: isShared ? [] : study.tables,
      summaries: isShared ? [] : study.summaries,
      isShared,
    },
  };
}
