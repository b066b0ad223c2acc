/** The files of a day's jobs, the commands that submit them, and the results that arrive. */

import { createHash, randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { readdir } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import { Uint8ArrayReader, Uint8ArrayWriter, ZipWriter } from "@zip.js/zip.js";
import { removeTree } from "../../../../lib/os/folder_content.ts";
import { failoverSeconds, MODEL_NAME, type PlannedJob, type Schedule } from "./schedule.ts";
import { BULK_NAME, modelTypesOf, predictionsTemplate, RATES, READY_WEIGHTS } from "./stand_in.ts";

/** Every worker's `--inputs-max`. */
export const INPUT_BYTES_MAX = 2_000_000;
const VIDEO_BYTES = 50_000;
/** The size of inputs and models on a faulty network. It exceeds the largest frame of any link. */
const BULK_BYTES = 300_000;
const LABELS = join(import.meta.dirname ?? ".", "../../../fixtures/flies.pkg.slp");

/** The inputs of all jobs. */
export class Project {
  /** The digests that each input has had, oldest first. */
  readonly versions: Record<string, string[]> = {};
  readonly #day: string;
  readonly #share: string;
  readonly #schedule: Schedule;

  constructor(day: string, share: string, schedule: Schedule) {
    this.#day = day;
    this.#share = share;
    this.#schedule = schedule;
  }

  /** The folder of the ready-made model. */
  get model(): string {
    return join(this.#day, "project", "model");
  }

  /** Writes the inputs, and tells the stand-in which of them are held or broken. */
  async create(): Promise<void> {
    const { jobs, hasNetwork } = this.#schedule;
    if (hasNetwork) {
      const bulk = randomBytes(BULK_BYTES);
      await Deno.writeFile(join(this.#day, BULK_NAME), bulk);
      this.versions[BULK_NAME] = [sha256(bulk)];
    }
    await this.#write("project/model/best.ckpt", READY_WEIGHTS);
    await this.#write(
      "project/model/training_config.yaml",
      "model_config:\n  head_configs:\n    bottomup: {}\n",
    );
    for (const job of jobs) {
      for (const type of modelTypesOf(job)) {
        const model = `model_config:\n  backbone_config: unet\n  head_configs: ${type}\n`;
        await this.#write(`project/${type}.yaml`, `data_config: {}\n${model}trainer_config: {}\n`);
      }
      if (job.kind === "watch") await Deno.mkdir(this.#pathOf(job, ""));
      else for (const input of job.inputs) await this.save(job, input);
      if (job.held !== undefined) await this.#write(`held/${job.held}`, job.heldIn ?? "");
      if (job.flaw?.type === "broken") await this.#write(`broken/${job.flaw.input}`, "");
    }
  }

  /** Saves a new version of an input by replacing the file, as SLEAP does. */
  async save(job: PlannedJob, input: string): Promise<void> {
    const versions = this.versions[input] ??= [];
    const isOversized = job.flaw?.type === "oversized" && job.flaw.input === input;
    const usualBytes = this.#schedule.hasNetwork ? BULK_BYTES : VIDEO_BYTES;
    const size = (isOversized ? 2 * INPUT_BYTES_MAX : usualBytes) + versions.length;
    const start = input.endsWith(".slp") ? await Deno.readFile(LABELS) : new Uint8Array();
    const bytes = Buffer.concat([start, Buffer.from(input.padEnd(size))]);
    const path = this.#pathOf(job, input);
    await Deno.mkdir(dirname(path), { recursive: true });
    await Deno.writeFile(`${path}.part`, isZipped(job) ? await zip(input, bytes) : bytes);
    const digest = sha256(bytes);
    versions.push(digest);
    await this.#write(`inputs/${digest}`, input);
    await Deno.rename(`${path}.part`, path);
  }

  /** Lets the trainer finish a job. */
  async release({ held }: PlannedJob): Promise<void> {
    if (held !== undefined) await removeTree(join(this.#day, "held", held));
  }

  /** Returns the command that submits a job. `awaited` is the ID of the training that it waits for. */
  submission(job: PlannedJob, awaited: string | undefined): string[] {
    const at = (name: string) => join(this.#day, "project", name);
    const inputs = job.inputs.map((input) => this.#pathOf(job, input));
    const configs = modelTypesOf(job).flatMap((type) => ["--config", at(`${type}.yaml`)]);
    const model = ["--model", job.isPublished ? MODEL_NAME : this.model];
    const track = ["track", ...inputs, ...model];
    const commands = {
      train: ["train", ...inputs, ...configs],
      pair: ["train", ...inputs, ...configs],
      sweep: ["train", ...inputs, ...configs, "--sweep", `learning-rate=${RATES.join()}`],
      track,
      shards: [...track, "--shards", "2"],
      batch: track,
      after: ["track", ...inputs, "--after", awaited ?? ""],
      run: ["run", "digest", ...inputs],
      watch: ["track", this.#pathOf(job, ""), ...model, "--watch", "--settle", "1"],
    } satisfies Record<PlannedJob["kind"], string[]>;
    return [
      ...commands[job.kind],
      ...["--run-name", job.name, "--failover-after", String(failoverSeconds(this.#schedule))],
      ...job.isOnShare ? ["--mount", `lab=${this.#share}`] : [],
      ...job.heldIn === "tracking" ? ["--tracking"] : [],
      ...job.heldIn === "export" ? ["--export", "nwb"] : [],
      ...job.isDetached ? ["--detach"] : [],
    ];
  }

  #pathOf(job: PlannedJob, input: string): string {
    const folder = job.isOnShare ? this.#share : join(this.#day, "project");
    return join(folder, job.name, isZipped(job) ? `${job.name}.zip` : input);
  }

  async #write(path: string, text: string): Promise<void> {
    await Deno.mkdir(dirname(join(this.#day, path)), { recursive: true });
    await Deno.writeTextFile(join(this.#day, path), text);
  }
}

function sha256(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

function isZipped({ heldIn }: PlannedJob): boolean {
  return heldIn === "restoring";
}

async function zip(name: string, bytes: Uint8Array): Promise<Uint8Array> {
  const writer = new ZipWriter(new Uint8ArrayWriter(), { useWebWorkers: false });
  await writer.add(name, new Uint8ArrayReader(new Uint8Array(bytes)));
  return await writer.close();
}

/** Returns the regular files below a folder, if it exists. */
export async function filesBelow(folder: string): Promise<string[]> {
  if (!existsSync(folder)) return [];
  try {
    const entries = await readdir(folder, { recursive: true, withFileTypes: true });
    return entries.filter((entry) => entry.isFile()).map((one) => join(one.parentPath, one.name));
  } catch (error) {
    // A running worker may delete a subfolder meanwhile.
    if (!(error instanceof Error && "code" in error && error.code === "ENOENT")) throw error;
    return await filesBelow(folder);
  }
}

/**
 * Returns the text of each file in a result folder. Intact predictions are reduced to their stamp, and
 * a model's large file to its digest.
 */
export async function readResults(folder: string): Promise<Record<string, string>> {
  const template = await predictionsTemplate();
  const texts: Record<string, string> = {};
  for (const path of await filesBelow(folder)) {
    const bytes = Buffer.from(await Deno.readFile(path));
    const isIntact = bytes.subarray(0, template.length).equals(template);
    const text = basename(path) === BULK_NAME ? sha256(bytes) : bytes.toString();
    texts[relative(folder, path)] = !path.endsWith(".slp")
      ? text
      : isIntact
      ? bytes.subarray(template.length).toString().trimEnd()
      : "(damaged)";
  }
  return texts;
}
