/** Tests which models of earlier releases are refused for their extracted frames. */

import { rejects } from "node:assert/strict";
import { join } from "node:path";
import { File, ready } from "h5wasm/node";
import { refuseMispackedModels } from "../../lib/planning/mispacked_model.ts";
import { withFolder } from "../support/condition.ts";

interface Training {
  readonly video: string;
  readonly channels?: number;
  readonly sha256?: string;
  readonly extracted_frames?: boolean;
}

async function check(
  folder: string,
  { video, channels = 3, sha256, ...request }: Training,
): Promise<void> {
  const file = { path: join(folder, video), bytes: 1, modified: null, fingerprint: "f" };
  const record = {
    format: 1,
    job_id: "job-aaaaaaaaaaaa",
    worker: { id: "w" },
    results: [],
    request: {
      submitted_at: "2026-12-30T10:00:00Z",
      sleap_rtc_version: "0.4.0",
      options: {},
      inputs: { files: [] },
      models: { files: [] },
      worker_videos: [],
      ...request,
      videos: { files: [{ ...file, sha256: sha256 ?? null }] },
    },
  };
  const config = `model_config: { backbone_config: { unet: { in_channels: ${channels} } } }`;
  await Deno.writeTextFile(join(folder, "provenance.json"), JSON.stringify(record));
  await Deno.writeTextFile(join(folder, "training_config.yaml"), config);
  await refuseMispackedModels([{ folder, names: ["best.ckpt", "training_config.yaml"] }]);
}

Deno.test("mispacked models: only colour PNG pictures that were neither uploaded nor compared", () =>
  withFolder(async (folder) => {
    await rejects(
      check(folder, { video: "0.PNG" }),
      /exchanged red and blue.*"extracted_frames": false/,
    );
    const harmless: Training[] = [
      { video: "0.png", channels: 1 },
      { video: "0.png", sha256: "uploaded" },
      { video: "0.png", extracted_frames: true },
      { video: "0.png", extracted_frames: false },
      { video: "0.jpg" },
    ];
    for (const training of harmless) await check(folder, training);
  }));

Deno.test("mispacked models: only HDF5 recordings of floats or signed integers", () =>
  withFolder(async (folder) => {
    await ready;
    for (const Pixels of [Float32Array, Int16Array, Uint16Array, Uint8Array]) {
      const video = `${Pixels.name}.h5`;
      const file = new File(join(folder, video), "w");
      file.create_dataset({ name: "frames", data: new Pixels(4), shape: [1, 2, 2, 1] });
      file.create_dataset({ name: "times", data: new Float64Array(1) });
      file.close();
      const checking = check(folder, { video, channels: 1 });
      await (video.startsWith("Uint") ? checking : rejects(checking, /to 8 bits/));
    }
    await rejects(check(folder, { video: "archived.h5" }), /may have reduced .*archived\.h5/);
  }));
