/** Assembles the Python programs that start sleap-nn, to train and to predict. */

import EXACT_FRAMES from "../python/exact_frames.py" with { type: "text" };
import FORK_SAFETY from "../python/fork_safety.py" with { type: "text" };
import FRAME_CACHE from "../python/frame_cache.py" with { type: "text" };
import FRAME_SCORES from "../python/frame_scores.py" with { type: "text" };
import GIVE_UP_GPU from "../python/gpu_unneeded.py" with { type: "text" };
import IGNORE_CWD from "../python/ignore_cwd.py" with { type: "text" };
import LIVE_PROGRESS from "../python/live_progress.py" with { type: "text" };
import MEMORY_REQUEST from "../python/memory_request.py" with { type: "text" };
import ORDERED_VIDEOS from "../python/ordered_videos.py" with { type: "text" };
import POSE_TABLES from "../python/pose_tables.py" with { type: "text" };
import PREDICTION from "../python/prediction_entry.py" with { type: "text" };
import FILTERS from "../python/prediction_filters.py" with { type: "text" };
import SPOOL from "../python/prediction_spool.py" with { type: "text" };
import QUICK_EXIT from "../python/quick_exit.py" with { type: "text" };
import REQUIRED_GPUS from "../python/required_gpus.py" with { type: "text" };
import RESUMABLE_FIT from "../python/resumable_fit.py" with { type: "text" };
import ENTRY from "../python/sleap_nn_entry.py" with { type: "text" };
import RANK from "../python/sleap_rtc_rank.py" with { type: "text" };
import SPOOL_TRACKER from "../python/spool_tracker.py" with { type: "text" };
import SPOOL_WRITER from "../python/spool_writer.py" with { type: "text" };
import TRACKER_INPUT from "../python/tracker_input.py" with { type: "text" };
import TRACKING from "../python/tracking_entry.py" with { type: "text" };
import TRACKING_FORKS from "../python/tracking_forks.py" with { type: "text" };

/** The variable that names the file whose appearance asks a trainer to stop. */
export const STOP_REQUEST_VARIABLE = "SLEAP_RTC_STOP_REQUEST";

/** The program for `python -c` that trains. The arguments of sleap-nn follow it. */
export const SLEAP_NN_ENTRY = IGNORE_CWD + QUICK_EXIT + RESUMABLE_FIT + LIVE_PROGRESS +
  FRAME_CACHE + ORDERED_VIDEOS + REQUIRED_GPUS + ENTRY;

/** The start of each program that runs a prediction of sleap-nn. */
export const PREDICTION_PRELUDE = IGNORE_CWD + REQUIRED_GPUS + EXACT_FRAMES + QUICK_EXIT;

/** The program for `python -c` that predicts. The arguments of sleap-nn follow it. */
export const PREDICTION_ENTRY = PREDICTION_PRELUDE + FRAME_SCORES + TRACKER_INPUT + MEMORY_REQUEST +
  PREDICTION +
  "run_and_exit(lambda: main(predict_here))\n";

/** The start of each program that tracks frames as they arrive. */
export const TRACKING_PRELUDE = PREDICTION_PRELUDE + FRAME_SCORES + TRACKER_INPUT + GIVE_UP_GPU +
  MEMORY_REQUEST +
  POSE_TABLES + SPOOL + SPOOL_WRITER + SPOOL_TRACKER + TRACKING_FORKS;

/** A program that is a file of the job, because it would not fit in a command line on Windows. */
export interface ProgramFile {
  readonly name: string;
  readonly text: string;
}

/** The program for a job's last prediction with tracking. The arguments of sleap-nn follow it. */
export const TRACKING_PROGRAM: ProgramFile = {
  name: "predict_and_track.py",
  text: TRACKING_PRELUDE + FORK_SAFETY + PREDICTION + TRACKING,
};

/** The program that filters existing predictions, and tracks them. The arguments of sleap-nn follow it. */
export const FILTERING_PROGRAM: ProgramFile = {
  name: "filter_and_track.py",
  text: `${IGNORE_CWD}${FILTERS}filter_before_tracking()\n${PREDICTION_ENTRY}`,
};

/** Unlike `runpy`, this keeps the file name `<string>`, for which `warm_server.py` has prepared. */
const RUN_FILE = `${IGNORE_CWD}
import pathlib
del sys.argv[0]
exec(pathlib.Path(sys.argv[0]).read_text(encoding="utf-8"))
`;

/** Returns Python's arguments for a program in the folder `texts`. */
export function programArgs({ name }: ProgramFile, texts: string): string[] {
  return ["-c", RUN_FILE, `${texts}/${name}`];
}

/** The program for a training on several GPUs. Lightning imports it, so it must be a file of this name. */
export const RANK_ENTRY = {
  name: "sleap_rtc_rank.py",
  text: RESUMABLE_FIT + LIVE_PROGRESS + FRAME_CACHE + ORDERED_VIDEOS + REQUIRED_GPUS + RANK,
};
