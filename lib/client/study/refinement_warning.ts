/** Says if a job has placed its points between pixels by another method than the rest of its study. */

import { dirname } from "node:path";
import { isAtLeast, NEXT_GENERATION } from "../../sleap/runner/sleap_nn_version.ts";
import { count } from "../../text/amount.ts";
import { cleanText } from "../../text/terminal_text.ts";
import { isTrackerOnly, type StudyJob } from "./core/job_record.ts";
import type { StudyState } from "./study_state.ts";
import type { ReportedVideo } from "./study_warnings.ts";

export async function refinementWarning(
  state: StudyState,
  reported: readonly ReportedVideo[],
): Promise<string | undefined> {
  const { file, record } = reported.findLast(({ record }) => record?.network) ?? {};
  const own = methodOf(record);
  if (file === undefined || own === undefined) return undefined;
  const { recordings } = await state.around(dirname(file));
  const others = recordings.flatMap(({ runs }) => {
    const methods = runs.flatMap(({ job }) => methodOf(job) ?? []);
    return methods.includes(own) ? [] : methods.slice(0, 1);
  });
  if (others.length === 0) return undefined;
  return cleanText(
    `These points were refined by the method ${own}, but those of ${
      count(others.length, "other recording")
    } in the study by ${
      [...new Set(others)].join(" or ")
    }. That shifts points by a fraction of a ` +
      "pixel. To compare them, track all with one model and --replace.",
  );
}

function methodOf(job: StudyJob | undefined): string | undefined {
  const recorded = job?.network?.integral_refinement;
  // A job leaves the choice to sleap-nn only for the models to which that gives DARK.
  if (recorded !== undefined) return recorded === "auto" ? "dark" : recorded;
  const version = job?.worker?.["sleap_nn_version"];
  const hadOneMethod = typeof version === "string" && !isAtLeast(version, NEXT_GENERATION);
  return hadOneMethod && !isTrackerOnly(job) ? "integral" : undefined;
}
