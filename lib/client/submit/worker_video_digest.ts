/** Asks the room for the content of the videos that a prediction reads and only workers have. */

import type { PreparedJob, SentJob } from "../../planning/input_option.ts";
import type { JobVideo } from "../../planning/job_videos.ts";
import { kindTraits } from "../../protocol/job/job_kind.ts";
import type { LinkedOptions } from "../../remote/room/linked_session.ts";
import type { JobRequest } from "../../remote/run/job_request.ts";

/**
 * A worker answers without the digest if reading takes it some seconds, and reads on for the next
 * inquiry. Lower: `--resume` refuses more predictions that were made from a slow disk.
 */
const INQUIRIES_MAX = 4;

/** Whether the job reads frames of the video, and this computer lacks it. */
export function isWorkerVideo({ need, local }: JobVideo): boolean {
  return need === "frames" && local === undefined;
}

/** Returns `undefined` if the job has no such video, or no worker can read them all now. */
export async function askWorkerVideoDigest(
  job: PreparedJob,
  requestFor: (sent: SentJob) => JobRequest,
  options: LinkedOptions,
): Promise<string | undefined> {
  const videos = (job.videos ?? []).map((video) => ({ ...video, isNeeded: isWorkerVideo(video) }));
  if (!kindTraits(job.spec.kind).predicts || !videos.some(({ isNeeded }) => isNeeded)) {
    return undefined;
  }
  const { inquireVideoSupport } = await import("../../remote/run/video_inquiry.ts");
  const { withUploads } = await import("../../planning/video_delivery.ts");
  const sent = await withUploads({ ...job, videos }, []);
  // A busy worker can answer too.
  const request = { ...requestFor(sent), isFresh: false, mayWait: true };
  const { support, ask } = await inquireVideoSupport(request, options);
  if (support !== "mounts") return undefined;
  for (let inquiries = 1;; inquiries++) {
    const { videoDigest, isAccepted } = await ask(request);
    if (videoDigest !== undefined || !isAccepted || inquiries === INQUIRIES_MAX) return videoDigest;
  }
}
