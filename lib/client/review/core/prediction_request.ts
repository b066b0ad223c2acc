/** Says how a prediction was made, from the record of its request. */

/** The parts of that record which decide it. */
export interface PredictionRequest {
  readonly inputs: { readonly files: readonly { readonly path: string }[] };
  readonly models: { readonly files: readonly unknown[] };
  readonly model_job?: string;
  readonly options: Readonly<Record<string, unknown>>;
}

/**
 * Returns whether a prediction counted its frames from the video's start. Those that labels name are
 * found by seeking, as in SLEAP (`follows_labels` in `exact_prediction.py`).
 */
export function countsFrames(input: string, request: PredictionRequest | undefined): boolean {
  if (!/\.slp$/i.test(request?.inputs.files[0]?.path ?? input)) return true;
  const { video_index: video, frame_filter: filter } = request?.options ?? {};
  return video !== undefined && filter === undefined && hasModel(request);
}

/** Returns whether its frames are known to have SLEAP's numbers. Poses that were only tracked may not. */
export function hasSeekNumbers(input: string, request: PredictionRequest | undefined): boolean {
  return hasModel(request) && !countsFrames(input, request);
}

/** Returns false if the request only tracked existing predictions, or is not known. */
export function hasModel(request: PredictionRequest | undefined): boolean {
  return request?.model_job !== undefined || Boolean(request?.models.files.length);
}
