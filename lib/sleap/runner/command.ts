/** The runner for custom commands that a worker's owner allows, such as a lab's own conversions. */

import { z } from "zod";
import { jobFields } from "../../protocol/job/job_spec.ts";
import { relativePathSchema } from "../../protocol/job/manifest.ts";
import { defineRunner, type RunnerJob } from "./runner.ts";
import { type DeclaredCommand, type Executables, pythonCommand } from "./runner_command.ts";

/** Validates a command's name. */
export const commandNameSchema = z.string().regex(
  /^[a-z0-9][a-z0-9_-]{0,31}$/,
  "A command name must be 1 to 32 characters (a-z 0-9 _ -)",
);

/** Maximum files besides the first. */
const OTHERS_MAX = 1_000;

const schema = z.strictObject({
  kind: z.literal("run"),
  runner: z.literal("command"),
  ...jobFields,
  /** The name of one of the worker's commands. */
  command: commandNameSchema,
  /** The other files, in argument order. */
  others: z.array(relativePathSchema).max(OTHERS_MAX).optional(),
});
type CommandJob = z.infer<typeof schema>;

export const command = defineRunner<CommandJob>({
  name: "command",
  purpose: "a custom command from the worker's settings",
  kinds: ["run"],
  freeGpuMemoryMb: 0,
  hasConfigurations: false,
  readsVideos: true,
  schema,
  takenSchema: schema.strip(),
  job: commandJob,
});

function commandJob(spec: CommandJob): RunnerJob {
  const files = [spec.package, ...spec.others ?? []];
  return {
    inputs: files.map((path) => ({ path, what: "file" })),
    texts: [],
    logs: [],
    epochsMax: () => undefined,
    refusal: (executables) => {
      if (declared(spec, executables) !== undefined) return undefined;
      const names = Object.keys(executables.commands ?? {});
      return `The worker has no command ${spec.command} (available: ${names.join(", ") || "none"})`;
    },
    stages: (paths, executables) => {
      const found = declared(spec, executables);
      if (found === undefined) {
        throw new Error(`The command ${spec.command} is not configured on this worker`);
      }
      const args = found.args.flatMap((arg) => {
        if (arg === "{files}") return files.map((file) => paths.inputOf(file));
        return [arg.replaceAll("{output}", paths.output)];
      });
      const title = `Running ${spec.command}`;
      return [{ title, command: pythonCommand(found.program, args) }];
    },
    // A command may only print, so no output file is required.
    lacking: () => undefined,
  };
}

function declared(
  { command: name }: CommandJob,
  { commands = {} }: Omit<Executables, "self">,
): DeclaredCommand | undefined {
  return Object.hasOwn(commands, name) ? commands[name] : undefined;
}
