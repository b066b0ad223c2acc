/** Collects the loss curve of one model of a pair or sweep. Pure. */

import type { ModelProgress } from "../../remote/run/event.ts";

/** One model, with the losses of its epochs so far. */
export interface ModelCurve extends ModelProgress {
  readonly trainLosses: readonly number[];
  readonly valLosses: readonly number[];
}

/** Maximum number of losses kept for a curve. The oldest are dropped. */
const LOSSES_MAX = 10_000;

/** Returns a model's curve after a change. A restarted run drops the epochs that it will train again. */
export function advanceModel(before: ModelCurve | undefined, model: ModelProgress): ModelCurve {
  const added = model.epochs - (before?.epochs ?? 0);
  const extend = (losses: readonly number[] = [], loss: number | undefined) => {
    if (added === 0) return losses;
    const kept = added > 0 ? losses : losses.slice(0, Math.max(0, losses.length + added - 1));
    return [...kept.slice(1 - LOSSES_MAX), loss ?? NaN];
  };
  return {
    ...model,
    trainLosses: extend(before?.trainLosses, model.trainLoss),
    valLosses: extend(before?.valLosses, model.valLoss),
  };
}
