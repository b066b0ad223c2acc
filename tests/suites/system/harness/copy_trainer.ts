/** Sets up the stand-in for brief trainings whose weights are a copy of the package, and checks them. */

import { join } from "node:path";
import { digestFile } from "../../../../lib/files/transfer/file_digest.ts";
import type { FileEntry } from "../../../../lib/protocol/job/manifest.ts";
import { writeSamplePackage } from "../../../../lib/sleap/labels/sample/label_writer.ts";
import { slowTraining } from "./slow_trainer.ts";
import { installStandIn } from "./stand_in_sleap_nn.ts";

/** Epochs of a training; each takes a tenth of a second. */
export const EPOCHS = 20;

const NOISE_BYTES = 65_536;

/** Writes the trainer into `folder`. Returns the worker arguments that select it. */
export function copyTrainer(folder: string): Promise<readonly string[]> {
  const results = { "best.ckpt": 'cat "$input"' };
  return installStandIn(folder, { isBare: true, epochs: EPOCHS, results });
}

/** Writes a configuration into `folder`. Returns the `train` arguments that use it. */
export function copyTraining(folder: string): Promise<readonly string[]> {
  return slowTraining({ folder }, EPOCHS, "copy");
}

/** Writes a small package and pads it to `bytes` with random data, which makes it unique. */
export async function noisyPackage(path: string, bytes: number): Promise<void> {
  await writeSamplePackage(path, { frames: 4, seed: 1, width: 32, height: 32 });
  // HDF5 ignores the bytes after its last block, but they are uploaded all the same.
  await appendNoise(path, bytes - (await Deno.stat(path)).size);
}

/** Appends random bytes to a file, and creates it if necessary. */
export async function appendNoise(path: string, bytes: number): Promise<void> {
  using file = await Deno.open(path, { append: true, create: true });
  for (let rest = bytes; rest > 0; rest -= NOISE_BYTES) {
    const noise = crypto.getRandomValues(new Uint8Array(NOISE_BYTES));
    await file.write(noise.subarray(0, Math.min(rest, NOISE_BYTES)));
  }
}

/**
 * Explains how `folder` differs from the expected results for `packagePath`. Returns `undefined` if
 * it does not.
 */
export async function whyWrong(folder: string, packagePath: string): Promise<string | undefined> {
  const names = (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).filter((
    name,
  ) => name !== "provenance.json").sort();
  if (names.join() !== "best.ckpt,training_log.csv") {
    return `The results are ${names.join()}`;
  }
  const [weights, log] = names.map((name) => join(folder, name));
  if (await digest(weights) !== await digest(packagePath)) return "best.ckpt has wrong bytes";
  const rows = Array.from(
    { length: EPOCHS },
    (_, epoch) => `${epoch},0.${900 - epoch},0.${950 - epoch},0.0001\n`,
  );
  const wanted = `epoch,train_loss,val_loss,learning_rate\n${rows.join("")}`;
  const isEqual = log !== undefined && await Deno.readTextFile(log) === wanted;
  return isEqual ? undefined : "training_log.csv has wrong bytes";
}

async function digest(path = ""): Promise<FileEntry["sha256"]> {
  return (await digestFile(path)).sha256;
}
