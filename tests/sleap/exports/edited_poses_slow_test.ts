/** Tests that the exports, the quality measurements and the player have the poses that a proofreader sees. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { writeCombinedTable } from "../../../lib/client/tables/combined_table.ts";
import { previewPredictions, readPoses } from "../../../lib/sleap/labels/prediction_preview.ts";
import { writeTable } from "../../../lib/sleap/labels/tables/table_writer.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import { sized } from "../../support/test_size.ts";
import EDITED_POSES from "./edited_poses.py" with { type: "text" };
import EXPORT_FOLDERS from "./export_folders.py" with { type: "text" };
import { frameTimesOf } from "../../../lib/client/study/saved_times.ts";
import { saveAsSleapApp } from "./sleap_app.ts";

const SEEDS = sized(6, 200);
const FIRST_SEED = Number(Deno.env.get("TEST_SEED") ?? 1);
const PREDICTIONS = "cage.predictions.slp";

const seenSchema = z.object({
  length: z.int(),
  fps: z.number(),
  poses: z.array(z.object({ frame: z.int(), track: z.string().nullable(), points: z.unknown() })),
});

async function readSeen(study: string): Promise<z.infer<typeof seenSchema>> {
  return seenSchema.parse(JSON.parse(await Deno.readTextFile(join(study, "seen.json"))));
}

/** Writes the tables, and the combined one that the tutorial reads. */
async function writeTables(study: string): Promise<void> {
  const table = join(study, "cage.predictions.csv");
  const analysis = join(study, "cage.predictions.analysis.h5");
  await writeTable(join(study, PREDICTIONS), { format: "csv", path: table }, () => {});
  await writeTable(join(study, PREDICTIONS), { format: "h5", path: analysis }, () => {});
  const { fps, length } = await readSeen(study);
  const part = {
    name: "day1/cage3",
    table,
    readTimes: () => frameTimesOf({ frames: length, rate: fps }, study),
  };
  await writeCombinedTable(
    join(study, "tables-combined.csv"),
    [part],
    { awaited: [], signal: new AbortController().signal },
  );
}

async function checkPlayer(study: string): Promise<void> {
  const path = join(study, PREDICTIONS);
  const { length, poses } = await readSeen(study);
  const { tracks = [], timeline = [] } = await previewPredictions(path) ?? {};
  const nameOf = (track: number | null) => tracks.find(({ id }) => id === track)?.name ?? null;
  // The second window starts within the tables.
  for (const from of [0, 150]) {
    const { frames } = await readPoses(path, { video: 0, from, to: length });
    deepEqual(
      frames.flatMap(({ frame, animals }) =>
        animals.map(({ track, points }) => ({ frame, track: nameOf(track), points }))
      ),
      poses.filter(({ frame }) => frame >= from),
      study,
    );
  }
  const counts = [...Map.groupBy(poses, ({ frame }) => frame)].map((
    [frame, own],
  ) => [frame, own.length]);
  deepEqual(timeline.filter(([, animals]) => animals), counts, study);
}

Deno.test(`${SEEDS} seeded sequences of edits agree in every reader`, {
  ignore: lacks("sleap-io", "movement"),
}, (test) =>
  withFolder(async (folder) => {
    const seeds = Array.from({ length: SEEDS }, (_, index) => FIRST_SEED + index);
    const studies = seeds.map((seed) => join(folder, String(seed)));
    await sleapPython(EDITED_POSES, ...studies);
    for (const seed of seeds.filter((seed) => seed % 4 === 3)) {
      await saveAsSleapApp(join(folder, String(seed), PREDICTIONS));
    }

    await test.step("the player", async () => {
      for (const study of studies) await checkPlayer(study);
    });

    await test.step("pandas, h5py, pynwb, movement and the quality measurements", async () => {
      await sleapPython(EXPORT_FOLDERS, ...studies);
      for (const study of studies) await writeTables(study);
      const paths = ["read_exports.py", "../../../docs"].map((path) =>
        fileURLToPath(new URL(path, import.meta.url))
      );
      const { stdout, stderr } = await new Deno.Command(Deno.env.get("MOVEMENT_PYTHON") ?? "", {
        args: ["-W", "ignore", ...paths, ...studies],
      }).output();
      const text = new TextDecoder();
      equal(text.decode(stdout).trim(), String(SEEDS), text.decode(stderr));
    });
  }));
