/** Trains across a network that drops frames in both directions. */

import { equal } from "node:assert/strict";
import { join } from "node:path";
import { needsRoot } from "../../../requirements.ts";
import { report, sized } from "../../../support/test_size.ts";
import { copyTrainer, copyTraining, noisyPackage, whyWrong } from "../harness/copy_trainer.ts";
import { Netlab } from "../harness/network/netlab.ts";
import { endsWith, onStageAt } from "../harness/stage.ts";

const LOSS_PERCENT = sized(5, 20);
const PACKAGE_BYTES = sized(1e6, 20e6);
/** At 20% loss a link takes several attempts of several seconds each. */
const MESH_MS = 300_000;
/** At 20% loss a transfer carries about 20 kB/s, and the results are as large as the package. */
const TRAIN_MS = sized(300_000, 7_200_000);

Deno.test(
  needsRoot(`jobs: results arrive intact across ${LOSS_PERCENT}% loss`, "ip", "python", "tun"),
  async () => {
    await using net = await Netlab.open(2);
    await onStageAt(net, async (stage) => {
      const { folder, lab } = stage;
      await net.everywhere({ loss: LOSS_PERCENT / 100 });
      const trainer = await copyTrainer(folder);
      const workers = await lab.addWorkers([
        { name: "w1", gpuMemoryMb: 24_000, trainer },
        { name: "w2", gpuMemoryMb: 16_000, trainer },
      ]);
      await lab.meshed(workers, MESH_MS);
      const file = join(folder, "animal.pkg.slp");
      await noisyPackage(file, PACKAGE_BYTES);
      const startedAt = performance.now();
      await endsWith(
        stage.train(file, [...await copyTraining(folder), "--reattach", "600"]),
        0,
        TRAIN_MS,
      );
      report({ train_ms: Math.round(performance.now() - startedAt) });
      equal(await whyWrong(stage.results, file), undefined);
    });
  },
);
