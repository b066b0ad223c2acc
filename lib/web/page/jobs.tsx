/**
 * Shows the jobs: cards with progress and loss curves, then a table of queued and finished ones.
 */

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import { COMPARED_MAX } from "./compare_page.tsx";
import { LossChart } from "./loss_chart.tsx";
import type { PageJob, PageJobModel, PageModel } from "./model.ts";
import { Bar, JobLink, JobStateDot, Panel, Table, Time, usePaging } from "./panel.tsx";
import { stateText } from "../../client/view/state_label.ts";
import { colourOf } from "./theme.tsx";
import { useRemembered } from "./visit.ts";

/** The jobs that are selected for comparison. */
interface Choice {
  readonly chosen: readonly string[];
  choose(ids: readonly string[]): void;
}

/** The jobs that match the reader's filter. */
export function JobsPanel(
  { jobs, isLoadingJobs }: Pick<PageModel, "jobs" | "isLoadingJobs">,
): VNode {
  const [chosen, choose] = useRemembered<readonly string[]>("compared jobs", []);
  const [filter, setFilter] = useRemembered("job filter", "");
  const found = jobs.filter((job) => searchedText(job).includes(filter.trim().toLowerCase()));
  const hasCard = (job: PageJob) =>
    (job.isActive && job.state !== "queued" && job.state !== "away") || hasCurve(job);
  const [cards, moreCards] = usePaging(found.filter(hasCard), 12, "job cards");
  const [rows, moreRows] = usePaging(byStudy(found.filter((job) => !hasCard(job))), 20, "job rows");
  const tools = (
    <>
      {chosen.length > 1 && (
        <a href={`/compare?jobs=${chosen.join()}`}>Compare {chosen.length} jobs</a>
      )}
      <input
        type="search"
        aria-label="Filter jobs"
        placeholder="Filter by name, person, worker"
        value={filter}
        onInput={(event) => setFilter(event.currentTarget.value)}
      />
    </>
  );
  return (
    <Panel id="jobs" title="Jobs" tools={tools}>
      {isLoadingJobs && <p class="empty">Loading</p>}
      {!isLoadingJobs && jobs.length === 0 && (
        <p class="empty">
          No jobs. Start one with <code>sleap-rtc train</code>
        </p>
      )}
      {jobs.length > 0 && found.length === 0 && <p class="empty">No matching jobs</p>}
      <div class="cards">
        {cards.map((job) => <JobCard key={job.id} job={job} chosen={chosen} choose={choose} />)}
      </div>
      {moreCards}
      {rows.length > 0 && <JobTable jobs={rows} chosen={chosen} choose={choose} />}
      {moreRows}
    </Panel>
  );
}

/** Puts the later jobs of a study below its first, at the position of the latest. */
function byStudy(jobs: readonly PageJob[]): PageJob[] {
  return [...Map.groupBy(jobs, ({ id, step }) => step?.first ?? id)].flatMap(([first, all]) =>
    all.toSorted((one, other) => Number(other.jobId === first) - Number(one.jobId === first))
  );
}

function searchedText(job: PageJob): string {
  const { id, name, model, kind, step, owner, worker, models } = job;
  const trained = models.map((one) => `${one.name} ${one.worker}`);
  return [id, name, model, step?.kind ?? kind, owner, worker, stateText(job), trained].join(" ")
    .toLowerCase();
}

function JobCard({ job, chosen, choose }: { readonly job: PageJob } & Choice): VNode {
  // For another person's top-down pair, only one task may be listed.
  const isLabelled = job.models.length > 1 || job.models.some(({ taskId }) => taskId !== job.jobId);
  return useMemo(() => (
    <article style={colourOf(job.owner)} aria-label={job.name}>
      <div class="spread">
        <h3>
          <JobName job={job} chosen={chosen} choose={choose} />
        </h3>
        <span class="muted figure">
          <JobStateDot job={job} />
        </span>
      </div>
      <p class="muted clip">
        {job.owner}
        {job.worker && ` on ${job.worker}`}
        {job.model && `, with ${job.model}`}
      </p>
      {isLabelled || hasCurve(job)
        ? (
          <div class="models">
            {job.models.map((model) => (
              <ModelChart
                key={`${model.taskId} ${model.number}`}
                model={model}
                isLabelled={isLabelled}
              />
            ))}
          </div>
        )
        : <p class="percent">{job.share === null ? "" : `${Math.floor(100 * job.share)}%`}</p>}
      {!isLabelled && <Bar share={job.share ?? 0} />}
      <p class="spread muted">
        <span>{job.progress}</span>
        <span class="figure">{job.time}</span>
      </p>
    </article>
  ), [job, chosen]);
}

function hasCurve({ models }: PageJob): boolean {
  return models.some(({ curve }) => curve.length > 0);
}

/** A model's curve. The card already has the state and progress of a job's only model. */
function ModelChart(
  { model, isLabelled }: { readonly model: PageJobModel; readonly isLabelled: boolean },
): VNode {
  const { name, state, worker, progress, curve } = model;
  return (
    <div class="model">
      {isLabelled && (
        <>
          <div class="spread">
            <h4>{name}</h4>
            <span class="dot muted figure" data-state={state}>{state}</span>
          </div>
          <p class="muted">{[progress, worker && `on ${worker}`].filter(Boolean).join(" ")}</p>
        </>
      )}
      {curve.length > 0 && <LossChart curve={curve} />}
      {isLabelled && <Bar share={model.share ?? Number(state === "done")} />}
    </div>
  );
}

function JobTable({ jobs, ...choice }: { readonly jobs: readonly PageJob[] } & Choice): VNode {
  return (
    <Table
      heads={["Job", "Kind", "Model", "State", "Progress", "Owner", "Worker", "Duration", "Ended"]}
      rows={jobs.map((job, at) => [
        <div
          key="name"
          class={job.step && job.step.first === jobs[at - 1]?.step?.first ? "later" : undefined}
        >
          <JobName job={job} {...choice} />
        </div>,
        job.step?.kind ?? job.kind,
        job.model,
        <JobStateDot key="state" job={job} />,
        job.progress && <Phrases key="progress" text={job.progress} />,
        job.owner,
        job.worker,
        job.time,
        job.endedAtMs !== null && <Time key="end" atMs={job.endedAtMs} />,
      ])}
    />
  );
}

/** Wraps a list such as `3/4 done, 1 failed` only at its commas. */
function Phrases({ text }: { readonly text: string }): VNode {
  const phrases = text.split(/(?<=,) /);
  if (phrases.length === 1) return <span>{text}</span>;
  return <span>{phrases.map((one) => [<span key={one} class="short">{one}</span>, " "])}</span>;
}

/** A link to the job's page, after the box that selects it for comparison. */
function JobName({ job, chosen, choose }: { readonly job: PageJob } & Choice): VNode {
  const { jobId, name } = job;
  const isChosen = chosen.includes(jobId);
  return (
    <span class="named">
      <input
        type="checkbox"
        aria-label={`Compare ${name}`}
        checked={isChosen}
        disabled={!isChosen && chosen.length >= COMPARED_MAX}
        onChange={() => choose(isChosen ? chosen.filter((id) => id !== jobId) : [...chosen, jobId])}
      />
      <JobLink id={jobId}>{name}</JobLink>
    </span>
  );
}
