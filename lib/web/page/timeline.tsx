/** Shows the room's events, as its workers recorded them. */

import type { VNode } from "preact";
import type { PageEvent } from "./model.ts";
import { Panel, Time, usePaging } from "./panel.tsx";

/** Events, newest first. A screen reader announces elections and trouble only. */
export function TimelinePanel({ events }: { readonly events: readonly PageEvent[] }): VNode {
  const [shown, more] = usePaging(events, 30);
  const latest = events.find(({ kind }) => kind === "election" || kind === "trouble");
  return (
    <Panel
      id="timeline"
      title="Timeline"
      tools={<p class="unseen" role="status">{latest?.text}</p>}
    >
      {events.length === 0 && <p class="empty">Nothing recorded yet</p>}
      <ol>
        {shown.map(({ id, atMs, kind, text }) => (
          <li key={id} class={`event of-${kind}`}>
            <span>{text}</span>
            <span class="muted figure">
              <Time atMs={atMs} />
            </span>
          </li>
        ))}
      </ol>
      {more}
    </Panel>
  );
}
