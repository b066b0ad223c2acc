/** Tests that a worker checks uploaded files against its trainer, whatever their job has stated. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { File } from "h5wasm/node";
import { MountTable } from "../../../lib/files/mounts/mount_table.ts";
import { peerIdSchema } from "../../../lib/protocol/name/name.ts";
import { slpFormat } from "../../../lib/sleap/labels/slp/slp_format.ts";
import { JobPreparation, type PreparedLabels } from "../../../lib/worker/jobs/job_preparation.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { type MadePoint, writeFormat3 } from "../../sleap/labels/slp_formats.ts";
import { projectWith } from "../../sleap/labels/state_project.ts";
import { withFolder } from "../../support/condition.ts";

const JOB = { runner: "sleap-nn", package: "mice.pkg.slp", run_name: "mice" };
const TRAIN = { ...JOB, kind: "train", config_content: SAMPLE_CONFIG };
const TRACK = { ...JOB, kind: "track", models: ["model"] };

/** Prepares a job whose package has a point in `state`, and whose model is only shared weights. */
async function prepare(
  root: string,
  spec: typeof TRAIN | typeof TRACK,
  { state, version }: { readonly state: MadePoint["state"]; readonly version: string },
): Promise<PreparedLabels> {
  const path = await Deno.makeTempDir({ dir: root });
  const inputs = join(path, "inputs");
  await Deno.mkdir(join(inputs, "model"), { recursive: true });
  await Deno.writeTextFile(join(inputs, "model", "model.safetensors"), "weights");
  const videos = [{ filename: ".", dataset: "video0/video" }];
  await writeFormat3(join(inputs, JOB.package), { ...projectWith(state), videos });
  const preparation = new JobPreparation(root, {
    mounts: await MountTable.open([]),
    maps: [],
    programs: { "sleap-nn": { path: "sleap-nn", version } },
    spareableBytes: () => 0,
  });
  const folder = { path, inputs, manifest: () => Promise.resolve(undefined) };
  const client = peerIdSchema.parse("ann-aaaaaaaaaaaaaaaaaaaa");
  return await preparation.prepareLabels(client, spec, folder, new AbortController().signal);
}

Deno.test("sleap-nn 0.3.5 gets a copy of labels in format 2, and 0.4 the original", () =>
  withFolder(async (root) => {
    const { copies, notes } = await prepare(root, TRAIN, { state: "occluded", version: "0.3.5" });
    const copy = new File(copies.get(JOB.package) ?? "", "r");
    equal(Math.floor(slpFormat(copy) ?? 0), 2);
    copy.close();
    match(notes.join(), /^Converted mice\.pkg\.slp from format 3\.0 .* 1 occluded point as not/);
    const newer = await prepare(root, TRAIN, { state: "unlabelled", version: "0.4.0a7" });
    deepEqual([newer.copies.size, newer.notes], [0, []]);
  }));

Deno.test("a worker does not start sleap-nn 0.3.5 with files that need 0.4", () =>
  withFolder(async (root) => {
    await rejects(
      prepare(root, TRAIN, { state: "unlabelled", version: "0.3.5" }),
      /needs sleap-nn 0\.4\.0 .* 1 unlabelled point \("tail" in frame index 7 .* trainer install/,
    );
    await rejects(
      prepare(root, TRACK, { state: "visible", version: "0.3.5" }),
      /needs sleap-nn 0\.4\.0 .* model\.safetensors/,
    );
  }));
