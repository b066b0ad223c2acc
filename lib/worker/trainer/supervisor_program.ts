/**
 * A trainer's supervisor and the runner of its stages as a separate program, for all forms but the
 * compiled binary. It starts in less than half the time of `main.ts`, while the GPU waits. Takes the
 * same arguments as the two subcommands.
 */

import { z } from "zod";
import { errorMessage } from "../../base/error_message.ts";
import { RunFolder } from "../../files/jobs/run_folder.ts";
import { lineWriter } from "../../os/line_writer.ts";
import { runStages } from "./job_stages.ts";
import { runTrainerSupervisor } from "./trainer_supervisor.ts";

const argumentsSchema = z.tuple([
  z.enum(["trainer-supervisor", "job-stages"]),
  z.enum(["--run", "--plan"]),
  z.string().min(1),
  z.string().regex(/^--(more|retry|failed-with=-?\d+)$/).optional(),
]);

if (import.meta.main) {
  const [command, , path, flag] = argumentsSchema.parse(Deno.args);
  if (command === "trainer-supervisor") {
    await runTrainerSupervisor(new RunFolder(path), flag === "--more");
  } else {
    const output = { out: lineWriter(Deno.stdout), err: lineWriter(Deno.stderr) };
    const [, failure] = flag?.split("=") ?? [];
    const failedWith = failure === undefined ? undefined : Number(failure);
    const code = await runStages(path, output, { isRetry: flag === "--retry", failedWith }).catch(
      (error: unknown) => {
        // The last line becomes the reason of the job's failure, so it must not be a stack frame.
        output.err(errorMessage(error));
        return 1;
      },
    );
    Deno.exit(code);
  }
}
