/** Names several videos of a batch in one line. */

import type { BatchVideoView } from "../../client/view/job_event.ts";
import { errorMessage } from "../../base/error_message.ts";
import { someNames } from "../../text/name_list.ts";
import { cleanText } from "../../text/terminal_text.ts";

/** Returns the first names, and the number of the others. */
export function namesOf(videos: readonly BatchVideoView[]): string {
  return cleanText(someNames(videos.map(({ name }) => name)));
}

/** Returns one line for each distinct reason that videos have failed for. */
export function failureLines(videos: readonly BatchVideoView[]): string[] {
  const failed = videos.filter(({ state }) => state === "failed");
  return [...Map.groupBy(failed, ({ error }) => errorMessage(error))]
    .map(([reason, same]) => `${namesOf(same)}: ${cleanText(reason)}`);
}
