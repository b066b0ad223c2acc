/** Shows the queued jobs and why each is waiting. */

import type { VNode } from "preact";
import type { PageRequest } from "./model.ts";
import { Panel, Time, usePaging } from "./panel.tsx";

/** The queue in order. */
export function QueuePanel({ queue }: { readonly queue: readonly PageRequest[] }): VNode {
  const [shown, more] = usePaging(queue, 10);
  return (
    <Panel id="queue" title="Queue">
      {queue.length === 0 && <p class="empty">No queued jobs</p>}
      <ol class="rows">
        {shown.map(({ id, name, owner, place, sinceMs, reasons }) => (
          <li key={id} class="request">
            <span class="place">{place ?? "-"}</span>
            <div>
              <p class="spread">
                <b>
                  {owner} <span class="muted">{name}</span>
                </b>
                <span class="muted figure">
                  since <Time atMs={sinceMs} />
                </span>
              </p>
              {reasons.map((reason) => <p key={reason} class="muted">{reason}</p>)}
            </div>
          </li>
        ))}
      </ol>
      {more}
    </Panel>
  );
}
