/** Describes a video that shows only a part of its recording, such as one well of a plate. */

import { z } from "zod";

/** As sleap-io stores it. */
export const videoCropSchema = z.object({
  /** Left, top, right and bottom, in pixels. They may lie outside the recording. */
  crop: z.tuple([z.number(), z.number(), z.number(), z.number()]),
  /** The grey level or colour outside the recording. */
  fill: z.union([z.number(), z.array(z.number())]).default(0),
});
export type VideoCrop = z.infer<typeof videoCropSchema>;

/** A rectangle in the pixels of a recording. */
export type CropBox = Readonly<Record<"left" | "top" | "width" | "height", number>>;

export function cropBox({ crop: [left, top, right, bottom] }: VideoCrop): CropBox {
  return { left, top, width: right - left, height: bottom - top };
}
