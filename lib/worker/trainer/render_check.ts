/** Checks that a trainer's Python can render videos, which needs system libraries that servers may lack. */

import { dirname } from "node:path";
import { errorMessage } from "../../base/error_message.ts";
import { addMs, FAR_FUTURE, type Instant, MINUTE_MS } from "../../base/time.ts";
import { systemClock } from "../../os/clock.ts";
import { PLATFORM } from "../../os/platform/platform.ts";
import { renderCheckCommand } from "../../sleap/runner/result_stages.ts";
import type { Executables } from "../../sleap/runner/runner_command.ts";
import { withWorkerVariables } from "../../sleap/runner/stage_command.ts";
import { runPlanOf } from "./job_process.ts";
import { pythonFault } from "./python_fault.ts";

/** For the imports. Lower: a Python on a slow network disk counts as unable. */
const IMPORT_MS = 2 * MINUTE_MS;
/** For how long a fault is remembered. Higher: installing the library takes longer to count. */
const FAULT_MS = MINUTE_MS;
const DETAIL_LENGTH_MAX = 300;

/** Tries each Python when a job first needs it, so that workers start no slower. */
export class RenderCheck {
  readonly #answers = new Map<string, { fault: Promise<string | undefined>; until: Instant }>();

  /** Returns why `python`, which is that of `executables`, cannot render, if it cannot. */
  faultOf(python: string, executables: Omit<Executables, "self">): Promise<string | undefined> {
    const known = this.#answers.get(python);
    if (known !== undefined && systemClock.now() < known.until) return known.fault;
    const answer = {
      until: FAR_FUTURE,
      fault: this.#tryImports(python, executables).catch(errorMessage).then((detail) => {
        if (detail === undefined) return undefined;
        answer.until = addMs(systemClock.now(), FAULT_MS);
        const remedy = /libE?GL\./.test(detail)
          ? "install libegl1 and libgl1 there"
          : "install a newer sleap-nn there";
        return `The worker cannot render videos (${detail.slice(0, DETAIL_LENGTH_MAX)}); ` +
          `${remedy}, or remove --export mp4`;
      }),
    };
    this.#answers.set(python, answer);
    return answer.fault;
  }

  /** Returns the last line of the error, if there is one. */
  async #tryImports(
    python: string,
    executables: Omit<Executables, "self">,
  ): Promise<string | undefined> {
    const command = withWorkerVariables(executables, renderCheckCommand(python));
    // Python imports from its current folder, and on Windows any user may write to the root folder.
    const folder = PLATFORM.hasModes ? "/" : dirname(python);
    const plan = await runPlanOf(command, folder, 0);
    return await pythonFault(plan, IMPORT_MS);
  }
}
