/** Converts the trained and published models for the page. Pure. */

import type { PublicModel } from "../api/public/contract.ts";
import { count, formatPixels } from "../base/text/amount.ts";
import { cleanText } from "../protocol/name/terminal_text.ts";
import type { PageTrainedModel } from "./page/model.ts";

/** Withdrawn models are left out, because nobody can use them. */
export function pageTrainedModelsOf(models: readonly PublicModel[]): PageTrainedModel[] {
  return models.filter(({ published }) => published?.state !== "withdrawn").map((model) => ({
    name: cleanText(model.name),
    jobId: model.published === undefined ? model.id ?? null : null,
    type: cleanText(model.type),
    trainedAtMs: model.trainedAtMs,
    frames: String(model.labelledFrames ?? ""),
    error: formatPixels(model.errorMedianPx ?? null),
    place: cleanText(placeOf(model)),
  }));
}

function placeOf({ published, problem }: PublicModel): string {
  if (published === undefined) return `this computer${problem ? `, but ${problem}` : ""}`;
  const { by, state, copies } = published;
  return `published by ${by}, ${state === "available" ? `on ${count(copies, "worker")}` : state}`;
}
