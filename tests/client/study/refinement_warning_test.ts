/** Tests that a job says if its points are refined otherwise than those of its study. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { trackingRecord } from "../../../lib/results/provenance.ts";
import { withFolder } from "../../support/condition.ts";
import { Laptop } from "./study_scene.ts";

Deno.test("a later job names its method of refinement only if the study has another", () =>
  withFolder(async (folder) => {
    const laptop = new Laptop(join(folder, "home"));
    const track = (name: string, refinement: string) =>
      laptop.track(join(folder, "study", name), name, { refinement });
    const first = await track("cage1", "integral");
    deepEqual((await trackingRecord(first))?.network, {
      batch_size: 4,
      integral_refinement: "integral",
    });
    equal(await laptop.report(await track("cage2", "integral")), "");
    match(
      await laptop.report(await track("cage3", "auto")),
      /by the method dark, but those of 2 other recordings in the study by integral/,
    );
  }));
