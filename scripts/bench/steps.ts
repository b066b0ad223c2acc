/** Compares the steps of a training on an H.264 video with those in an earlier release. */

import { z } from "zod";
import { compareCaching } from "../../tests/suites/system/harness/cache_comparison.ts";
import { SleapNnLab } from "../../tests/suites/system/harness/sleap_nn_lab.ts";
import type { Bench } from "./bench.ts";
import { COMPARED_OPTIONS, comparedPrograms } from "./lab/bundles.ts";

const LENGTH = { epochs: 3, steps: 8 };

/** Both get the same configuration. Fails unless they train the same weights. */
export const bench: Bench = {
  summary: "Steps of a real training on a video, beside a release without the frame cache",
  rounds: 1,
  options: {
    ...COMPARED_OPTIONS,
    "sleap-nn": { value: "PATH", summary: "A real sleap-nn (default: SLEAP_NN)" },
    side: { value: "PIXELS", summary: "The video's width and height (default: 1024)" },
  },
  async *run({ rounds, options }) {
    const side = z.coerce.number().int().min(64).multipleOf(16).parse(
      options.get("side") ?? "1024",
    );
    await using stack = new AsyncDisposableStack();
    const { bin, baseline } = await comparedPrograms(options, stack);
    const open = async (bin: string) => {
      const lab = stack.use(await SleapNnLab.open({ sleapNn: options.get("sleap-nn"), bin }));
      await lab.addWorkers("gpu");
      return lab;
    };
    const lab = await open(bin);
    const earlier = await open(baseline);
    const size = { side, ...LENGTH };
    for (let round = 1; round <= rounds; round++) {
      const measured = await compareCaching(lab, lab.path(`round${round}`), size, earlier);
      yield { round, ...size, ...measured };
    }
  },
};
