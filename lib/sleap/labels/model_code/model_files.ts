/** Checks that the files which SLEAP loads from a model's folder cannot make it run code. */

import { errorMessage } from "../../../base/error_message.ts";
import { addMs, type Instant, MINUTE_MS } from "../../../base/time.ts";
import { systemClock } from "../../../os/clock.ts";
import { readFully } from "../../../os/file_bytes.ts";
import { ForeignLabels } from "../foreign_labels.ts";
import type { InputFile } from "../input_bundle.ts";
import { LabelsRefused } from "../slp/refusal.ts";
import { isLabels, isZip } from "../slp/signature.ts";
import {
  type Judge,
  judgeArchivedPickle,
  judgeArray,
  judgeBareCheckpoint,
  judgeJobPickle,
  kerasFault,
} from "./core/file_formats.ts";
import type { ByteSource } from "./zip_members.ts";

/** The first read, which settles text, plain arrays and most other files that are not pickles. */
const GLANCE_BYTES = 64 * 1024;
/** One entry of a ZIP archive's index, and its end record. A shorter file has no member to load. */
const ZIP_BYTES_MIN = 46 + 22;
/** The time for one check of all files. Higher: an archive that inflates enormously holds up others. */
const CHECK_MS = 2 * MINUTE_MS;

/** How a program loads a kind of file, which may be a ZIP archive. */
interface Format {
  /** The memory for one pickle. */
  readonly bytesMax: number;
  readonly judgeFile: Judge;
  /** Returns nothing for a member that holds only data. */
  judgeOfMember(name: string): Judge | undefined;
}

/** Tensors are stored apart from the pickle, which has under 1 MB. */
function checkpointFormat(judgePickle: Judge): Format {
  return {
    bytesMax: 32 * 1024 ** 2,
    judgeFile: judgeBareCheckpoint,
    judgeOfMember(name) {
      if (!/\.pkl$/i.test(name)) return undefined;
      if (!/constants\.pkl$/i.test(name)) return judgePickle;
      return () => ({ type: "refused", reason: "is a TorchScript program" });
    },
  };
}

const CHECKPOINT = checkpointFormat(judgeArchivedPickle);
const JOB_CHECKPOINT = checkpointFormat(judgeJobPickle);

/** The pickle of a model's metrics holds arrays with a row for each labelled animal. */
const ARRAYS: Format = {
  bytesMax: 256 * 1024 ** 2,
  judgeFile: judgeArray,
  judgeOfMember: () => judgeArray,
};

let archiveReader: Promise<typeof import("./zip_members.ts")> | undefined;

/** Most commands never need this module. A worker loads it at its start, so that no job waits for its disk. */
export function loadArchiveReader(): NonNullable<typeof archiveReader> {
  return archiveReader ??= import("./zip_members.ts");
}

/** Whether sleap-nn would give a file of this name to `torch.load`. */
export function isCheckpointName(path: string): boolean {
  return /\.ckpt$/i.test(path);
}

/**
 * Returns a clause about the first of `files` that could run code or cannot be checked. Each is judged
 * and named by its `path`.
 *
 * @throws {Error} If a file cannot be opened, or this computer cannot read HDF5.
 */
export function findCode(files: readonly InputFile[]): Promise<string | undefined> {
  return firstFault(files, async ({ path, local }, deadline) => {
    if (isCheckpointName(path)) return await fileFault(local, CHECKPOINT, deadline);
    if (/\.npz$/i.test(path)) return await fileFault(local, ARRAYS, deadline);
    if (/(^|[\\/])best_model\.h5$/i.test(path)) return await networkFault(local);
    // Keras would take such a folder for a SavedModel, whose graph can call any operation.
    if (/(^|[\\/])best_model\.h5[\\/]/i.test(path)) return "could be part of a TensorFlow program";
    // NVIDIA's manual says that loading an engine is the same as running native code.
    if (/(^|[\\/])model\.trt$/i.test(path)) return "is a TensorRT engine, which holds native code";
    return undefined;
  });
}

/** Like {@linkcode findCode}, for files that a job gives to `torch.load`, whatever their names. */
export function findCodeInCheckpoints(files: readonly InputFile[]): Promise<string | undefined> {
  return firstFault(files, ({ local }, deadline) => fileFault(local, JOB_CHECKPOINT, deadline));
}

/** Words the refusal of a publication in which {@linkcode findCode} has found `code`. */
export function publishingRefusal(code: string): string {
  return `A published model may hold only weights, but ${code}. Publish it without that file, or ` +
    "save the file again (see docs/training.md#weights-only).";
}

async function firstFault(
  files: readonly InputFile[],
  faultOf: (file: InputFile, deadline: Instant) => Promise<string | undefined>,
): Promise<string | undefined> {
  const deadline = addMs(systemClock.now(), CHECK_MS);
  for (const file of files) {
    const fault = await faultOf(file, deadline);
    if (fault !== undefined) return `${file.path} ${fault}`;
  }
  return undefined;
}

async function fileFault(
  path: string,
  { bytesMax, judgeFile, judgeOfMember }: Format,
  deadline: Instant,
): Promise<string | undefined> {
  using file = await Deno.open(path);
  const { size } = await file.stat();
  const start = async (length: number) => {
    const bytes = new Uint8Array(length);
    await file.seek(0, Deno.SeekMode.Start);
    return bytes.subarray(0, await readFully(file, bytes));
  };
  if (!isZip(await start(ZIP_BYTES_MIN))) {
    return await contentFault({ size, start }, judgeFile, { bytesMax, deadline });
  }
  if (size < ZIP_BYTES_MIN) return undefined;
  const { zipMembers } = await loadArchiveReader();
  try {
    for (const member of await zipMembers(file, size)) {
      const judge = judgeOfMember(member.name);
      const fault = judge && await contentFault(member, judge, { bytesMax, deadline });
      if (fault !== undefined) return fault;
    }
    return undefined;
  } catch (error) {
    return `cannot be read as a ZIP archive (${errorMessage(error)})`;
  }
}

async function contentFault(
  { size, start }: ByteSource,
  judge: Judge,
  { bytesMax, deadline }: { readonly bytesMax: number; readonly deadline: Instant },
): Promise<string | undefined> {
  for (const length of [GLANCE_BYTES, bytesMax]) {
    if (systemClock.now() > deadline) return "takes too long to check";
    const end = judge({ bytes: await start(Math.min(length, size)), size });
    if (end.type === "refused") return end.reason;
    if (end.type !== "unfinished") return undefined;
  }
  return "is too large to check";
}

/** sleap-nn takes only the weights from such a file, but SLEAP up to 1.4 gives all of it to Keras. */
async function networkFault(path: string): Promise<string | undefined> {
  if (!await isLabels(path)) return undefined;
  await using reader = new ForeignLabels();
  try {
    return kerasFault(await reader.kerasNetwork(path));
  } catch (error) {
    if (error instanceof LabelsRefused) return "is damaged, or refers to other files";
    throw error;
  }
}
