/** Prepares a job as a worker does, with inputs that came from paths on the owner's machine. */

import { dirname, join } from "node:path";
import { isJobId, isPeerId } from "../../../lib/base/id.ts";
import { compactOrigins } from "../../../lib/files/core/origin.ts";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { MountTable } from "../../../lib/files/mounts/mount_table.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { jobSpecSchema } from "../../../lib/protocol/job/job_spec.ts";
import { JobPreparation } from "../../../lib/worker/jobs/job_preparation.ts";
import { withPaddedPaths, writeNames } from "../../../lib/worker/jobs/result_paths.ts";
import { withFolder } from "../../support/condition.ts";

const ANN = "ann-aaaaaaaaaaaaaaaaaaaa";
const JOB = "job-abcdefghijkl";

/** A file that the owner uploads. */
export interface OwnersFile {
  readonly path: string;
  /** Its path on the owner's machine. */
  readonly place: string;
  /** Writes its content. Defaults to a few placeholder bytes. */
  readonly write?: (path: string) => Promise<void>;
}

/** A prepared job, ready for its trainer. */
export interface OwnersJob {
  readonly folder: JobFolder;
  /** The path of the trainer's input. */
  readonly data: string;
}

/**
 * Runs `body` with a job that predicts on the first of `inputs`. `mounted` lists files on the
 * worker's mount, which the owner knows as `Z:\lab` or `/m`.
 */
export async function withOwnersJob(
  inputs: readonly OwnersFile[],
  mounted: readonly string[],
  body: (job: OwnersJob) => Promise<void>,
): Promise<void> {
  if (!isPeerId(ANN) || !isJobId(JOB)) throw new Error("Expected ids");
  await withFolder(async (given) => {
    const root = await Deno.realPath(given);
    const mount = join(root, "mount");
    await Deno.mkdir(mount);
    for (const file of mounted) await writeSomething(join(mount, file));
    const spec = jobSpecSchema.parse({
      kind: "track",
      runner: "sleap-nn",
      package: inputs[0]?.path,
      run_name: "fly",
      models: ["models/1"],
    });
    const folder = new JobFolder(join(root, "jobs"), JOB);
    const sent = join(root, "sent");
    const files = [];
    for (const { path, write } of inputs) {
      await writeSomething(join(sent, path));
      await write?.(join(sent, path));
      files.push({ path, ...await digestFile(join(sent, path)) });
    }
    await folder.create(spec, { client_id: ANN }, { files, origins: compactOrigins(inputs) });
    await Deno.remove(folder.inputs);
    await Deno.rename(sent, folder.inputs);
    const preparation = new JobPreparation(root, {
      mounts: await MountTable.open([{ label: "lab", path: mount }]),
      maps: ["Z:\\lab", "/m"].map((from) => ({ from, to: "lab:" })),
      programs: {},
      spareableBytes: () => 0,
    });
    const labels = await preparation.prepareLabels(ANN, spec, folder, new AbortController().signal);
    await writeNames(folder, labels);
    const paths = folder.pathsWith(await withPaddedPaths(labels.copies, folder, spec));
    await body({ folder, data: paths.inputOf(spec.package) });
  });
}

async function writeSomething(path: string): Promise<void> {
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeTextFile(path, "frames");
}
