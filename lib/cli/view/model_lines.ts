/** Shows each model of a pair or sweep with its own worker, total and curve. */

import { stateLabel } from "../../client/view/state_label.ts";
import type { Instant } from "../../base/time.ts";
import { bar, count, formatLoss } from "../../text/amount.ts";
import type { ModelProgress } from "../../remote/run/event.ts";
import { workerName } from "../../protocol/name/peer_name.ts";
import { cleanText, fitText, paint, widthOf } from "../../text/terminal_text.ts";
import type { ModelCurve } from "./model_curve.ts";
import { phaseLine, type ShownPhase } from "./phase_line.ts";
import { plotLines, resampleCurve } from "./plot.ts";
import { joined } from "./progress_text.ts";

const NAME_COLUMNS_MAX = 24;
const BAR_COLUMNS = 10;
const PLOT_ROWS_MIN = 3;
const PLOT_ROWS_MAX = 6;
const SPARKS = "▁▂▃▄▅▆▇█";
const SPARK_COLUMNS = 12;

/**
 * Returns a row for each model, with a plot if `rows` has room for all of them and a sparkline
 * otherwise.
 */
export function liveModelLines(
  models: readonly (ModelCurve & { readonly phase?: ShownPhase | undefined })[],
  { columns, rows, isColored }: { columns: number; rows: number; isColored: boolean },
  now: Instant,
): string[] {
  const names = models.map(({ name }) => fitText(cleanText(name), NAME_COLUMNS_MAX));
  const nameColumns = Math.max(...names.map(widthOf)) + 2;
  // A plot is two lines higher than its height, and follows two lines of text.
  const height = Math.min(PLOT_ROWS_MAX, Math.floor(rows / models.length) - 4);
  const hasPlots = height >= PLOT_ROWS_MIN;
  const blocks = models.map((model, index) => {
    const name = names[index] ?? "";
    const row = (label: string, text: string) =>
      paint(label + " ".repeat(nameColumns - widthOf(label)), "dim", isColored) +
      fitText(text, columns - nameColumns - 1);
    const { trainLosses, valLosses, valLoss, trainLoss } = model;
    const { phase, state, worker } = model;
    const progress = phase && worker && state === "running"
      ? [phaseLine(phase, BAR_COLUMNS, now), `on ${cleanText(workerName(worker))}`]
      : [bar(...filled(model), BAR_COLUMNS), epochsText(model), placeText(model)];
    if (!hasPlots) {
      const curve = valLosses.some(Number.isFinite) ? valLosses : trainLosses;
      const loss = curve.length === 0 ? "" : formatLoss(valLoss ?? trainLoss);
      return [row(name, joined([...progress, sparkline(curve), loss]))];
    }
    const losses = [`train ${formatLoss(trainLoss)}`, `validation ${formatLoss(valLoss)}`];
    return [
      row(name, joined(progress)),
      ...trainLosses.length === 0 ? [] : [row("", joined(losses))],
      ...plotLines([trainLosses, valLosses], {
        epoch: model.epochs,
        columns: columns - 1,
        height,
        isColored,
      }),
    ];
  });
  if (models.length <= rows) return blocks.flat();
  // The models that are training matter most.
  const order = [...models.keys()].toSorted((a, b) =>
    Number(models[b]?.state === "running") - Number(models[a]?.state === "running")
  );
  const shown = new Set(order.slice(0, Math.max(1, rows - 1)));
  return [
    ...blocks.filter((_, index) => shown.has(index)).flat(),
    `and ${count(models.length - shown.size, "more model")}`,
  ];
}

/** Returns the log lines for a change in a model's progress. */
export function plainModelLines(before: ModelCurve | undefined, model: ModelProgress): string[] {
  const name = cleanText(model.name);
  if (before === undefined) return [];
  if (model.state !== before.state) {
    return [`${name}: ${joined([placeText(model), epochsText(model)])}`];
  }
  const losses = [["train_loss", model.trainLoss], ["val_loss", model.valLoss]] as const;
  const lossTexts = losses.map(([what, loss]) =>
    loss === undefined ? "" : `${what} ${formatLoss(loss)}`
  );
  if (model.epochs === before.epochs) return [];
  const total = model.epochsMax === undefined ? "" : `/${model.epochsMax}`;
  return [
    `Epoch ${model.epochs}${total} of ${name}: ${joined(lossTexts) || "the loss is not a number"}`,
  ];
}

function filled({ state, epochs, epochsMax = 0 }: ModelProgress): [done: number, max: number] {
  if (epochsMax > 0) return [Math.min(epochs, epochsMax), epochsMax];
  return [Number(state === "succeeded"), 1];
}

function epochsText({ epochs, epochsMax }: ModelProgress): string {
  return epochsMax === undefined
    ? count(epochs, "epoch")
    : `${epochs} of ${count(epochsMax, "epoch")}`;
}

function placeText({ state, worker, epochs, epochsMax }: ModelProgress): string {
  const on = worker === undefined ? "" : ` on ${cleanText(workerName(worker))}`;
  if (state === "running") return `${epochs === epochsMax ? "evaluating" : "training"}${on}`;
  if (state === "cancelled" && worker === undefined) return "not trained";
  return `${stateLabel({ state })}${on}`;
}

function sparkline(losses: readonly number[]): string {
  const finite = losses.filter(Number.isFinite);
  const values = resampleCurve(finite, Math.min(finite.length, SPARK_COLUMNS));
  const least = Math.min(...values);
  const most = Math.max(...values);
  const level = (value: number) =>
    Math.round((value - least) / (most - least || 1) * (SPARKS.length - 1));
  return values.map((value) => SPARKS[level(value)]).join("");
}
