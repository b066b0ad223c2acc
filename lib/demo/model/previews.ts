/** Draws the demo model's predictions on a frame, and reports them as a real trainer does. */

import { join } from "node:path";
import { renamePath } from "../../os/platform/renaming.ts";
import { type LiveModel, PREVIEW_SPLITS, previewName } from "../../protocol/job/live_folder.ts";
import { encodePicture } from "../../sleap/labels/sample/picture.ts";
import type { LinearPose, Split } from "./linear_pose.ts";

/** Preview pixels per pixel of the model's input. */
const ZOOM = 5;
/** Pixels of each arm of a keypoint's cross. */
const ARM = 3;
/**
 * After this many epochs, only every such epoch gets previews, since one may take a millisecond.
 */
const PREVIEW_INTERVAL_EPOCHS = 20;

/** The previews of one demo training. */
export class DemoPreviews {
  readonly #folder: string;
  readonly #state: LiveModel = { name: "demo", batches: [], previews: [] };

  /** @param folder The job's live folder. */
  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Writes the images of `epoch`, which counts from 0, if they are due. */
  async add(epoch: number, model: LinearPose, { training, validation }: Split): Promise<void> {
    if (epoch >= PREVIEW_INTERVAL_EPOCHS && (epoch + 1) % PREVIEW_INTERVAL_EPOCHS !== 0) return;
    for (const split of PREVIEW_SPLITS) {
      const [example] = split === "train" ? training : validation;
      if (example === undefined) continue;
      const png = draw(example.pixels, model.predict(example.pixels));
      await Deno.writeFile(join(this.#folder, `1.${previewName({ split, epoch })}`), png);
    }
    this.#state.previews.push(epoch);
    await Deno.writeTextFile(join(this.#folder, "1.part"), JSON.stringify(this.#state));
    await renamePath(join(this.#folder, "1.part"), join(this.#folder, "1.json"));
  }
}

/** The frame is dimmed, so that white crosses show on it. */
function draw(pixels: Float32Array, keypoints: Float32Array): Uint8Array {
  const size = Math.sqrt(pixels.length);
  const side = ZOOM * size;
  const grey = new Float32Array(side * side).map((_, at) =>
    0.6 * (pixels[Math.floor(at / side / ZOOM) * size + Math.floor(at % side / ZOOM)] ?? 0)
  );
  const mark = (x: number, y: number) => {
    if (x >= 0 && x < side && y >= 0 && y < side) grey[y * side + x] = 1;
  };
  const places = keypoints.map((share) => Math.floor(share * side));
  for (let at = 0; at < places.length; at += 2) {
    const [x = NaN, y = NaN] = places.subarray(at, at + 2);
    for (let step = -ARM; step <= ARM; step++) {
      mark(x + step, y);
      mark(x, y + step);
    }
  }
  return encodePicture({ width: side, height: side, grey });
}
