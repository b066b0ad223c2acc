/**
 * Sends notifications for a foreground command. The command drops the permission to run programs
 * before it talks to workers, so it first starts a notifier process that waits for the outcome.
 */

import { SECOND_MS } from "../../base/time.ts";
import { selfCommand } from "../../os/self_command.ts";
import type { JobNotification } from "../../net/notification/webhook.ts";
import { TrainerOutput } from "../../worker/trainer/trainer_output.ts";
import { failureReportOf } from "../command/failure_report.ts";
import type { Io, JobMilestone } from "../terminal/io.ts";
import { checkTarget, notifierEnvironment } from "./notification.ts";

/**
 * Runs `work`, then notifies `named` or else `SLEAP_RTC_NOTIFY`. Nothing is sent after Ctrl-C or
 * detaching, because the job continues. A failed notification is reported but does not change the
 * exit code.
 *
 * @throws {UsageError} Before `work` starts, if a target cannot be notified from this computer.
 */
export async function withNotifications(
  named: readonly string[],
  io: Io,
  work: (io: Io) => Promise<number>,
): Promise<number> {
  const targets = notifyTargets(named, io);
  if (targets.length === 0) return await work(io);
  for (const target of targets) await checkTarget(target, io.env);
  const notify = startNotifier(targets, io);
  let last: JobMilestone = { standing: "waiting" };
  const reached = (milestone: JobMilestone) => {
    last = milestone;
    io.reached?.(milestone);
  };
  try {
    // Inherit from `io`, since a copy would freeze the terminal's size.
    const exitCode = await work(Object.setPrototypeOf({ reached }, io));
    await notify(last.standing === "detached" ? null : doneNotification(last, exitCode));
    return exitCode;
  } catch (error) {
    const isStillRunning = io.interruption().aborted || last.standing === "detached";
    await notify(isStillRunning ? null : await failureNotification(last, error));
    throw error;
  }
}

/** Returns `named`, or else the target in `SLEAP_RTC_NOTIFY`. */
export function notifyTargets(named: readonly string[], io: Pick<Io, "env">): readonly string[] {
  const defaultTarget = io.env("SLEAP_RTC_NOTIFY");
  return named.length === 0 && defaultTarget ? [defaultTarget] : named;
}

/** Returns the notification for a successful job. */
export function doneNotification(last: JobMilestone, exit_code: number): JobNotification {
  const info = { job_id: last.jobId ?? null, folder: last.folder ?? null, exit_code };
  return { ...info, status: "done", text: last.summary ?? "Done" };
}

/** Returns the notification for a job that ended with `error`. */
export async function failureNotification(
  last: JobMilestone,
  error: unknown,
): Promise<JobNotification> {
  const { kind, message, exitCode } = await failureReportOf(error);
  const status = STATUS[kind] ?? "failed";
  const text = `${last.jobId ?? "Job"} ${status}: ${message}`;
  return { ...doneNotification(last, exitCode), status, text };
}

/** Failure kinds whose status is not `failed`. */
const STATUS: Readonly<Record<string, JobNotification["status"]>> = {
  job_cancelled: "cancelled",
  worker_lost: "lost",
};

/**
 * Starts the notifier. Returns a function that sends it one notification, or null, and waits for it
 * to exit.
 */
function startNotifier(targets: readonly string[], io: Io) {
  const { executable, leading } = selfCommand();
  const child = new Deno.Command(executable, {
    args: [...leading, "notifier"],
    env: notifierEnvironment(targets),
    stdin: "piped",
    stdout: "piped",
    stderr: "piped",
  }).spawn();
  return async (notification: JobNotification | null): Promise<void> => {
    const outputs = [child.stdout, child.stderr].map((stream) =>
      new TrainerOutput(stream, ({ text }) => io.err(text))
    );
    const read = Promise.all(outputs.map((output) => output.read()));
    await new Blob([JSON.stringify(notification)]).stream().pipeTo(child.stdin).catch((error) => {
      // Ctrl-C ends the notifier, too.
      if (notification !== null) io.err(`Could not send the notification: ${error}`);
    });
    await child.status;
    // The user's command may have left a process behind that keeps the pipes open.
    const timer = setTimeout(() => outputs.forEach((output) => output.stop()), SECOND_MS);
    await read.finally(() => clearTimeout(timer));
  };
}
