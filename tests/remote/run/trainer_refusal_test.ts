/** Tests which workers a client passes over for a prediction's tracker options. */

import { deepEqual } from "node:assert/strict";
import { join } from "node:path";
import { trainerRefusals } from "../../../lib/remote/run/trainer_refusal.ts";
import { prepareTracking } from "../../../lib/planning/tracking_request.ts";
import type { GivenOptions } from "../../../lib/sleap/runner/option_group.ts";
import { trainerProperties } from "../../../lib/sleap/runner/trainer_info.ts";
import { worker } from "../../cli/watch/top_stage.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { withFolder } from "../../support/condition.ts";

const VERSIONS = ["0.2.0", "0.3.3", "0.3.5"];

/** Returns the versions that are refused. The model has these body parts. */
function refused(options: GivenOptions, part_names: string[]) {
  return withFolder(async (folder) => {
    const head_configs = { single_instance: { confmaps: { part_names } } };
    const config = JSON.stringify({ model_config: { head_configs } });
    await Deno.writeTextFile(join(folder, "training_config.yaml"), config);
    await Deno.writeTextFile(join(folder, "best.ckpt"), "weights");
    await using job = await prepareTracking({
      file: fixture("predictions.slp"),
      runner: "sleap-nn",
      excludeUserLabeled: false,
      models: [folder],
      exports: [],
      maps: [],
      options: { tracking: true, ...options },
    });
    const workers = VERSIONS.map((version, index) => {
      const trainer = trainerProperties([{ path: "sleap-nn", python: "python", version }]);
      return worker(`w${index}`, {
        metadata: { tags: [], properties: trainer },
      });
    });
    const refusals = await trainerRefusals(
      { ...job, outputFolder: folder, reattachMs: 0 },
      workers,
    );
    return workers.flatMap(({ peer_id }, index) => refusals.has(peer_id) ? [VERSIONS[index]] : []);
  });
}

Deno.test("a score is refused only for the versions in which it fails", async () => {
  deepEqual(await refused({ scoring_method: "cosine_sim" }, ["head", "tail"]), ["0.2.0", "0.3.3"]);
  deepEqual(await refused({ scoring_method: "cosine_sim" }, ["head"]), ["0.2.0"]);
  deepEqual(await refused({ scoring_method: "oks" }, ["head"]), ["0.3.3", "0.3.5"]);
  deepEqual(await refused({ features: "centroids" }, ["head"]), ["0.2.0"]);
});
