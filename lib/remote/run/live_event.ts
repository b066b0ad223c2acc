/** The events of a training for a window that plots batches and shows previews. */

import type { PreviewId } from "../../protocol/job/live_folder.ts";
import type { SubmissionEvent } from "./event.ts";

/** Epochs and batches count from 0. An epoch's batches and previews precede its `epoch` event. */
export type LiveEvent =
  | SubmissionEvent
  | {
    readonly type: "batch";
    readonly epoch: number;
    readonly batch: number;
    readonly loss: number;
  }
  | {
    readonly type: "preview";
    readonly epoch: number;
    readonly split: PreviewId["split"];
    /** Such as `train.0003.png`. No part of it is a worker's text. */
    readonly name: string;
    readonly png: Uint8Array;
  }
  /** Why batches or previews are missing. Sent once for each run at most. */
  | { readonly type: "note"; readonly text: string };
