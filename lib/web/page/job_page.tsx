/** Shows the page of one job, or of one of its tasks. */

import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { requestAction, UNLOADED, useJobs } from "./api.ts";
import { FilesPanel } from "./files.tsx";
import { LogPanel } from "./job_log.tsx";
import type { PageAction, PageDetail, PageOutcome, PagePredictions } from "./job_model.ts";
import { Bar, Facts, JobLink, JobStateDot, Panel, Time } from "./panel.tsx";
import { PlayerPanel } from "./player.tsx";
import { PreviewsPanel } from "./previews.tsx";
import { QualityPanel, useQuality } from "./quality.tsx";
import { resultsFolder, shownModels, type TaskResults } from "./shown_models.ts";
import { TasksPanel } from "./tasks.tsx";
import { CurvesPanel, MetricsPanel, ModelsPanel } from "./training.tsx";
import { nextVideo } from "./video_order.ts";

const BUTTONS: Readonly<Record<PageAction, readonly [label: string, question?: string]>> = {
  stop: ["Stop", "Stop this job early, and keep its results so far?"],
  cancel: ["Cancel", "Cancel this job, and discard its unfinished work?"],
  rerun: ["Rerun"],
  "rerun-failed": ["Rerun unfinished"],
  download: ["Download"],
};

export function JobPage({ id, isLive }: { readonly id: string; readonly isLive: boolean }): VNode {
  const [{ detail, results, problem } = UNLOADED] = useJobs([id], isLive);
  const quality = useQuality(id, detail?.qualityVersion ?? "");
  const name = detail?.job.name ?? id;
  useEffect(() => void (document.title = `${name} · sleap-rtc`), [name]);
  if (detail === undefined) {
    return (
      <Panel id="state" title="Job">
        <p class="empty" role="status">{problem || "Loading"}</p>
      </Panel>
    );
  }
  const models = shownModels(detail, results);
  // The tasks of another person's job, whose kind is unknown, may be videos or models.
  const isBatch = detail.sources.length === 0 && detail.job.kind !== "";
  const configured = models.filter(({ training }) => training?.config);
  return (
    <>
      {Object.entries(results).map(([taskId, found]) =>
        found?.predictions && (
          <PlayerPanel
            key={`${taskId} ${found.predictions.version}`}
            id={taskId}
            job={detail.job}
            isDownloadChanged={found.folder === "" &&
              detail.sources.some((one) => one.taskId === taskId && one.download !== "")}
            predictions={found.predictions}
            next={quality.rows[0] ? nextVideo(quality.rows[0]) : ""}
            quality={quality.rows.find((row) => row.videoIndex === found.predictions?.videoIndex)}
          />
        )
      )}
      <StatePanel
        isPartOfStudy={isBatch && quality.rows.some(({ taskId }) => !taskId.startsWith(id))}
        detail={detail}
        results={results}
        problem={problem || quality.problem}
      />
      {models.length > 1 && <ModelsPanel id={id} models={models} />}
      {detail.tasks.length > 0 && (
        <TasksPanel isBatch={isBatch} tasks={detail.tasks} quality={isBatch ? quality.rows : []} />
      )}
      <MetricsPanel models={models} />
      <CurvesPanel models={models} />
      <PreviewsPanel models={models} isLive={isLive} />
      {!isBatch && <QualityPanel rows={quality.rows} partial={partialIn(results)} />}
      {detail.maySave && (
        <FilesPanel
          id={id}
          detail={detail}
          results={results}
          models={models}
          quality={quality.rows}
        />
      )}
      {detail.mayReadLog
        ? <LogPanel id={id} isLive={isLive} isFolded={isBatch} />
        : (
          <Panel id="log" title="Log">
            <p class="empty">Only this job's owner and the room's owner can read its log</p>
          </Panel>
        )}
      {(detail.options.length > 0 || configured.length > 0) && (
        <Panel id="configuration" title="Configuration">
          <Facts facts={detail.options} />
          {configured.map(({ key, name, training }) => (
            <details key={key}>
              <summary>Training configuration{models.length > 1 && ` of ${name}`}</summary>
              <pre>{training?.config}</pre>
            </details>
          ))}
        </Panel>
      )}
    </>
  );
}

function partialIn(results: TaskResults): PagePredictions["partial"] {
  return Object.values(results).find((found) => found?.predictions?.partial)?.predictions?.partial;
}

interface StateProps {
  /** Whether the table below also has the videos of other jobs. */
  readonly isPartOfStudy: boolean;
  readonly detail: PageDetail;
  readonly results: TaskResults;
  readonly problem: string;
}

function StatePanel({ detail, results, problem, isPartOfStudy }: StateProps): VNode {
  const { job, parent, input, submittedAtMs, causes, sources, actions } = detail;
  const notes = [
    ...new Set(Object.values(results).flatMap((found) => found?.problems ?? [])),
    ...sources.some(({ taskId, download }) => results[taskId] === null && download !== "")
      ? ["The results are not where they were downloaded, or have been changed"]
      : [],
    ...sources.some(({ taskId, download }) => results[taskId] === null && download === "")
      ? ["The results are no longer on a worker, and were not downloaded to this computer"]
      : [],
    ...problem === "" ? [] : [problem],
  ];
  const partial = partialIn(results);
  const progress = partial ? `${partial.frames} of ${partial.total} frames` : job.progress;
  return (
    <Panel id="state" title="Job">
      <div class="spread">
        <h3 class="title">{job.name}</h3>
        <JobStateDot job={job} />
      </div>
      {job.isActive && job.share !== null && (
        <div data-state={job.state}>
          <Bar share={job.share} />
        </div>
      )}
      {causes.map((cause) => <p key={cause} class="cause" data-state={job.state}>{cause}</p>)}
      <Facts
        facts={[
          ["ID", job.jobId],
          ["Part of", parent && <JobLink key="parent" id={parent.id}>{parent.name}</JobLink>],
          ["Kind", job.step?.kind ?? job.kind],
          ["Model", job.model],
          ["Owner", job.owner],
          ["Worker", job.worker],
          [isPartOfStudy ? "This job's part of the study" : "Progress", progress],
          ["Time", job.time],
          ["Submitted", submittedAtMs !== null && <Time key="start" atMs={submittedAtMs} />],
          ["Ended", job.endedAtMs !== null && <Time key="end" atMs={job.endedAtMs} />],
          ["Input", input !== job.name && input],
          ["Results", resultsFolder(results)],
        ]}
      />
      {notes.map((note) => <p key={note} class="muted">{note}</p>)}
      <Actions id={job.jobId} actions={actions} />
    </Panel>
  );
}

function Actions({ id, actions }: { readonly id: string } & Pick<PageDetail, "actions">): VNode {
  const [isBusy, setBusy] = useState(false);
  const [{ message, newJobId }, setOutcome] = useState<PageOutcome>({ message: "" });
  const act = async (action: PageAction) => {
    const [label, question] = BUTTONS[action];
    if (question !== undefined && !confirm(question)) return;
    setBusy(true);
    setOutcome({ message: `${label} in progress` });
    setOutcome(await requestAction(id, action).catch(({ message }: Error) => ({ message })));
    setBusy(false);
  };
  return (
    <div class="controls">
      {actions.map((action) => (
        <button
          key={action}
          type="button"
          disabled={isBusy}
          onClick={() => act(action)}
        >
          {BUTTONS[action][0]}
        </button>
      ))}
      <p role="status">{message} {newJobId && <JobLink id={newJobId}>{newJobId}</JobLink>}</p>
    </div>
  );
}
