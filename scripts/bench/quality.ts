/** Measures how many planted faults the quality table finds, and how many unspoiled videos it flags. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { readQualityRecord } from "../../lib/sleap/quality/quality_record.ts";
import { assessQuality } from "../../lib/sleap/quality/quality_rules.ts";
import { flagsText } from "../../lib/sleap/quality/quality_table.ts";
import { isPictureFault, type QualityFlagKind } from "../../lib/sleap/quality/video_quality.ts";
import { QUALITY_NAME } from "../../lib/sleap/runner/result_files.ts";
import { pythonOutput } from "../../tests/suites/system/harness/paced_sleap_nn.ts";
import type { Bench } from "./bench.ts";

const STUDIES = join(import.meta.dirname ?? ".", "quality_studies.py");
/** The flag that names each planted fault. */
const NAMED_BY: Readonly<Record<string, QualityFlagKind>> = {
  truncated: "truncated",
  blank: "blank",
  frozen: "frozen",
  dim: "unlike_batch",
  blurred: "unlike_batch",
  lost: "lost_animal",
  extra: "extra_animal",
  fragmented: "fragmented_tracks",
};
/** The rules that a study turns off if its animals may leave the arena. */
const ABSENCE: readonly QualityFlagKind[] = ["no_animals", "lost_animal"];

const videosSchema = z.array(z.object({
  seed: z.int(),
  scene: z.string(),
  fault: z.string().nullable(),
  /** Whether the fault hides no animal and no movement, like a freeze of an empty floor. */
  is_harmless: z.boolean(),
  record: z.string(),
}));

/** A round is one study of five unspoiled and three spoiled videos. Misjudged videos are listed. */
export const bench: Bench = {
  summary: "Faults that the quality table finds; needs SLEAP_PYTHON with sleap-nn",
  rounds: 20,
  options: {
    source: { value: "NAME", summary: "generated (default), flies or robot" },
    assets: { value: "FOLDER", summary: "sleap-nn's tests/assets, for flies and robot" },
    seed: { value: "N", summary: "The first seed (default: 300). Tune only on lower ones" },
    keep: { value: "FOLDER", summary: "Keeps videos and predictions for the next run" },
  },
  async *run({ rounds, options }) {
    const python = z.string({ error: "Set SLEAP_PYTHON" }).parse(Deno.env.get("SLEAP_PYTHON"));
    const source = z.enum(["generated", "flies", "robot"]).parse(
      options.get("source") ?? "generated",
    );
    await using stack = new AsyncDisposableStack();
    const parent = options.get("keep") ?? await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
    if (!options.has("keep")) stack.defer(() => Deno.remove(parent, { recursive: true }));
    const folder = join(parent, source);
    await Deno.mkdir(folder, { recursive: true });
    const seed = options.get("seed") ?? "300";
    const assets = options.get("assets") ?? "";
    await pythonOutput(
      python,
      STUDIES,
      source,
      seed,
      `${rounds}`,
      folder,
      assets,
    );
    const all = videosSchema.parse(
      JSON.parse(await Deno.readTextFile(join(folder, "studies.json"))),
    );
    const total = {
      spoiled: 0,
      found: 0,
      named: 0,
      harmless: 0,
      harmless_found: 0,
      unspoiled: 0,
      flagged: 0,
      flagged_with_all_rules: 0,
      blank_or_frozen: 0,
    };
    for (const videos of Map.groupBy(all, ({ seed }) => seed).values()) {
      const inputs = await Promise.all(videos.map(async ({ record }) => {
        const hasFailed = !existsSync(join(folder, record));
        const files = hasFailed ? [] : [{ path: QUALITY_NAME }];
        const readText = () => Deno.readTextFile(join(folder, record));
        const read = await readQualityRecord({ folder, files, readText });
        return {
          video: record,
          taskId: undefined,
          predictions: undefined,
          record: read,
          hasFailed,
        };
      }));
      const rows = assessQuality(inputs, videos[0]?.scene === "empty" ? ABSENCE : []);
      const withAllRules = assessQuality(inputs);
      for (const [at, { scene, fault, is_harmless: isHarmless, record }] of videos.entries()) {
        const flags = rows[at]?.flags ?? [];
        const isFlagged = Number(flags.length > 0);
        const isNamed = flags.some(({ kind }) => kind === NAMED_BY[fault ?? ""]);
        if (fault !== null) {
          total.spoiled++;
          total.found += isFlagged;
          total.named += Number(isNamed);
          total.harmless += Number(isHarmless);
          total.harmless_found += Number(isHarmless) * isFlagged;
        } else {
          total.unspoiled++;
          total.flagged += isFlagged;
          total.flagged_with_all_rules += Number(withAllRules[at]?.flags.length !== 0);
          total.blank_or_frozen += Number(flags.some(isPictureFault));
        }
        if (fault === null ? isFlagged : !isNamed) {
          yield { video: record, scene, fault: fault ?? "none", flags: flagsText(flags) };
        }
      }
    }
    yield { source, ...total };
  },
};
