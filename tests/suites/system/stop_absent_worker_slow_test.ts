/** Tests that `stop` does not report a worker as lost which is only missing from the room's list. */

import { match, ok } from "node:assert/strict";
import { pairTrainer } from "../../web/pair_trainer.ts";
import { onLaptop, said } from "./harness/failover_scene.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

/** Starts a training, and returns the output of a `stop` that has first found its worker missing. */
async function stopLate(
  stage: Stage,
  args: Record<"trainer" | "train" | "stop", readonly string[]>,
): Promise<string> {
  const [worker] = await stage.workers([{ name: "a", trainer: args.trainer }]);
  ok(worker);
  const job = [await stage.package(), ...args.train, "--output", stage.results];
  const train = onLaptop(stage, "train", ...job);
  const { job_id } = await said(train, "started");
  await said(train, "epoch");
  train.signal("SIGKILL");
  worker.program.signal("SIGSTOP");
  await stage.lab.restartServer();

  const stop = onLaptop(stage, "stop", String(job_id), ...args.stop);
  const hasLooked = () => /Waiting for a, which|error/i.test(stop.text.stderr + stop.text.stdout);
  await eventually("the missing worker", () => hasLooked() || undefined, HANG_MS);
  worker.program.signal("SIGCONT");
  return (await endsWith(stop, 0, HANG_MS)).stdout;
}

for (const flags of [[], ["--no-failover"]]) {
  Deno.test(
    `stop waits for a worker that is late after its server's restart ${flags}`.trim(),
    () =>
      onStage("auto", async (stage) => {
        const trainer = [...await slowTrainer(stage), "--untried"];
        await holdTrainings(stage);
        const train = [...await slowTraining(stage, 12), ...flags];
        match(await stopLate(stage, { trainer, train, stop: [] }), /"stopped_early":true/);
      }),
  );
}

Deno.test("stop --model waits for a worker that is late after its server's restart", () =>
  onStage("auto", async (stage) => {
    const { trainer, configs, hold } = await pairTrainer(stage);
    await hold("centroid");
    const train = [...configs.centroid, ...configs.centered_instance];
    const output = await stopLate(stage, { trainer, train, stop: ["--model", "centroid"] });
    match(output, /"stopped_model":"centroid"/);
  }));
