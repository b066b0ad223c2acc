/** Offers a job's results for download to the browser. */

import type { VNode } from "preact";
import { count } from "../../text/amount.ts";
import { jobUrl, useAnswer } from "./api.ts";
import type { PageArchive, PageDetail, PageQuality } from "./job_model.ts";
import { Panel, usePaging } from "./panel.tsx";
import type { ShownModel, TaskResults } from "./shown_models.ts";

interface FilesProps {
  readonly id: string;
  readonly detail: PageDetail;
  readonly results: TaskResults;
  readonly models: readonly ShownModel[];
  readonly quality: readonly PageQuality[];
}

/** A batch has only the archive. Each of its videos lists its files on its own page. */
export function FilesPanel(
  { id, detail, results, models, quality }: FilesProps,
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
  // The outline may take a request for each video, which is too much after each task of a running batch.
  const { job, sources } = detail;
  const version = job.isActive
    ? ""
    : [job.endedAtMs, ...sources.map((one) => one.download), "ended"].join();
  const { answer, problem } = useAnswer<PageArchive>(id, "/archive/outline", version);
  const { hasResults = true, omissions = [] } = answer ?? {};
  const [shownOmissions, moreOmissions] = usePaging(omissions, 5);
  const stale = quality.filter(({ proofreading }) => proofreading?.exports === "stale").length;
  const isCorrected = quality.some(({ proofreading }) => proofreading?.state === "corrected");
  return (
    <Panel id="files" title="Save to this device">
      {hasResults && (stale > 0 || isCorrected) && (
        <p class="cause stale">
          {stale > 0 &&
            `The tables of ${
              count(stale, "video")
            } are out of date. Run "sleap-rtc export" in the study's folder. `}
          The ZIP has the corrected files, and none of the outdated ones.
        </p>
      )}
      {omissions.length > 0 && (
        <div class="cause stale omissions">
          <p>{hasResults ? "The ZIP leaves out:" : "No results can be downloaded now:"}</p>
          <ul>{shownOmissions.map((line) => <li key={line}>{line}</li>)}</ul>
          {moreOmissions}
        </div>
      )}
      {problem && <p class="muted">Cannot check whether the ZIP is complete: {problem}</p>}
      <ul class="files">
        {hasResults && (
          <li>
            <a href={jobUrl(id, "/archive")} download>
              <b>All results (ZIP)</b>
            </a>
          </li>
        )}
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
