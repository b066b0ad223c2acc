/** Offers a job's results for download to the browser. */

import type { VNode } from "preact";
import { count } from "../../text/amount.ts";
import { jobUrl } from "./api.ts";
import type { PageQuality } from "./job_model.ts";
import { Panel, usePaging } from "./panel.tsx";
import type { ShownModel, TaskResults } from "./shown_models.ts";

interface FilesProps {
  readonly id: string;
  readonly results: TaskResults;
  readonly models: readonly ShownModel[];
  readonly quality: readonly PageQuality[];
}

/** A batch has only the archive. Each of its videos lists its files on its own page. */
export function FilesPanel(
  { id, results, models, quality }: FilesProps,
): VNode {
  const [files, more] = usePaging(
    Object.entries(results).flatMap(([taskId, found]) => {
      // The models of a split job have files of the same names.
      const model = taskId === id ? undefined : models.find((one) => one.taskId === taskId);
      return (found?.files ?? []).map((name, number) => ({
        name: model && !name.includes("/") ? `${model.name}: ${name}` : name,
        url: jobUrl(taskId, `/files/${number}`),
        warning: found?.fileWarnings[number],
      }));
    }),
    20,
  );
  const stale = quality.filter(({ proofreading }) => proofreading?.exports === "stale").length;
  const isCorrected = quality.some(({ proofreading }) => proofreading?.state === "corrected");
  return (
    <Panel id="files" title="Save to this device">
      {(stale > 0 || isCorrected) && (
        <p class="cause stale">
          {stale > 0 &&
            `The tables of ${
              count(stale, "video")
            } are out of date. Run "sleap-rtc export" in the study's folder. `}
          The ZIP has the corrected files, and leaves out the outdated ones.
        </p>
      )}
      <ul class="files">
        <li>
          <a href={jobUrl(id, "/archive")} download>
            <b>All results (ZIP)</b>
          </a>
        </li>
        {files.map(({ name, url, warning }) => (
          <li key={url}>
            <a href={url} download>{name}</a>{" "}
            {warning && <span class="dot stale muted">{warning}</span>}
          </li>
        ))}
      </ul>
      {more}
    </Panel>
  );
}
