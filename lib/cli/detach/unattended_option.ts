/** Defines `--detach` and `--notify`, for jobs that nobody watches. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import type { Io } from "../terminal/io.ts";
import { toggle } from "../terminal/toggle.ts";
import type { UnattendedFlags } from "./detacher.ts";

/** `--detach` and `--notify TARGET`. */
export const unattendedOptions = object("Background jobs", {
  detach: toggle(
    "--detach",
    message`Return when workers hold the job, and download the results in the background`,
  ),
  notify: multiple(option("--notify", string({ metavar: "TARGET" }), {
    description:
      message`Send a notification when the job finishes or fails: "desktop", a webhook URL or a shell command; may be repeated`,
  })),
});

/** Wraps a command's `run` with `io.detacher` and notifications, as its flags request. */
export function unattended<Flags extends UnattendedFlags>(
  run: (flags: Flags, io: Io) => Promise<number>,
): (flags: Flags, io: Io) => Promise<number> {
  return async (flags, io) => {
    if ("dryRun" in flags && flags.dryRun === true) return await run(flags, io);
    const { runUnattended } = await import("./detacher.ts");
    return await runUnattended(flags, io, (io) => run(flags, io));
  };
}
