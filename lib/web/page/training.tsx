/** Shows a training's models, their metrics and their loss curves. */

import type { VNode } from "preact";
import { formatLoss } from "../../text/amount.ts";
import type { PageMetrics } from "./job_model.ts";
import { LineChart } from "./line_chart.tsx";
import { Facts, JobLink, Panel, Table } from "./panel.tsx";
import type { ShownModel } from "./shown_models.ts";

interface ModelsProps {
  readonly models: readonly ShownModel[];
}

/** Returns a model's lowest validation loss as text. Empty if it has no curve. */
function lowestLoss({ curve }: ShownModel): string {
  const lowest = curve.reduce((low, [, , loss]) => Math.min(low, loss ?? Infinity), Infinity);
  return curve.length === 0 ? "" : formatLoss(lowest === Infinity ? null : lowest);
}

/** Returns the heading of a model's metrics on one validation set. */
export function metricsTitle({ name }: ShownModel, { setName }: PageMetrics): string {
  return [name, setName].filter(Boolean).join(", ");
}

/** One row for each model. It links to the page of the model's task, unless that is page `id`. */
export function ModelsPanel({ id, models }: { readonly id?: string } & ModelsProps): VNode {
  return (
    <Panel id="models" title="Models">
      <Table
        heads={["Model", "State", "Worker", "Progress", "Lowest validation loss"]}
        rows={models.map((model) => [
          model.taskId === id
            ? model.name
            : <JobLink key="name" id={model.taskId}>{model.name}</JobLink>,
          <span key="state" class="dot" data-state={model.state}>{model.state}</span>,
          model.worker,
          [model.progress, model.failure].filter(Boolean).join(": "),
          lowestLoss(model),
        ])}
      />
    </Panel>
  );
}

/** Each model's quality on its validation frames. */
export function MetricsPanel({ models }: ModelsProps): VNode | null {
  const all = models.flatMap((model) =>
    (model.training?.metrics ?? []).map((one) => ({ ...one, title: metricsTitle(model, one) }))
  );
  return all.length === 0 ? null : (
    <Panel id="metrics" title="Metrics">
      {all.map(({ title, figures }, index) => (
        <div key={index}>
          {title !== "" && <h3>{title}</h3>}
          <Facts facts={figures} />
          {figures.length === 0 && (
            <p class="muted">
              No metrics. sleap-nn saves them from 0.3.2 on, if the model finds animals in the
              validation frames.
            </p>
          )}
        </div>
      ))}
    </Panel>
  );
}

/** One chart for each model that has finished an epoch. */
export function CurvesPanel({ models }: ModelsProps): VNode | null {
  const started = models.filter(({ curve }) => curve.length > 0);
  return started.length === 0 ? null : (
    <Panel id="curves" title="Loss">
      {started.map((model) => (
        <div key={model.key}>
          {models.length > 1 && <h3>{model.name}</h3>}
          <Curve model={model} />
        </div>
      ))}
    </Panel>
  );
}

/** The losses of one model, after those of the trainings that it has resumed. */
function Curve({ model: { curve, training } }: { readonly model: ShownModel }): VNode {
  const earlier = training?.earlierCurve ?? [];
  const points = [...earlier, ...curve];
  return (
    <>
      <LineChart
        xLabel="Epoch"
        yLabel="Loss"
        lines={[
          { label: "Training", points: points.map(([epoch, loss]) => [epoch, loss]) },
          { label: "Validation", points: points.map(([epoch, , loss]) => [epoch, loss]) },
        ]}
      />
      {earlier.length > 0 && (
        <p class="muted">
          This job starts at epoch{" "}
          {curve[0]?.[0]}. The earlier losses are those of the resumed model, whose labels may
          differ.
        </p>
      )}
    </>
  );
}
