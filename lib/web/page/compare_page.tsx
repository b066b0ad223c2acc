/** Compares several jobs: each model's loss, metrics and previews, and the options that differ. */

import type { VNode } from "preact";
import { useEffect } from "preact/hooks";
import { type LoadedJob, useJobs } from "./api.ts";
import { LineChart } from "./line_chart.tsx";
import { JobLink, Panel, Table } from "./panel.tsx";
import { PreviewsPanel } from "./previews.tsx";
import { stateText } from "../../client/view/state_label.ts";
import { resultsFolder, type ShownModel, shownModels } from "./shown_models.ts";
import { metricsTitle, ModelsPanel } from "./training.tsx";

/** Jobs in one comparison. More would make the table too wide. */
export const COMPARED_MAX = 6;

/** The comparison of the jobs with these IDs. */
export function ComparePage(
  { ids, isLive }: { readonly ids: readonly string[]; readonly isLive: boolean },
): VNode {
  useEffect(() => void (document.title = "Comparison · sleap-rtc"), []);
  const jobs = useJobs(ids, isLive);
  const names = jobs.map(({ detail }, index) => detail?.job.name ?? ids[index]);
  // Reruns share their name.
  const labels = names.map((name, index) =>
    names.indexOf(name) === names.lastIndexOf(name) ? `${name}` : `${name} (${ids[index]})`
  );
  const models = jobs.map(({ detail, results }) => detail ? shownModels(detail, results) : []);
  const labelled = models.flatMap((own, index) =>
    own.map((model) => ({
      ...model,
      key: `${index} ${model.key}`,
      name: `${labels[index]}${own.length > 1 ? `: ${model.name}` : ""}`,
    }))
  );
  const started = labelled.filter(({ curve }) => curve.length > 0);
  const lines = started.map(({ name, curve, training }) => ({
    label: name,
    points: [...training?.earlierCurve ?? [], ...curve]
      .map(([epoch, , loss]) => [epoch, loss] as const),
  }));
  const options = jobs.map(({ detail }) => new Map(detail?.options));
  const rowsOf = (columns: readonly ReadonlyMap<string, string>[]) =>
    [...new Set(columns.flatMap((column) => [...column.keys()]))]
      .map((name) => [name, ...columns.map((column) => column.get(name) ?? "-")]);
  return (
    <>
      <Panel id="curves" title="Validation loss">
        {lines.length === 0
          ? <p class="empty">No loss curves</p>
          : <LineChart xLabel="Epoch" yLabel="Loss" lines={lines} />}
        {started.map((model) => <ResumeNote key={model.key} model={model} />)}
      </Panel>
      {labelled.length > 0 && <ModelsPanel models={labelled} />}
      <MetricsTable models={labelled} />
      <Panel id="comparison" title="Comparison">
        <Table
          heads={["Property", ...labels]}
          rows={[
            ["Job", ...ids.map((id) => <JobLink key={id} id={id}>{id}</JobLink>)],
            ...rowsOf(jobs.map(jobFigures)),
            ...rowsOf(options).filter(([, ...values]) => new Set(values).size > 1),
          ]}
        />
      </Panel>
      <PreviewsPanel models={labelled} isLive={isLive} />
    </>
  );
}

/** Says where a model's own epochs begin, unless that is at the first. */
function ResumeNote({ model }: { readonly model: ShownModel }): VNode | null {
  const { name, curve, training } = model;
  const firstEpoch = curve[0]?.[0] ?? 1;
  const earlier = training?.earlierCurve.length
    ? "The earlier losses are those of the resumed model, whose labels may differ."
    : "The earlier losses are not on this computer.";
  return firstEpoch > 1
    ? <p class="muted">{name} starts at epoch {firstEpoch}. {earlier}</p>
    : null;
}

function jobFigures({ detail, results, problem }: LoadedJob): Map<string, string> {
  const folder = resultsFolder(results);
  const figures = new Map([["State", problem || (detail ? stateText(detail.job) : "loading")]]);
  return folder === "" ? figures : figures.set("Results", folder);
}

/** One row for each model and validation set. */
function MetricsTable({ models }: { readonly models: readonly ShownModel[] }): VNode | null {
  const rows = models.flatMap((model) =>
    (model.training?.metrics ?? []).filter(({ figures }) => figures.length > 0)
      .map((one) => ({ title: metricsTitle(model, one), figures: new Map(one.figures) }))
  );
  const names = [...new Set(rows.flatMap(({ figures }) => [...figures.keys()]))];
  return rows.length === 0 ? null : (
    <Panel id="metrics" title="Metrics">
      <Table
        heads={["Model", ...names]}
        rows={rows.map(({ title, figures }) => [title, ...names.map((name) => figures.get(name))])}
      />
    </Panel>
  );
}
