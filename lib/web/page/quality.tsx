/** Loads a prediction's quality table, and shows the measurements of its videos. */

import type { VNode } from "preact";
import { useAnswer } from "./api.ts";
import type { PagePredictions, PageQuality } from "./job_model.ts";
import { Facts, Panel, wrappable } from "./panel.tsx";
import { figuresOfPartial } from "./quality_text.ts";

const NO_ROWS: readonly PageQuality[] = [];

/** A quality table, as far as it has been loaded. */
export interface LoadedQuality {
  readonly rows: readonly PageQuality[];
  readonly problem: string;
}

/** Loads the table whenever `version` changes. */
export function useQuality(id: string, version: string): LoadedQuality {
  const { answer = NO_ROWS, problem } = useAnswer<readonly PageQuality[]>(id, "/quality", version);
  return { rows: answer, problem };
}

/** The reasons to check a video, or else why it was not measured, or that there are none. */
export function QualityVerdict(
  { row: { flags, warning, unmeasured } }: { readonly row: PageQuality },
): VNode {
  const reasons = [...flags.map(({ reason }) => reason), ...warning ? [warning] : []];
  if (reasons.length > 0) return <span class="dot verdict flag">{reasons.join("; ")}</span>;
  return unmeasured === ""
    ? <span class="dot verdict">no flags</span>
    : <span class="muted">not measured: {wrappable(unmeasured)}</span>;
}

/** Says what the measurements cannot tell, once for a whole table. */
export function QualityLimits({ rows }: Pick<LoadedQuality, "rows">): VNode | null {
  if (rows.every(({ unmeasured }) => unmeasured !== "")) return null;
  return (
    <p class="muted">
      Accuracy itself is not checked, so a video with no flags can still have wrong points.
      {rows.some(({ possibleSwaps }) => possibleSwaps) &&
        " Places to check are stretches with one or more possible swaps, not flags."}
      {rows.some(({ proofreading }) => proofreading?.state === "corrected") &&
        " Figures and flags do not change with later corrections."}
    </p>
  );
}

/** One video has one row. Labels may have several. */
export function QualityPanel(
  { rows, partial }: Pick<LoadedQuality, "rows"> & Pick<PagePredictions, "partial">,
): VNode | null {
  return rows.length === 0 ? null : (
    <Panel id="quality" title="Quality">
      {partial && <p>These figures cover only the {partial.frames} frames from before the stop.</p>}
      {rows.map((row) => (
        <div key={row.videoIndex}>
          {rows.length > 1 && <h3>Video {row.videoIndex + 1}</h3>}
          <p>
            <QualityVerdict row={row} />
          </p>
          <Facts
            facts={[
              ...partial && rows.length === 1
                ? figuresOfPartial(row.figures, partial)
                : row.figures,
              ...row.proofreading?.facts ?? [],
            ]}
          />
        </div>
      ))}
      <QualityLimits rows={rows} />
    </Panel>
  );
}
