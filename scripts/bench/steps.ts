/** Compares the steps of a training on an H.264 video with and without the frame cache. */

import { z } from "zod";
import { compareCaching } from "../../tests/system/harness/cache_comparison.ts";
import type { Bench } from "./bench.ts";
import { openSleapNnLab, SLEAP_NN_OPTIONS } from "./lab/sleap_nn_options.ts";

/** Fails unless both trainings give the same weights. */
export const bench: Bench = {
  summary: "Steps of a real training on a video, with and without the frame cache",
  rounds: 1,
  options: {
    ...SLEAP_NN_OPTIONS,
    side: { value: "PIXELS", summary: "The video's width and height (default: 1024)" },
  },
  async *run({ rounds, options }) {
    const side = z.coerce.number().int().min(64).multipleOf(16).parse(
      options.get("side") ?? "1024",
    );
    await using lab = await openSleapNnLab(options);
    await lab.addWorkers("gpu");
    for (let round = 1; round <= rounds; round++) {
      const size = { side, epochs: 3, steps: 8 };
      yield { round, ...size, ...await compareCaching(lab, lab.path(`round${round}`), size) };
    }
  },
};
