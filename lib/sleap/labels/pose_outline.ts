/** Reads the outline of a pose file, without reading any pose. */

import { createHash } from "node:crypto";
import { z } from "zod";
import { decodeJson } from "../../protocol/decoding/decode.ts";
import { nameOf } from "../runner/foreign_path.ts";
import type { PoseOutline } from "./core/pose_outline.ts";
import { networkSchema, type RunFacts } from "./core/run_facts.ts";
import { storedProvenance } from "./stored_provenance.ts";
import { LabelTable } from "./slp/label_table.ts";
import { withLabelsFile } from "./slp/labels_file.ts";
import { skeletonsOf } from "./slp/skeleton_list.ts";
import { videoEntries } from "./slp/video_list.ts";

/** The entries of a provenance that differ between two runs. Merged shards have only the last. */
const RUN_MARKS = ["inference_start_timestamp", "tracking_start_timestamp", "shards"];

/** @throws {LabelsRefused} If the file is damaged. */
export async function readOutline(path: string): Promise<PoseOutline> {
  return await withLabelsFile(path, "r", (file) => {
    const backend = videoEntries(file, path)[0]?.backend;
    const [frames] = [backend?.["shape"]].flat();
    const videoFrames = z.int().positive().safeParse(frames).data ?? null;
    const table = LabelTable.open(file, "frames", Infinity);
    const hasLabels = Boolean(LabelTable.open(file, "points", Infinity)?.rows);
    return {
      bodyParts: [...new Set(skeletonsOf(file)?.flat())],
      fps: z.number().positive().safeParse(backend?.["fps"]).data ?? null,
      videoFrames,
      ...originOf(storedProvenance(file)),
      frames: table?.rows ?? 0,
      hasPredictions: Boolean(LabelTable.open(file, "pred_points", Infinity)?.rows),
      hasLabels,
      isSparse: hasLabels && isSparse(table, videoFrames),
    };
  });
}

/** Costs far less than the outline. @throws {LabelsRefused} If the file is damaged. */
export async function readRunFacts(path: string): Promise<RunFacts> {
  const provenance = await withLabelsFile(path, "r", storedProvenance);
  const { origin } = originOf(provenance);
  // Shards that differ in these list them one by one, and the file as a whole has none.
  const [own, ours] = ["inference_config", "network"].map((name) =>
    decodeJson(provenance.get(name) ?? "", networkSchema)
  );
  const network = own?.ok && { ...own.value, ...ours?.ok && ours.value };
  return { ...origin !== null && { origin }, ...network && { network } };
}

/** A video of unknown length reaches at least to its last frame with poses. */
function isSparse(frames: LabelTable | undefined, videoFrames: number | null): boolean {
  if (frames === undefined) return true;
  let length = videoFrames ?? 0;
  for (const [numbers = []] of videoFrames === null ? frames.slices("frame_idx") : []) {
    for (const number of numbers) length = Math.max(length, number + 1);
  }
  return 2 * frames.rows < length;
}

/** Studies record origins, so the computation must never change. */
function originOf(provenance: ReadonlyMap<string, string>): Pick<PoseOutline, "origin" | "source"> {
  const decoded = decodeJson(provenance.get("source_file") ?? "", z.string());
  const source = decoded.ok ? decoded.value : null;
  const marks = RUN_MARKS.map((key) => provenance.get(key) ?? null);
  if (marks.every((mark) => mark === null)) return { origin: null, source };
  // Two runs may start within one tick of a coarse clock. Relinking may change the input's folder.
  const text = JSON.stringify([...marks, nameOf(source ?? "")]);
  return { origin: createHash("sha256").update(text).digest("hex").slice(0, 32), source };
}
