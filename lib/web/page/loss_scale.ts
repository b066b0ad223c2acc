/** Maps the points of a loss curve into a box of 100 by 100. */

import type { PagePoint } from "./model.ts";

/** Positions from the left and from the top, and the losses at the two edges. */
export interface LossScale {
  x(epoch: number): number;
  y(loss: number): number;
  readonly low: number | null;
  readonly high: number | null;
}

/** Logarithmic, because losses fall by orders of magnitude; linear if one is not positive. */
export function lossScale(curve: readonly PagePoint[]): LossScale {
  const losses = curve.flatMap(([, ...both]) => both).filter((loss) => loss !== null);
  const epochs = curve.map(([epoch]) => epoch);
  const low = Math.min(...losses);
  const high = Math.max(...losses);
  const first = Math.min(...epochs);
  const last = Math.max(...epochs);
  const warp = low > 0 ? Math.log : (loss: number) => loss;
  return {
    x: (epoch) => percent(epoch, first, last),
    y: (loss) => percent(warp(loss), warp(high), warp(low)),
    low: losses.length === 0 ? null : low,
    high: losses.length === 0 ? null : high,
  };
}

function percent(value: number, from: number, to: number): number {
  const share = Math.abs((value - from) / (to - from));
  return Number.isFinite(share) ? Math.round(10_000 * share) / 100 : 50;
}
