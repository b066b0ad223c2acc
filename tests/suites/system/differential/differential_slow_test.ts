/** A few generated projects give the same results through sleap-rtc as with sleap-nn alone. */

import { deepEqual } from "node:assert/strict";
import { lacks } from "../../../requirements.ts";
import { sized } from "../../../support/test_size.ts";
import { BIN } from "../harness/tested_program.ts";
import { compareProjects } from "./comparison.ts";

/**
 * `deno task differential` runs a hundred seeds, and prints what each covers. In 61016, a seek lands on
 * an earlier picture. In 61088, a split reverses the videos of a package. In 880005, the split of a
 * model that is then resumed leaves a frame out. 2 is a training, 167 is one on a `.seq`
 * video, and 1575 is one on an uploaded HDF5 recording with `channels_first`. 154, 308 and 462 vary
 * the size and colour of the pictures, one for each pipeline. 10 continues an identity model, and 40
 * has damaged frames. Seeds that end in 0, 3, 5 or 8 run behind a wrapper script.
 */
const SEEDS = [
  ...[2, 10, 40, 154, 1575, 61016, 61088, 880005],
  ...sized([], [1, 3, 4, 5, 9, 12, 16, 18, 57, 167, 308, 462]),
];

Deno.test({
  name: "e2e: a job writes the files that sleap-nn alone would, or is refused",
  ignore: Deno.build.os !== "linux" || lacks("sleap-nn", "movement"),
  async fn() {
    const options = {
      sleapNn: Deno.env.get("SLEAP_NN") ?? "",
      movementPython: Deno.env.get("MOVEMENT_PYTHON") ?? "",
      bin: BIN,
    };
    const comparisons = await Array.fromAsync(compareProjects(SEEDS, options));
    deepEqual(comparisons.filter(({ outcome }) => outcome !== "same" && outcome !== "refused"), []);
  },
});
