/** Provides the components that panels share: frame, progress bar, time, table and paging. */

import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";
import { WORD_LENGTH_MAX, wrappablePieces } from "./line_breaks.ts";
import { stateText } from "../../client/view/state_label.ts";
import { recall, remember } from "./visit.ts";

interface PanelProps {
  readonly id: string;
  readonly title: string;
  /** Goes beside the title. */
  readonly tools?: ComponentChildren;
  readonly children: ComponentChildren;
}

/** A titled region. Its body takes the focus, so that the keyboard can scroll it. */
export function Panel({ id, title, tools, children }: PanelProps): VNode {
  return (
    <section id={id} aria-label={title}>
      <div class="head">
        <h2>{title}</h2>
        {tools}
      </div>
      <div class="body" tabIndex={0} role="group" aria-label={title}>{children}</div>
    </section>
  );
}

/** A bar filled to `share`, from 0 to 1. Decoration: the figure must be beside it as text. */
export function Bar({ share }: { readonly share: number }): VNode {
  return (
    <span class="bar">
      <span style={{ width: `${100 * share}%` }} />
    </span>
  );
}

const TODAY = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const EARLIER = new Intl.DateTimeFormat(undefined, {
  month: "short",
  day: "numeric",
  hour: "2-digit",
  minute: "2-digit",
  hourCycle: "h23",
});

/** A time of day, with its date unless that is today. A worker may report an invalid time. */
export function Time({ atMs }: { readonly atMs: number }): VNode {
  const date = new Date(atMs);
  if (Number.isNaN(date.getTime())) return <span>-</span>;
  const format = date.toDateString() === new Date().toDateString() ? TODAY : EARLIER;
  return <time dateTime={date.toISOString()}>{format.format(date)}</time>;
}

/**
 * The first `size` rows, and a button for more if there are any.
 *
 * @param name Remembers how many are shown, for a list whose rows lead to other pages.
 */
export function usePaging<Row>(
  rows: readonly Row[],
  size: number,
  name?: string,
): [readonly Row[], VNode | null] {
  const [shown, setShown] = useState(() => name === undefined ? size : recall(name, size));
  const showMore = () => {
    if (name !== undefined) remember(name, 2 * shown);
    setShown(2 * shown);
  };
  const button = (
    <button type="button" class="more" onClick={showMore}>
      Show more ({rows.length - shown} left)
    </button>
  );
  return [rows.slice(0, shown), rows.length > shown ? button : null];
}

/** A link to the page of a job or task. */
export function JobLink(
  { id, children }: { readonly id: string; readonly children: ComponentChildren },
): VNode {
  return <a href={`/jobs/${encodeURIComponent(id)}`}>{wrappable(children)}</a>;
}

/** Lets the long words of a text wrap, for a table, which keeps all other words whole. */
export function wrappable(content: ComponentChildren): ComponentChildren {
  if (typeof content !== "string") return content;
  return wrappablePieces(content).flatMap((piece, index) =>
    index === 0 ? [piece] : [<wbr key={index} />, piece]
  );
}

/** A job's state after a dot. A flagged job is never green. */
export function JobStateDot(
  { job }: { readonly job: { readonly state: string; readonly isFlagged: boolean } },
): VNode {
  const tone = job.isFlagged && job.state === "done" ? "flagged" : job.state;
  return <span class="dot figure" data-state={tone}>{stateText(job)}</span>;
}

/** Names and values. A name without a value is left out. */
export function Facts(
  { facts }: { readonly facts: readonly (readonly [string, ComponentChildren])[] },
): VNode {
  return (
    <dl class="facts">
      {facts.filter(([, value]) => value).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

interface TableProps {
  readonly heads: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[];
  /** The heads of the columns with numbers, which are aligned right. */
  readonly numeric?: readonly string[];
  readonly sorting?: Sorting;
}

/** The column that a table is sorted by. A click on any head calls `sortBy`. */
interface Sorting {
  readonly head: string;
  readonly isDescending: boolean;
  sortBy(head: string): void;
}

/** A table. In a narrow panel, each row becomes a block of labelled values. */
export function Table({ heads, rows, numeric = [], sorting }: TableProps): VNode {
  const classOf = (cell: ComponentChildren, column: number) =>
    numeric.includes(heads[column] ?? "")
      ? "number"
      : typeof cell === "string" && cell.length <= WORD_LENGTH_MAX
      ? "short"
      : undefined;
  return (
    <table class="stacking">
      <thead>
        <tr>
          {heads.map((head, column) => (
            <th
              key={column}
              class={classOf(null, column)}
              aria-sort={head !== sorting?.head
                ? undefined
                : sorting.isDescending
                ? "descending"
                : "ascending"}
            >
              {sorting
                ? (
                  <button
                    type="button"
                    onClick={() => sorting.sortBy(head)}
                  >
                    {head}
                  </button>
                )
                : wrappable(head)}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((cells, row) => (
          <tr key={row}>
            {cells.map((cell, column) => (
              <td key={column} class={classOf(cell, column)} data-head={heads[column]}>
                {wrappable(cell) || null}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
