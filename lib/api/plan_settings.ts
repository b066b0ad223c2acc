/** Reads what the settings and the environment add to every job. */

import { openMounts } from "../files/mounts/configured_mounts.ts";
import type { PlanContext } from "../planning/job_plan.ts";
import type { Config } from "../settings/config.ts";

export type PlanSettings = Omit<
  PlanContext,
  "trainingModels" | "chooseModels" | "chooseResumed" | "withUsualMethod"
>;

/** @throws {ConfigError} If a setting is invalid. */
export async function readPlanSettings(
  config: Config,
  { env, tell }: Pick<PlanSettings, "env" | "tell">,
): Promise<PlanSettings> {
  return {
    maps: config.get("maps")?.value ?? [],
    ignoreFlags: config.get("ignore_flags")?.value,
    mounts: await openMounts(config),
    env,
    tell,
  };
}
