/** Tests that `stop` does not report a worker as lost which is only missing from the room's list. */

import { match, ok } from "node:assert/strict";
import { onLaptop, said } from "./harness/failover_scene.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";

for (const flags of [[], ["--no-failover"]]) {
  Deno.test(
    `stop waits for a worker that is late after its server's restart ${flags}`.trim(),
    () =>
      onStage("auto", async (stage) => {
        const trainer = [...await slowTrainer(stage), "--untried"];
        await holdTrainings(stage);
        const [worker] = await stage.workers([{ name: "a", trainer }]);
        ok(worker);
        const job = [await stage.package(), ...await slowTraining(stage, 12), ...flags];
        const train = onLaptop(stage, "train", ...job, "--output", stage.results);
        const { job_id } = await said(train, "started");
        await said(train, "epoch");
        train.signal("SIGKILL");
        worker.program.signal("SIGSTOP");
        await stage.lab.restartServer();

        const stop = onLaptop(stage, "stop", String(job_id));
        const hasLooked = () => /Waiting for the job's worker|has lost/.test(stop.text.stderr);
        await eventually("the missing worker", () => hasLooked() || undefined, HANG_MS);
        worker.program.signal("SIGCONT");
        match((await endsWith(stop, 0, HANG_MS)).stdout, /"stopped_early":true/);
      }),
  );
}
