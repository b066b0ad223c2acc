/** Tests which epochs the page shows before those of a resumed training. */

import { deepEqual, fail, ok } from "node:assert/strict";
import { join } from "node:path";
import { fingerprintFile } from "../../lib/sleap/labels/fingerprint.ts";
import { readTrainingIn } from "../../lib/sleap/labels/result_contents.ts";
import { earlierEpochs } from "../../lib/results/earlier_epochs.ts";
import { withFolder } from "../support/condition.ts";

/** Writes a model with these epochs, counted from 1, and returns its checkpoint. */
async function writeModel(folder: string, epochs: number[], resumed?: string): Promise<string> {
  await Deno.mkdir(folder);
  const write = (name: string, text: string) => Deno.writeTextFile(join(folder, name), text);
  const rows = epochs.map((epoch) => `${epoch - 1},0.5,0.25\n`);
  await write("training_log.csv", `epoch,train_loss,val_loss\n${rows.join("")}`);
  await write("best.ckpt", folder);
  if (resumed !== undefined) {
    await write("training_config.yaml", `trainer_config: { resume_ckpt_path: '${resumed}' }`);
    const fingerprint = await fingerprintFile(resumed);
    const request = {
      submitted_at: "",
      sleap_rtc_version: "",
      inputs: { files: [{ path: resumed, bytes: 0, modified: null, fingerprint, sha256: null }] },
      models: { files: [] },
      videos: { files: [] },
      worker_videos: [],
      options: {},
    };
    const record = { format: 1, job_id: "j", worker: { id: "w" }, results: [], request };
    await write("provenance.json", JSON.stringify(record));
  }
  return join(folder, "best.ckpt");
}

Deno.test("a resumed curve has the epochs before each checkpoint, while that one is unchanged", () =>
  withFolder(async (folder) => {
    const first = await writeModel(join(folder, "first"), [1, 2, 3]);
    const second = await writeModel(join(folder, "second"), [3, 4], first);
    const third = join(folder, "third");
    await writeModel(third, [5, 6], second);
    const training = await readTrainingIn(third, fail);
    ok(training);
    const epochs = async () => (await earlierEpochs(third, training, fail)).map(([epoch]) => epoch);
    deepEqual(await epochs(), [1, 2, 3, 4]);
    await Deno.writeTextFile(first, "another training");
    deepEqual(await epochs(), [3, 4]);
    await Deno.remove(second);
    deepEqual(await epochs(), []);
  }));
