/** Trains with the real sleap-nn in two processes. A stand-in driver offers two GPUs, and PyTorch uses the CPU. */

import { deepEqual, match } from "node:assert/strict";
import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import { GPUS_VARIABLE } from "../../../lib/sleap/runner/job_device.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { lacks } from "../../requirements.ts";
import { LONG_HANG_MS } from "./harness/condition.ts";
import { fakeDriver } from "./harness/fake_driver.ts";
import { configFor } from "./harness/models.ts";
import { layerEnvironment, writeSleapNnProgram } from "./harness/paced_sleap_nn.ts";
import { endsWith, onStage } from "./harness/stage.ts";
import { trained } from "./harness/training_outcome.ts";

/** Hides that the GPUs are the CPU, for which a worker would otherwise fail the job. */
const PRETENCE = `import builtins, os, re
os.environ.pop("${GPUS_VARIABLE}", None)
plain = builtins.print
builtins.print = lambda *words, **options: plain(
    *(re.sub("(Training on |device=|device: )cpu", r"\\1cuda", str(word)) for word in words), **options
)
`;

/** Returns the real sleap-nn in an environment that starts with {@linkcode PRETENCE}. */
async function pretendingSleapNn(folder: string): Promise<string> {
  const real = Deno.env.get("SLEAP_NN") ?? "";
  const { python, packages, basePackages } = await layerEnvironment(
    join(folder, "gpus"),
    join(dirname(real), "python"),
  );
  for (const name of globSync("sleap_nn-*.dist-info", { cwd: basePackages })) {
    await Deno.symlink(join(basePackages, name), join(packages, name));
  }
  await Deno.writeTextFile(join(packages, "pretence.py"), PRETENCE);
  await Deno.writeTextFile(join(packages, "pretence.pth"), "import pretence\n");
  return await writeSleapNnProgram(python);
}

Deno.test("e2e: two processes train one model together inside the sandbox", {
  ignore: lacks("sleap-nn", "bwrap", "user namespaces"),
}, () =>
  onStage("auto", async (stage) => {
    const { folder, lab } = stage;
    const trainer = ["--sleap-nn", await pretendingSleapNn(folder), "--untried", "--sandbox", "on"];
    const worker = lab.start(["worker", "--json", "--drain-timeout", "0", ...trainer], {
      ...await fakeDriver(folder),
      OMP_NUM_THREADS: "1",
    });
    const config = join(folder, "config.yaml");
    await Deno.writeTextFile(config, configFor("centroid", { epochs: 2, steps: 2 }));
    await worker.line(({ event }) => event === "ready", "its ready line", LONG_HANG_MS);

    const client = stage.train(fixture("flies.pkg.slp"), ["--config", config, "--gpus", "2"]);
    const output = await endsWith(client, 0, LONG_HANG_MS);

    const { epochs, files } = trained(output);
    match(output.stdout, /All distributed processes registered. Starting with 2 processes/);
    match(output.stdout, /Caching the frames in memory/);
    deepEqual([epochs, files.filter(({ path }) => path.endsWith("/best.ckpt")).length], [2, 1]);
  }));
