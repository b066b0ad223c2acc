/** Warns of a model that release 0.4.0 or earlier may have trained on wrongly extracted frames. */

import { isVisibleSync } from "../os/disk/existence.ts";
import { readModelProvenance } from "../remote/run/provenance.ts";
import { trainedColour } from "../sleap/config/colour_config.ts";
import { readModelConfig, type TrainedModelFolder } from "../sleap/labels/model_folder.ts";

/** Returns one warning for each such model. Its record does not tell extraction from a mount. */
export async function mispackedModelWarnings(
  models: readonly TrainedModelFolder[],
): Promise<string[]> {
  const warnings: string[] = [];
  for (const model of models) {
    const damage = await damageTo(model);
    if (damage === undefined) continue;
    warnings.push(
      `Warning: ${model.folder} was trained by sleap-rtc 0.4.0 or earlier, which ${damage} when it ` +
        "extracted frames. Train it again, unless the worker read them from a mount.",
    );
  }
  return warnings;
}

async function damageTo(model: TrainedModelFolder): Promise<string | undefined> {
  const { request } = await readModelProvenance(model.folder) ?? {};
  if (request === undefined || request.extracted_frames !== undefined) return undefined;
  // Only uploaded videos have a digest.
  const paths = request.videos.files.flatMap(({ path, sha256 }) => sha256 === null ? path : []);
  const hasPng = paths.some((path) => /\.png$/i.test(path));
  if (hasPng && trainedColour(await readModelConfig(model)) === "colour") {
    return "exchanged red and blue in its PNG pictures";
  }
  for (
    const path of paths.filter((path) => /\.(h5|hdf5|tiff?)$/i.test(path) && isVisibleSync(path))
  ) {
    const { hasSignedPixels } = await import("../sleap/labels/videos/pixel_type.ts");
    if (await hasSignedPixels(path)) return `reduced the pixels of ${path} to 8 bits`;
  }
  return undefined;
}
