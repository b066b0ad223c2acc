/** Runs one command line of SLEAP or sleap-nn in the room and returns the trainer's exit code. */

import { merge, object } from "@optique/core/constructs";
import { formatMessage } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { parseSync } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { integer } from "@optique/core/valueparser";
import type { Room } from "../../api/room.ts";
import type { PreparedPlan } from "../../client/submit/prepared_plan.ts";
import { errorMessage } from "../../base/error_message.ts";
import { TrainerFailure } from "../../base/failure.ts";
import { UsageError } from "../../base/usage_error.ts";
import { predictCall } from "../../drop_in/predict_call.ts";
import { sleapTrackCall } from "../../drop_in/sleap_track_call.ts";
import { sleapTrainCall } from "../../drop_in/sleap_train_call.ts";
import { trainCall } from "../../drop_in/train_call.ts";
import type { TrainerCall } from "../../drop_in/trainer_call.ts";
import { jsonText } from "../../text/terminal_text.ts";
import { parseJobOptions } from "../../planning/job_description.ts";
import { UnconfirmedVideos } from "../../planning/unconfirmed_videos.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import { shellWords } from "../../sleap/runner/exported_prediction.ts";
import { failureReportOf } from "../command/failure_report.ts";
import { UNATTENDED_REATTACH } from "../job/job_option.ts";
import { openPlanner, sendPlanned } from "../job/job_planning.ts";
import { requireOneWait, submissionOptions } from "../job/job_submission.ts";
import { withAcceptedVideos } from "../job/video_question.ts";
import { clientOptions } from "../option/client_option.ts";
import { mapsOf } from "../option/mount_option.ts";
import { prepareUserFiles } from "../setup/user_files.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";
import { SignalTrap } from "../terminal/signal_trap.ts";
import type { EndSignal } from "../terminal/stop_requests.ts";
import { RemoteTrainer } from "./remote_trainer.ts";

const OPTIONS_VARIABLE = "SLEAP_RTC_OPTIONS";
const STOPPED_EARLY = "The training was stopped before it started, so there is no model.";
/** The exit code of an uncaught exception, with which the real programs end on an unusable file. */
const EXIT_PYTHON_ERROR = 1;
const parser = merge(
  object({ ...submissionOptions, gpus: optional(option("--gpus", integer({ min: 1 }))) }),
  clientOptions,
);

/** A subcommand of `sleap-nn`, or a program that has none, with its arguments. */
interface CalledLine {
  readonly command: string;
  readonly args: readonly string[];
  /** Whether `command` is such a program. */
  readonly isSingle: boolean;
}

/** Runs a command line on a worker. Returns the exit code, or re-raises a received signal. */
export async function runInRoom(line: CalledLine, io: Io): Promise<number> {
  if (!await prepareUserFiles(io)) return EXIT.usage;
  const trainer = new RemoteTrainer(io);
  const { gui } = trainer;
  gui?.isCancelled().then(
    (isCancelled) => isCancelled && trainer.end("cancel"),
    (error) => gui.warn(`Cancel will not reach the job: ${errorMessage(error)}`),
  );
  const signals: EndSignal[] = [];
  using trap: SignalTrap = new SignalTrap((signal) => {
    const count = signals.push(signal);
    // The GUI sends no signals. This is a logout or a shutdown, which the job must survive.
    if (gui !== undefined) trap.reraise(signal);
    else if (count === 1) trainer.end();
    else if (count === 2) trainer.leave();
    else trap.reraise(signal);
  });
  let exitCode: number;
  try {
    const flags = parseOptions(io.env(OPTIONS_VARIABLE) ?? "");
    const call = await callOf(line, flags.gpus);
    for (const warning of call.warnings ?? []) trainer.io.err(warning);
    requireOneWait(flags);
    // The drop-in prints the trainer's whole output, so it is never quiet.
    const planner = await openPlanner(flags, trainer.io, true);
    const send = async (accepted: readonly PathMap[]) => {
      const maps = [...mapsOf(flags.maps), ...accepted];
      await using plan = await planner.single(parseJobOptions({ ...flags, maps }), {
        prepare: () => call.prepare(maps, planner.context.maps),
        place: call.place,
      });
      const submit = (prepared: PreparedPlan, room: Room) =>
        trainer.run(call, prepared, plan.place, room);
      return await sendPlanned(plan, flags, trainer.io, submit);
    };
    // SLEAP's window passes on the terminal that it was started from, where nobody looks.
    const mayAsk = gui === undefined && !line.args.includes("--gui");
    exitCode = await withAcceptedVideos(send, trainer.io, mayAsk);
  } catch (error) {
    if (error instanceof Deno.errors.BrokenPipe) throw error;
    if (trainer.io.interruption().aborted) {
      exitCode = EXIT.interrupted;
      if (!trainer.isCancelled) gui?.fail(STOPPED_EARLY, { canRunLocally: false });
    } else exitCode = await report(error, line, trainer);
  }
  return signals[0] === undefined ? exitCode : await trap.reraise(signals[0]);
}

function callOf({ command, args }: CalledLine, gpus: number | undefined): Promise<TrainerCall> {
  if (command === "sleap-track") return sleapTrackCall(args);
  if (command === "sleap-train") return sleapTrainCall(args, gpus);
  // `sleap-nn-track` and `sleap-nn-train` are older names of the subcommands.
  const subcommand = command.replace(/^sleap-nn-/, "");
  return subcommand === "train" ? trainCall(args, gpus) : predictCall(subcommand, args);
}

/**
 * Parses sleap-rtc's options. They come from the environment, since the command line is sleap-nn's.
 */
function parseOptions(text: string) {
  const parsed = parseSync(parser, shellWords(text));
  if (!parsed.success) throw new UsageError(`${OPTIONS_VARIABLE}: ${formatMessage(parsed.error)}`);
  const { output, runName, json, reattach } = parsed.value;
  if (output !== undefined || runName !== undefined || json) {
    throw new UsageError(
      `${OPTIONS_VARIABLE} cannot contain --output, --run-name or --json. ` +
        "Remove them, and use the sleap-nn options instead.",
    );
  }
  return { ...parsed.value, reattach: Math.max(reattach, UNATTENDED_REATTACH) };
}

/** Reports an error, also to SLEAP's GUI, and returns the exit code. */
async function report(
  error: unknown,
  { args, isSingle }: CalledLine,
  trainer: RemoteTrainer,
): Promise<number> {
  const { io, gui, advice, isSubmitted, isCancelled } = trainer;
  const { kind, message, exitCode } = await failureReportOf(
    error instanceof UnconfirmedVideos
      ? new UnconfirmedVideos(error.guesses, `add to ${OPTIONS_VARIABLE}`)
      : error,
  );
  io.err(`Error: ${message}`);
  if (!isCancelled) gui?.fail([message, ...advice].join("\n\n"), { canRunLocally: !isSubmitted });
  // Exit codes wrap at 256, so a worker's code must not turn a failure into 0.
  if (error instanceof TrainerFailure) return (error.exitCode ?? 0) & 0xff || exitCode;
  if (args.includes("--gui") && gui === undefined) {
    io.out(jsonText({ error: true, type: kind, message }));
  }
  const isBadInput = error instanceof UsageError && error.kind === "bad_input";
  return isSingle && isBadInput ? EXIT_PYTHON_ERROR : exitCode;
}
