/** Draws training and validation loss by epoch. The pointer or the arrow keys select an epoch. */

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { formatLoss } from "../../text/amount.ts";
import { type LossScale, lossScale } from "./loss_scale.ts";
import type { PagePoint } from "./model.ts";

/** A chart of a curve that has at least one point. */
export function LossChart({ curve }: { readonly curve: readonly PagePoint[] }): VNode {
  const [picked, pick] = useState(Infinity);
  const last = curve.length - 1;
  const index = Math.min(picked, last);
  const [epoch = 0, train = null, validation = null] = curve[index] ?? [];
  const scale = lossScale(curve);
  const line = pointsOf(curve, 1, scale);
  return (
    <div class="chart">
      <p class="readout muted">
        <span class="train">
          train <b>{formatLoss(train)}</b>
        </span>
        <span class="validation">
          val <b>{formatLoss(validation)}</b>
        </span>
        {index < last && <span>at {epoch}</span>}
      </p>
      <div class="plot">
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true" class="area">
          {last > 0 && <polygon points={`0,100 ${line} 100,100`} />}
        </svg>
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
          <path class="grid" d={`M0 0H100M0 50H100M0 100H100M${scale.x(epoch)} 0V100`} />
          <polyline class="validation" points={pointsOf(curve, 2, scale)} />
          <polyline class="train" points={line} />
          {train !== null && (
            <path
              class="train tip"
              d={`M${scale.x(epoch)} ${scale.y(train)}h0`}
            />
          )}
        </svg>
        <span class="high" aria-hidden="true">{formatLoss(scale.high)}</span>
        <span class="low" aria-hidden="true">{formatLoss(scale.low)}</span>
        <input
          type="range"
          max={last}
          value={index}
          aria-label="Loss by epoch"
          aria-valuetext={`Epoch ${epoch}: training ${formatLoss(train)}, ` +
            `validation ${formatLoss(validation)}`}
          onInput={({ currentTarget }) => pick(currentTarget.valueAsNumber)}
          onPointerMove={({ offsetX, currentTarget }) =>
            pick(Math.max(0, Math.round(last * offsetX / currentTarget.clientWidth)))}
          onPointerLeave={() => pick(Infinity)}
          onBlur={() => pick(Infinity)}
        />
      </div>
    </div>
  );
}

function pointsOf(curve: readonly PagePoint[], column: 1 | 2, { x, y }: LossScale): string {
  return curve.flatMap((point) => {
    const loss = point[column];
    return loss === null ? [] : `${x(point[0])},${y(loss)}`;
  }).join(" ");
}
