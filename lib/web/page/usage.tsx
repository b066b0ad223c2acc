/** Shows each person's GPU time. */

import type { VNode } from "preact";
import { share } from "../../text/amount.ts";
import { formatDuration, HOUR_MS } from "../../base/time.ts";
import type { PageUsage } from "./model.ts";
import { Bar, Panel, usePaging } from "./panel.tsx";
import { colourOf } from "./theme.tsx";

/** One bar for each person. */
export function UsagePanel({ usage }: { readonly usage: readonly PageUsage[] }): VNode {
  const [shown, more] = usePaging(usage, 10);
  const mostMs = usage[0]?.gpuMs ?? 0;
  return (
    <Panel id="usage" title="GPU time this week">
      {usage.length === 0 && <p class="empty">None used yet</p>}
      <ol>
        {shown.map(({ person, gpuMs }) => (
          <li key={person} class="person" style={colourOf(person)}>
            <span class="clip" title={person}>{person}</span>
            <Bar share={share(gpuMs, mostMs)} />
            <span class="muted figure">
              {gpuMs < HOUR_MS ? formatDuration(gpuMs) : `${(gpuMs / HOUR_MS).toFixed(1)} h`}
            </span>
          </li>
        ))}
      </ol>
      {more}
    </Panel>
  );
}
