/** Reads the training and validation frames that are saved in a model's folder. */

import { join } from "node:path";
import { isVisibleSync } from "../../../os/disk/existence.ts";
import { namesIn } from "../../../os/folder_content.ts";
import { withLabelsFile } from "../slp/labels_file.ts";
import { LabelsRefused } from "../slp/refusal.ts";
import type { FileFrames } from "./frame_pictures.ts";
import { type LabelledFrame, labelledFrames } from "./labelled_frames.ts";

/** The split that is saved with a model, as SLEAP 1.4 and each version of sleap-nn name it. */
const SPLIT_FILE = /^labels_(?:gt\.)?(train|val)(?:_gt)?(?:[._]\d+)?\.slp$/;

/** Returns the files of one part of the split, or `undefined` if they are missing or damaged. */
export async function readSavedSplit(
  folder: string,
  part: "train" | "val",
): Promise<FileFrames<LabelledFrame>[] | undefined> {
  const names = isVisibleSync(folder) ? await namesIn(folder) : [];
  const files: FileFrames<LabelledFrame>[] = [];
  for (const name of names.filter((name) => SPLIT_FILE.exec(name)?.[1] === part)) {
    const path = join(folder, name);
    const frames = await readSavedFrames(path);
    if (frames === undefined) return undefined;
    files.push({ path, frames });
  }
  return files.length === 0 ? undefined : files;
}

/** Returns the frames of one labels file, or `undefined` if it is damaged. */
export async function readSavedFrames(path: string): Promise<LabelledFrame[] | undefined> {
  try {
    return await withLabelsFile(path, "r", (file) => labelledFrames(file, path, true));
  } catch (error) {
    if (error instanceof LabelsRefused) return undefined;
    throw error;
  }
}
