/** Runs one job of an old client, through this program's own `train --json` or `track --json`. */

import { once } from "node:events";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { z } from "zod";
import type { PeerId } from "../base/id.ts";
import { onAbort } from "../os/deadline.ts";
import { withVariables } from "../os/platform/environment.ts";
import { signalGroup, startGroup } from "../os/platform/process_group.ts";
import { selfCommand } from "../os/self_command.ts";
import { decodeJson } from "../protocol/decoding/decode.ts";
import { CLIENT_PACKAGE_VARIABLE } from "./client_package.ts";

const eventSchema = z.discriminatedUnion("event", [
  z.object({ event: z.literal("output"), text: z.string() }),
  z.object({ event: z.literal("waiting") }),
  z.object({ event: z.literal("error"), message: z.string() }),
]);

/** Where a job runs and reports. */
export interface BridgedJobOptions {
  readonly worker: PeerId;
  /** The settings that lead to the room. Undefined removes a variable. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly packageFolder: string;
  readonly outputFolder: string;
  readonly onLog: (line: string) => void;
  readonly signal: AbortSignal;
}

/** Returns why the job failed, or undefined once its results are in the output folder. */
export async function runBridgedJob(
  args: readonly string[],
  { worker, env, packageFolder, outputFolder, onLog, signal }: BridgedJobOptions,
): Promise<string | undefined> {
  signal.throwIfAborted();
  const { executable, leading } = selfCommand();
  const options = ["--legacy", "--json", `--worker=${worker}`, `--output=${outputFolder}`];
  const all = withVariables(Deno.env.toObject(), {
    ...env,
    [CLIENT_PACKAGE_VARIABLE]: packageFolder,
  });
  // Ctrl-C in the worker's terminal drains the worker, and must not interrupt its jobs.
  const child = startGroup(executable, {
    args: [...leading, ...args, ...options],
    env: Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)),
    stdin: "null",
    stdout: "piped",
  });
  using _abort = onAbort(signal, () => signalGroup(child.pid, "SIGTERM"));
  let failure: string | undefined;
  let isQueued = false;
  const lines = createInterface({ input: Readable.from(child.stdout) }).on("line", (line) => {
    const event = decodeJson(line, eventSchema);
    if (!event.ok) return;
    if (event.value.event === "output") onLog(event.value.text);
    else if (event.value.event === "error") failure = event.value.message;
    else if (!isQueued) onLog("The worker is busy, so the job is queued");
    isQueued ||= event.value.event === "waiting";
  });
  const [{ code }] = await Promise.all([
    child.status,
    once(lines, "close"),
    child.stderr.pipeTo(new WritableStream()),
  ]);
  return code === 0 ? undefined : failure ?? "The job was interrupted on the worker";
}
