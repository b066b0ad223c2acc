/** Formats the list of models as tables and as JSON. */

import { dirname, relative } from "node:path";
import type { PublicModel } from "../../api/contract.ts";
import { count, formatPixels } from "../../text/amount.ts";
import { cleanText, fitText } from "../../text/terminal_text.ts";
import {
  unmatchedPartsWarnings,
  validationText,
} from "../../sleap/labels/core/metrics_overview.ts";
import { localTime } from "../terminal/local_time.ts";
import { type Column, tableLines } from "./table.ts";

/** Lower: names of files are cut off sooner; higher: the column does not fit into 80 characters. */
const VALIDATION_COLUMNS_MAX = 29;

const COLUMNS: readonly Column<PublicModel>[] = [
  { head: "NAME", droppedAt: 0, cell: ({ name }) => name },
  {
    head: "TRAINED",
    droppedAt: 0,
    cell: ({ trainedAtMs }) => trainedAtMs ? localTime(trainedAtMs, "minute") : "-",
  },
  { head: "TYPE", droppedAt: 1, cell: ({ type }) => type },
  {
    head: "FRAMES",
    droppedAt: 3,
    align: "right",
    cell: (model) => `${model.labelledFrames ?? "-"}`,
  },
  {
    head: "ERROR",
    droppedAt: 0,
    align: "right",
    cell: (model) =>
      (errorWarnings(model).length > 0 ? "* " : "") + formatPixels(model.errorMedianPx ?? null),
  },
];

const VALIDATION_COLUMN: Omit<Column<PublicModel>, "droppedAt"> = {
  head: "VALIDATION FRAMES",
  cell: ({ validationFrames: frames, validationFiles: files }) => {
    const text = [frames, validationText(undefined, files)].filter(Boolean).join(" in ");
    return fitText(cleanText(text), VALIDATION_COLUMNS_MAX) || "-";
  },
};

const TEST_COLUMN: Column<PublicModel> = {
  head: "TEST ERROR",
  droppedAt: 1,
  align: "right",
  cell: ({ testErrorMedianPx: error }) => formatPixels(error ?? null),
};

const LOCAL_COLUMNS: readonly Column<PublicModel>[] = [
  ...COLUMNS,
  { ...VALIDATION_COLUMN, droppedAt: 2 },
  { head: "RUN", droppedAt: 4, cell: ({ runName }) => runName ?? "-" },
  { head: "JOB", droppedAt: 5, cell: ({ id }) => id ?? "-" },
  {
    head: "FOLDER",
    droppedAt: 6,
    cell: ({ folders: [first = "", second] }) =>
      relative(".", second ? dirname(first) : first) || ".",
  },
];

const PUBLISHED_COLUMNS: readonly Column<PublicModel>[] = [
  ...COLUMNS,
  { ...VALIDATION_COLUMN, droppedAt: 5 },
  { head: "BY", droppedAt: 4, cell: ({ published }) => published?.by ?? "" },
  {
    head: "STATE",
    droppedAt: 0,
    cell: ({ published }) =>
      published?.state === "available"
        ? `on ${count(published.copies, "worker")}`
        : `${published?.state}`,
  },
  { head: "ID", droppedAt: 6, cell: ({ id }) => id ?? "" },
];

/** Returns a table of the project's models and one of the published models, without the withdrawn ones. */
export function modelTableLines(
  models: readonly PublicModel[],
  screen: Parameters<typeof tableLines>[2],
): string[] {
  const { local = [], shared = [] } = Object.groupBy(
    models.filter(({ published }) => published?.state !== "withdrawn"),
    (one) => one.published ? "shared" : "local",
  );
  const problems = local.flatMap(({ name, problem }) =>
    problem === undefined ? [] : cleanText(`${name} is not usable, because ${problem}.`)
  );
  const warnings = local.flatMap((model) =>
    errorWarnings(model).map((warning) => cleanText(`* Warning for ${model.name}: ${warning}`))
  );
  const isTested = local.some(({ testErrorMedianPx }) => testErrorMedianPx !== undefined);
  const columns = LOCAL_COLUMNS.toSpliced(COLUMNS.length + 1, 0, ...isTested ? [TEST_COLUMN] : []);
  const own = local.length === 0
    ? ["This project has no trained models."]
    : ["In this project:", ...tableLines(local, columns, screen), ...warnings, ...problems];
  if (shared.length === 0) return own;
  const table = tableLines(shared, PUBLISHED_COLUMNS, screen);
  const single = shared.flatMap(({ name, published }) => published?.copies === 1 ? name : []);
  const warning = `Only one online worker has ${single.join(", ")}. Keep your own copy.`;
  return [
    ...own,
    "",
    "Published in the room:",
    ...table,
    ...single.length > 0 ? ["", warning] : [],
  ];
}

function errorWarnings({ warnings, unmatchedParts }: PublicModel): string[] {
  return [...warnings, ...unmatchedPartsWarnings(unmatchedParts)];
}

/** Returns a model as `--json` prints it. */
export function modelJson(model: PublicModel): Record<string, unknown> {
  const {
    name,
    id,
    runName,
    type,
    trainedAtMs,
    labelledFrames,
    errorMedianPx,
    folders,
    problem,
    published,
  } = model;
  return {
    name,
    id: id ?? null,
    run_name: runName ?? null,
    type,
    trained_at_ms: trainedAtMs,
    labelled_frames: labelledFrames ?? null,
    error_median_px: errorMedianPx ?? null,
    validation_frames: model.validationFrames ?? null,
    validation_files: model.validationFiles,
    test_error_median_px: model.testErrorMedianPx,
    warnings: model.warnings,
    folders,
    problem: problem ?? null,
    published: published === undefined ? null : {
      by: published.by,
      at_ms: published.atMs,
      copies: published.copies,
      state: published.state,
    },
  };
}
