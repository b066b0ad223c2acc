/** Implements `results --open`: downloads the results and opens them in SLEAP. */

import { join } from "node:path";
import { signalChild } from "../../os/platform/process_group.ts";
import { selfCommand } from "../../os/self_command.ts";
import { predictionsIn } from "../../sleap/labels/result_contents.ts";
import type { LinkFlags } from "../setup/link_setting.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { localJobsOf, resolveStudyJobId } from "./job_option.ts";
import { openInSleap } from "./sleap_label.ts";

/**
 * Downloads the results in a child process with the same arguments, then opens the predictions. A
 * process that talks to workers must first drop its permission to run programs. Returns the exit
 * code.
 */
export async function fetchAndOpen(
  flags: LinkFlags & {
    readonly job: string | undefined;
    readonly output: string | undefined;
  },
  io: Io,
): Promise<number> {
  const jobId = await resolveStudyJobId(flags, io);
  // Ctrl-C reaches both processes. Trap it here, and let the child print the next steps.
  const interruption = io.interruption();
  const { executable, leading } = selfCommand();
  // Name the job explicitly, since a newer one may be submitted meanwhile.
  const named = flags.job === undefined ? [jobId] : [];
  const child = new Deno.Command(executable, {
    args: [...leading, ...Deno.args.filter((arg) => arg !== "--open"), ...named],
    stdin: "inherit",
    stdout: "inherit",
    stderr: "inherit",
  }).spawn();
  // SIGTERM may have been sent to this process alone.
  const forwardSignal = () => interruption.reason === "SIGTERM" && signalChild(child, "SIGTERM");
  interruption.addEventListener("abort", forwardSignal);
  const { code } = await child.status;
  interruption.removeEventListener("abort", forwardSignal);
  if (code !== EXIT.ok) return code;
  const jobs = await localJobsOf(io);
  const { folder, files: downloaded } = await jobs.results(jobId, flags.output);
  const corrected = downloaded && (await jobs.resultState(downloaded)).proofreading?.file;
  const [file] = downloaded === undefined
    ? [join(folder, "predictions.slp")]
    : predictionsIn(downloaded);
  if (file === undefined) io.err(`${jobId} has no predictions to open`);
  else await openInSleap(corrected ?? file, io);
  return EXIT.ok;
}
