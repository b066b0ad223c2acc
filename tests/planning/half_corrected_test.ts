/** Tests that a training refuses frames in which only some of the animals were corrected. */

import { rejects } from "node:assert/strict";
import { join } from "node:path";
import { requireWholeCorrections } from "../../lib/planning/further_labels.ts";
import { REVIEW_MARK } from "../../lib/sleap/labels/review/review_source.ts";
import { posesOf, writeTables } from "../sleap/labels/label_tables.ts";
import { withFolder } from "../support/condition.ts";

/** In each frame, `p` is a prediction, `c` a label that was made from one, and `u` another label. */
async function check(frames: string, isReview: boolean, learnsPredictions = false): Promise<void> {
  await withFolder(async (folder) => {
    const tables = posesOf(frames.replaceAll("c", "u").split(" "));
    const from_predicted = [...frames.replaceAll(" ", "")].map((kind) => kind === "c" ? 0 : -1);
    const path = join(folder, "fixes.slp");
    await writeTables(path, {
      videos: [{ backend: { filename: "/lab/cage.mp4" } }],
      tables: { ...tables, instances: { ...tables["instances"], from_predicted } },
      metadata: { provenance: isReview ? { made_by: REVIEW_MARK } : {} },
    });
    await requireWholeCorrections([path], learnsPredictions);
  });
}

const CASES: [what: string, frames: string, isReview: boolean, refused?: string][] = [
  ["one of two animals in each frame of a review", "ppc ppc pp ppc", true, "0-1, 3"],
  ["the same without the review's mark", "ppc ppc pp ppc", false, "0-1, 3"],
  ["one such frame in a project", "uu uu ppu uu", false, "2"],
  ["an added animal beside an uncorrected one", "ppcu pppccc", true, "0"],
  ["a stray prediction in a review", "pppcc ppcc ppcc", true, "0"],
  ["a stray prediction in a project", "pppcc uu uu", false],
  ["an animal that was drawn anew", "ppcu ppuu ppcc", true],
  ["an animal that is out of sight", "pc u uu", false],
  ["frames that nobody has touched", "ppp ppp ppcc", true],
];
for (const [what, frames, isReview, refused] of CASES) {
  Deno.test(`a training ${refused ? "refuses" : "accepts"} ${what}`, async () => {
    const checking = check(frames, isReview);
    if (refused === undefined) await checking;
    else await rejects(checking, new RegExp(`: ${refused} of cage\\.mp4, counted from 0\\.`));
  });
}

Deno.test("a training may learn a project's predictions, but never those of a review", async () => {
  await check("ppc ppc", false, true);
  await rejects(check("ppcc", true, true), /user_instances_only/);
});
