/** Checks with a real sleap-nn that the frame cache changes no weights. */

import { lacks } from "../../../requirements.ts";
import { report } from "../../../support/test_size.ts";
import { compareCaching } from "../harness/cache_comparison.ts";
import { SleapNnLab } from "../harness/sleap_nn_lab.ts";

// With one thread, PyTorch always adds in the same order.
Deno.env.set("OMP_NUM_THREADS", "1");

Deno.test("sleap-nn: frames are cached by default, and the weights stay the same", {
  ignore: lacks("sleap-nn"),
}, async () => {
  await using lab = await SleapNnLab.open();
  await lab.addWorkers("gpu");
  report(await compareCaching(lab, lab.path("models"), { side: 64, epochs: 2, steps: 6 }));
});
