/** Shows a training's preview images, from its worker or from the downloaded results. */

import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import { fetchJson, jobUrl, poll } from "./api.ts";
import type { PagePreviews } from "./job_model.ts";
import { Panel } from "./panel.tsx";
import type { ShownModel } from "./shown_models.ts";

/** One preview. Epochs count from 1. */
interface PreviewImage {
  readonly epoch: number;
  readonly split: string;
  readonly url: string;
}

/** Each model's images by epoch. New ones appear while it trains. */
export function PreviewsPanel(
  { models, isLive }: { readonly models: readonly ShownModel[]; readonly isLive: boolean },
): VNode | null {
  const shown = models.filter(({ source, training }) => source?.hasPreviews || training);
  return shown.length === 0 ? null : (
    <Panel id="images" title="Preview images">
      {shown.map((model) => (
        <div key={model.key}>
          {models.length > 1 && <h3>{model.name}</h3>}
          <ModelPreviews model={model} isLive={isLive} />
        </div>
      ))}
      <p class="muted">
        In sleap-nn's images, green dots are labels, red dots are predictions and red lines are
        errors. The glow is the model's confidence.
      </p>
    </Panel>
  );
}

function ModelPreviews(
  { model, isLive }: { readonly model: ShownModel; readonly isLive: boolean },
): VNode {
  const { taskId, training, source } = model;
  const { hasPreviews = false, isActive = false } = source ?? {};
  const kept = (training?.images ?? [])
    .map((image) => ({ ...image, url: jobUrl(taskId, `/images/${image.number}`) }));
  const remote = usePreviews(taskId, isLive && hasPreviews && kept.length === 0, isActive);
  const images = kept.length > 0 ? kept : remoteImages(model, remote);
  if (images.length > 0) return <EpochImages images={images} />;
  return (
    <p class="empty">
      {remote === undefined && hasPreviews ? "Loading" : remote?.problem || (
        <>
          {isActive ? "None yet" : "None on its worker"}. Each epoch ends with one if the
          configuration has <code>visualize_preds_during_training: true</code>.
        </>
      )}
    </p>
  );
}

/** Polls until the job has finished, and once more. A failed request keeps the last list. */
function usePreviews(id: string, isWanted: boolean, isActive: boolean): PagePreviews | undefined {
  const [previews, setPreviews] = useState<PagePreviews>();
  useEffect(() => {
    if (!isWanted) return;
    const fail = (problem: string) =>
      setPreviews((last) => ({ runId: "", models: [], ...last, problem }));
    return poll(async (signal) => {
      const answer = await fetchJson<PagePreviews>(jobUrl(id, "/previews"), { signal });
      if (answer.problem === "") setPreviews(answer);
      else fail(answer.problem);
      return isActive;
    }, fail);
  }, [id, isWanted, isActive]);
  return previews;
}

function remoteImages(
  { taskId, number }: ShownModel,
  previews: PagePreviews | undefined,
): PreviewImage[] {
  // A restarted job has other images for the same epochs.
  const query = { run: previews?.runId ?? "" };
  return (previews?.models[number - 1]?.previews ?? []).flatMap((epoch) =>
    ["train", "validation"].map((split) => ({
      epoch: epoch + 1,
      split,
      url: jobUrl(taskId, `/previews/${number}/${split}/${epoch}`, query),
    }))
  );
}

/** The slider stays at the newest epoch until it is moved back. */
function EpochImages({ images }: { readonly images: readonly PreviewImage[] }): VNode {
  const epochs = [...new Set(images.map(({ epoch }) => epoch))];
  const [chosen, choose] = useState<number>();
  const index = chosen !== undefined && epochs.includes(chosen)
    ? epochs.indexOf(chosen)
    : epochs.length - 1;
  const epoch = epochs[index];
  return (
    <>
      <div class="frames">
        {images.filter((image) => image.epoch === epoch).map(({ url, split }) => (
          <figure key={split}>
            <img src={url} alt={`Predictions on a ${split} frame after epoch ${epoch}`} />
            <figcaption class="muted">{split} frame</figcaption>
          </figure>
        ))}
      </div>
      <label class="controls">
        Epoch {epoch}
        <input
          type="range"
          max={epochs.length - 1}
          value={index}
          aria-valuetext={`Epoch ${epoch}`}
          onInput={({ currentTarget: { valueAsNumber: at } }) =>
            choose(at < epochs.length - 1 ? epochs[at] : undefined)}
        />
      </label>
    </>
  );
}
