/** Finds and reads the predictions, loss curves, configurations and preview images among results. */

import { join } from "node:path";
import { infoIfPresent } from "../../os/folder_content.ts";
import { TextFileError } from "../../os/disk/text_file.ts";
import { isPredictionsFile } from "../runner/result_files.ts";
import { TrainingLogParser } from "../runner/training_log.ts";
import { CONFIG_TEXT, TRAINING_CONFIG } from "./model_metrics.ts";
import { readResultText, type ResultFiles } from "./result_text.ts";

const TRAINING_LOG = "training_log.csv";
const LOG_TEXT = { what: "training log", bytesMax: 32 * 1024 ** 2 };
/** Maximum models read per job. */
const MODELS_MAX = 16;

/** The training output in one model's folder. */
export interface TrainingRecord {
  /** The folder within the results; `.` for the results folder itself. */
  readonly model: string;
  /** Epochs count from 1. */
  readonly curve: readonly (readonly [epoch: number, train: number | null, val: number | null])[];
  /** Empty if the trainer saved none. */
  readonly config: string;
  /** By epoch. */
  readonly images: readonly EpochImage[];
}

/** An image of one epoch's predictions. sleap-nn saves them if `keep_viz` is set. */
export interface EpochImage {
  readonly path: string;
  /** Counted from 1. */
  readonly epoch: number;
  /** `train` or `validation`. */
  readonly split: string;
}

/** Returns the absolute paths of the predictions among results. */
export function predictionsIn({ folder, files }: ResultFiles): string[] {
  return files.filter(({ path }) => isPredictionsFile(path))
    .map(({ path }) => join(folder, path));
}

/**
 * Returns a record for each model that has a training log.
 *
 * @param unread Called with the error for each file that cannot be read.
 */
export async function readTrainings(
  results: ResultFiles,
  unread: (reason: string) => void,
): Promise<TrainingRecord[]> {
  const paths = results.files.map(({ path }) => path);
  const read = async (path: string, kind: typeof LOG_TEXT) => {
    try {
      return paths.includes(path) ? await readResultText(results, path, kind) : "";
    } catch (error) {
      if (!(error instanceof TextFileError)) throw error;
      unread(error.message);
      return "";
    }
  };
  const records: TrainingRecord[] = [];
  const logs = paths.filter((path) => path.split("/").at(-1) === TRAINING_LOG);
  for (const log of logs.slice(0, MODELS_MAX)) {
    const folder = log.slice(0, -TRAINING_LOG.length);
    const config = await read(`${folder}${TRAINING_CONFIG}`, CONFIG_TEXT);
    records.push({
      model: folder.slice(0, -1) || ".",
      curve: curveIn(await read(log, LOG_TEXT)),
      config: config.replace(/(?<=\bapi_key: ).{20,}/g, "(hidden)"),
      images: paths.filter((path) => path.startsWith(folder))
        .flatMap((path) => epochImage(path, folder))
        .toSorted((one, other) => one.epoch - other.epoch),
    });
  }
  return records;
}

/** Returns the record of the model in a folder on this computer, if it has a training log. */
export async function readTrainingIn(
  folder: string,
  unread: (reason: string) => void,
): Promise<TrainingRecord | undefined> {
  const files = [];
  for (const path of [TRAINING_LOG, TRAINING_CONFIG]) {
    if (await infoIfPresent(join(folder, path))) files.push({ path });
  }
  return (await readTrainings({ folder, files }, unread))[0];
}

function curveIn(log: string): TrainingRecord["curve"] {
  const parser = new TrainingLogParser();
  const rows = [...parser.push(log), ...parser.end()]
    .flatMap((entry) => entry.kind === "row" && entry.row.isOver ? entry.row : []);
  // A resumed training repeats the epochs since its checkpoint.
  const byEpoch = new Map(rows.map((row) => [row.epoch, row]));
  // Recent versions of sleap-nn write each training loss into the next epoch's row.
  const lag = rows[0]?.trainLoss === null && !rows[0].isDiverged ? 1 : 0;
  return [...byEpoch.values()].toSorted((one, other) => one.epoch - other.epoch)
    .map(({ epoch, valLoss }) => [epoch + 1, byEpoch.get(epoch + lag)?.trainLoss ?? null, valLoss]);
}

function epochImage(path: string, folder: string): EpochImage | [] {
  const name = path.slice(folder.length);
  const [, split, epoch] = /^viz\/(train|validation)\.(\d{1,9})\.(?:png|jpe?g)$/.exec(name) ?? [];
  return split === undefined ? [] : { path, epoch: Number(epoch) + 1, split };
}
