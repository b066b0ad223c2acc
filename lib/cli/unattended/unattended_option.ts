/** The options `--detach` and `--notify`: a job that nobody sits in front of. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, withDefault } from "@optique/core/modifiers";
import { flag, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { UNATTENDED_REATTACH } from "../job/job_option.ts";
import type { Io } from "../terminal/io.ts";

/** `--detach` and `--notify TARGET`. */
export const unattendedOptions = object("Background jobs", {
  detach: withDefault(
    flag("--detach", {
      description:
        message`Return when the job is running or queued, and download the results in the background`,
    }),
    false,
  ),
  notify: multiple(option("--notify", string({ metavar: "TARGET" }), {
    description:
      message`Send a notification when the job finishes or fails: "desktop", a webhook URL or a shell command; may be repeated`,
  })),
});

/** What a command with {@linkcode unattendedOptions} is given. */
export interface UnattendedFlags {
  readonly detach: boolean;
  readonly notify: readonly string[];
  readonly json: boolean;
  readonly reattach: number;
}

/** A command's `run`, in the background and with notifications where its flags ask for that. */
export function unattended<Flags extends UnattendedFlags>(
  run: (given: Flags, io: Io) => Promise<number>,
): (given: Flags, io: Io) => Promise<number> {
  const notified = async (given: Flags, io: Io) => {
    const { withNotifications } = await import("./notifier.ts");
    return await withNotifications(given.notify, io, (io) => run(given, io));
  };
  return async (given, io) => {
    if ("dryRun" in given && given.dryRun === true) return await run(given, io);
    if (!given.detach) return await notified(given, io);
    const { inBackground } = await import("./background.ts");
    const reattach = Math.max(given.reattach, UNATTENDED_REATTACH);
    return await inBackground(given, io, (io) => notified({ ...given, reattach }, io));
  };
}
