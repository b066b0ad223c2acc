/** Refuses a model that release 0.4.0 or earlier may have trained on wrongly extracted frames. */

import { badInput } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { readModelProvenance } from "../results/provenance.ts";
import { trainedColour } from "../sleap/config/colour_config.ts";
import { readModelConfig, type TrainedModelFolder } from "../sleap/labels/model_folder.ts";

/**
 * Such a model has learnt from other pixels than it is given. Its record does not tell extraction
 * from a mount, so only its owner can clear it.
 *
 * @throws {UsageError} If one of the models may be such a model.
 */
export async function refuseMispackedModels(models: readonly TrainedModelFolder[]): Promise<void> {
  for (const model of models) {
    const damage = await damageTo(model);
    if (damage === undefined) continue;
    throw badInput(
      `${model.folder} was trained by sleap-rtc 0.4.0 or earlier, which ${damage} when it ` +
        "extracted frames. Train it again. If the worker read the videos from a mount, or they " +
        "are HDF5 or TIFF files of unsigned integers, add " +
        '`"extracted_frames": false,` under "request" in the model\'s provenance.json.',
    );
  }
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
  for (const path of paths.filter((path) => /\.(h5|hdf5|tiff?)$/i.test(path))) {
    if (!isVisibleSync(path)) return `may have reduced the pixels of the missing ${path} to 8 bits`;
    const { hasSignedPixels } = await import("../sleap/labels/videos/pixel_type.ts");
    if (await hasSignedPixels(path)) return `reduced the pixels of ${path} to 8 bits`;
  }
  return undefined;
}
