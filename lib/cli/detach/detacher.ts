/**
 * Implements the command's side of `--detach`: records the pending download and reports where the job is
 * stored.
 */

import type { LogLevel } from "../../base/log.ts";
import { detail, notice } from "../../base/note.ts";
import { SECOND_MS } from "../../base/time.ts";
import { jsonText } from "../../text/terminal_text.ts";
import { installationFolder } from "../../settings/setting.ts";
import { withRoomFlags } from "../command/room_hint.ts";
import { UNATTENDED_REATTACH } from "../job/job_option.ts";
import type { Detacher, Io } from "../terminal/io.ts";
import { logIo, newLogName } from "./job_log.ts";
import { backgroundPid, crashLogOf, keepBackground } from "../../downloader/launch.ts";
import { PendingDownloads } from "../../downloader/pending_downloads.ts";
import { handOverJson, handOverNotes } from "./hand_over_text.ts";
import { notifyTargets, withNotifications } from "./notifier.ts";

/** `--detach`, `--notify`, and the other flags that the background process needs. */
export interface UnattendedFlags {
  readonly detach: boolean;
  readonly notify: readonly string[];
  readonly json: boolean;
  readonly reattach: number;
  readonly verbose: boolean;
  readonly logLevel: LogLevel | undefined;
}

/** Runs `work` with the notifications and the detacher that the flags request. */
export function runUnattended(
  flags: UnattendedFlags,
  io: Io,
  work: (io: Io) => Promise<number>,
): Promise<number> {
  const run = flags.detach ? (io: Io) => withDetacher(flags, io, work) : work;
  return withNotifications(flags.notify, io, run);
}

/**
 * Runs `work` with an `io` that has a {@linkcode Detacher}. Only the job's ID, or JSON, goes to
 * standard output.
 */
async function withDetacher(
  flags: UnattendedFlags,
  io: Io,
  work: (io: Io) => Promise<number>,
): Promise<number> {
  const downloads = new PendingDownloads(installationFolder(io.env));
  using _kept = await keepBackground(downloads);
  const name = await newLogName(downloads);
  const path = downloads.logOf(name);
  const logged = logIo(path, io);
  // Inherit from `io`, since a copy would freeze the terminal's size.
  const shown: Io = Object.setPrototypeOf({ out: flags.json ? io.out : io.err }, io);

  const leave: Detacher["leave"] = async (job, { room, rtc, iceServers }) => {
    const { handOver, unsubmitted = 0, isOutputShown = false, ...subject } = job;
    const { job_id } = job;
    const earlier = [...(await downloads.all()).values()].filter((one) => one.job_id === job_id);
    const targets = notifyTargets(flags.notify, io).filter((target) =>
      !earlier.some(({ notify }) => notify?.targets.includes(target))
    );
    await downloads.write(name, {
      version: 1,
      created_at_ms: Date.now(),
      ...subject,
      link: { room, rtc, iceServers },
      reattach_ms: Math.max(flags.reattach, UNATTENDED_REATTACH) * SECOND_MS,
      log: {
        path,
        json: flags.json,
        verbose: flags.verbose || isOutputShown,
        level: flags.verbose ? "debug" : flags.logLevel ?? "warning",
      },
      ...(targets.length > 0 &&
        { notify: { targets, folder: Deno.cwd(), env: Deno.env.toObject() } }),
    });
    io.reached?.({ standing: "detached", jobId: job_id });
    const pid = await backgroundPid(downloads) ?? null;
    const standing = handOver.isStarted ? "running" : "waiting";
    const info = { ...handOverJson(handOver), not_submitted: unsubmitted };
    const event = { event: "detached", job_id, standing, log: path, pid, ...info };
    io.out(flags.json ? jsonText(event) : job_id);
    const notes = [
      ...handOverNotes(handOver),
      notice(
        pid === null
          ? `The background process has stopped (see ${crashLogOf(downloads)}). ` +
            "To restart it: sleap-rtc jobs"
          : "The results will download in the background while this computer is on.",
      ),
      notice(
        `To watch the job, or to download its results after a restart: sleap-rtc follow ${job_id}`,
      ),
      detail(`To cancel it: sleap-rtc cancel ${job_id}`),
      detail(`Log: ${path}`),
    ];
    for (const { text, kind } of notes) {
      if (kind !== "detail" || flags.verbose) io.err(withRoomFlags(text, flags));
    }
  };

  const both = (stream: "out" | "err") => (line: string) => {
    logged[stream](line);
    shown[stream](line);
  };
  const detacher: Detacher = { screens: [shown, logged], leave };
  return await work(Object.setPrototypeOf({ out: both("out"), err: both("err"), detacher }, io));
}
