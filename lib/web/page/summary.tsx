/** Shows the headline figures, large enough to read from across the room. */

import type { VNode } from "preact";
import type { PageModel } from "./model.ts";

/** The room in four figures. */
export function Summary({ model }: { readonly model: PageModel }): VNode {
  const { workers, jobs, queue, gpus: { free, total } } = model;
  const figures = [
    total === 0 ? ["GPUs", "none"] : ["GPUs free", free, `of ${total}`],
    ["Running", jobs.reduce((sum, { running }) => sum + running, 0)],
    ["Queued", queue.length],
    ["Workers", workers.filter(({ isAlive }) => isAlive).length],
  ];
  return (
    <dl class="summary">
      {figures.map(([name, value, rest]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>
            {value} <small>{rest}</small>
          </dd>
        </div>
      ))}
    </dl>
  );
}
