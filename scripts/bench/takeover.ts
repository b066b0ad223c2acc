/** Compares `export` of a lab's existing predictions with a loop of sleap-io that writes the same tables. */

import { join, resolve } from "node:path";
import { z } from "zod";
import { digestFile } from "../../lib/files/transfer/file_digest.ts";
import { rounded } from "../../tests/support/statistics.ts";
import { pythonOutput } from "../../tests/suites/system/harness/paced_sleap_nn.ts";
import type { Bench } from "./bench.ts";
import { installBundle } from "./lab/bundles.ts";
import { measureProgram } from "./lab/program_cost.ts";
import WRITE_POSES from "./write_poses.py" with { type: "text" };
import WRITE_RECORDINGS from "./write_recordings.py" with { type: "text" };

const FRAMES = 18_000;
/** Prints the seconds of the loop, without the imports. */
const BASELINE = `
import sys, time, sleap_io as sio
since = time.perf_counter()
for number in range(int(sys.argv[2])):
    labels = sio.load_slp(f"{sys.argv[1]}/study/poses/cage{number}.slp", open_videos=False)
    sio.save_csv(labels, f"{sys.argv[1]}/cage{number}.csv")
print(time.perf_counter() - since)`;

/** Each frame has two animals of 13 points. A recording takes 40 MB of disk. Linux only. */
export const bench: Bench = {
  summary: "Time and peak memory of taking over existing predictions; needs SLEAP_PYTHON",
  rounds: 1,
  options: {
    files: { value: "N", summary: "Recordings of 18,000 frames (default: 500)" },
    compared: { value: "N", summary: "How many of them sleap-io converts too (default: 10)" },
    bin: { value: "PATH", summary: "An installed program (default: a new bundle of this tree)" },
  },
  async *run({ options }) {
    const files = z.coerce.number().int().positive().parse(options.get("files") ?? 500);
    const compared = z.coerce.number().int().min(1).max(files).parse(options.get("compared") ?? 10);
    const python = z.string({ error: "Set SLEAP_PYTHON" }).parse(Deno.env.get("SLEAP_PYTHON"));
    await using stack = new AsyncDisposableStack();
    const bin = resolve(options.get("bin") ?? await installBundle(stack));
    const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    const study = join(folder, "study");
    const model = join(folder, "model.predictions.slp");
    await pythonOutput(python, "-c", WRITE_POSES, model, `${FRAMES}`, "2");
    await pythonOutput(python, "-c", WRITE_RECORDINGS, model, study, `${files}`);
    const env = { SLEAP_RTC_HOME: join(folder, "home") };
    const args = ["export", "--use", ".", "--json"];
    const ours = await measureProgram({ bin, args, cwd: study, env });
    const seconds = Number(await pythonOutput(python, "-c", BASELINE, folder, `${compared}`));
    for (let number = 0; number < compared; number++) {
      const table = await digestFile(join(study, "tables", "videos", `cage${number}.csv`));
      const theirs = await digestFile(join(folder, `cage${number}.csv`));
      if (table.sha256 !== theirs.sha256) throw new Error(`The table of cage${number} differs`);
    }
    const baselineMs = 1_000 * seconds / compared;
    yield {
      files,
      ...ours,
      file_ms: rounded(ours.ms / files),
      sleap_io_file_ms: rounded(baselineMs),
      ratio: rounded(baselineMs * files / ours.ms),
    };
  },
};
