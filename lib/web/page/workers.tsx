/** Shows the workers, with the memory and state of each GPU. */

import type { VNode } from "preact";
import { formatMemory, share } from "../../text/amount.ts";
import type { PageGpu, PageWorker } from "./model.ts";
import { Bar, Panel, usePaging } from "./panel.tsx";

/** One row for each worker. */
export function WorkersPanel({ workers }: { readonly workers: readonly PageWorker[] }): VNode {
  const [shown, more] = usePaging(workers, 25);
  return (
    <Panel id="workers" title="Workers">
      {workers.length === 0 && (
        <p class="empty">
          No workers. On a computer with a GPU, run <code>sleap-rtc worker</code>
        </p>
      )}
      <ul class="rows">
        {shown.map(({ id, name, isAdmin, note, gpus }) => (
          <li key={id} class="worker">
            <h3>{name} {isAdmin && <span class="badge">admin worker</span>}</h3>
            <div>
              {gpus.map((gpu, index) => <Gpu key={index} gpu={gpu} />)}
              {note !== "" && <p class="muted">{note}</p>}
            </div>
          </li>
        ))}
      </ul>
      {more}
    </Panel>
  );
}

function Gpu({ gpu: { model, state, note, totalMb, usedMb } }: { readonly gpu: PageGpu }): VNode {
  if (totalMb <= 0) {
    return (
      <p class={`spread ${state}`}>
        <span class="dot">{note}</span>
        <span class="muted figure">no GPU</span>
      </p>
    );
  }
  const used = usedMb === null ? "" : `${(usedMb / 1_000).toFixed(1)} / `;
  return (
    <p class={`gpu ${state}`}>
      <span class="dot clip" title={note}>{note}</span>
      <span class="muted clip" title={model}>{model}</span>
      {usedMb === null ? <span /> : <Bar share={share(usedMb, totalMb)} />}
      <span class="muted figure">{used}{formatMemory(totalMb)}</span>
    </p>
  );
}
