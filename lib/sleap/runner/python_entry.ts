/** Assembles the Python programs that start sleap-nn, to train and to predict. */

import EXACT_FRAMES from "../python/exact_frames.py" with { type: "text" };
import FORK_SAFETY from "../python/fork_safety.py" with { type: "text" };
import FRAME_CACHE from "../python/frame_cache.py" with { type: "text" };
import GIVE_UP_GPU from "../python/gpu_unneeded.py" with { type: "text" };
import IGNORE_CWD from "../python/ignore_cwd.py" with { type: "text" };
import LATE_TRACKING from "../python/late_tracking.py" with { type: "text" };
import LIVE_PROGRESS from "../python/live_progress.py" with { type: "text" };
import PREDICTION from "../python/prediction_entry.py" with { type: "text" };
import QUICK_EXIT from "../python/quick_exit.py" with { type: "text" };
import RESUMABLE_FIT from "../python/resumable_fit.py" with { type: "text" };
import ENTRY from "../python/sleap_nn_entry.py" with { type: "text" };
import RANK from "../python/sleap_rtc_rank.py" with { type: "text" };

/** The variable that names the file whose appearance asks a trainer to stop. */
export const STOP_REQUEST_VARIABLE = "SLEAP_RTC_STOP_REQUEST";

/** The program for `python -c` that trains. The arguments of sleap-nn follow it. */
export const SLEAP_NN_ENTRY = IGNORE_CWD + QUICK_EXIT + RESUMABLE_FIT + LIVE_PROGRESS +
  FRAME_CACHE + ENTRY;

const PREDICTION_PARTS = IGNORE_CWD + QUICK_EXIT + EXACT_FRAMES + PREDICTION;

/** The program for `python -c` that predicts. The arguments of sleap-nn follow it. */
export const PREDICTION_ENTRY = `${PREDICTION_PARTS}run_and_exit(lambda: main(predict_exactly))\n`;

/** The same for a job's last prediction with tracking. It frees the GPU before it tracks. */
export const LATE_TRACKING_ENTRY = PREDICTION_PARTS + FORK_SAFETY + GIVE_UP_GPU + LATE_TRACKING +
  "run_and_exit(lambda: main(predict_then_track))\n";

/** The program for a training on several GPUs. Lightning imports it, so it must be a file of this name. */
export const RANK_ENTRY = {
  name: "sleap_rtc_rank.py",
  text: RESUMABLE_FIT + LIVE_PROGRESS + FRAME_CACHE + RANK,
};
