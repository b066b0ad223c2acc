/** The `cleanup-cognito` command: deletes inactive anonymous users from Amazon Cognito. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import {
  type CleanupOptions,
  type CleanupReport,
  cleanUsers,
  EMPTY_CLEANUP_REPORT,
  OLDER_THAN_MS_MIN,
  PoolLost,
  PoolRefused,
  PoolThrottled,
} from "../../signaling/identity/user_cleanup.ts";
import { Failure } from "../base/failure.ts";
import { FAR_PAST, formatDuration, msBetween } from "../base/time.ts";
import { systemClock } from "../os/clock.ts";
import { delay } from "../os/pause.ts";
import { systemRandom } from "../os/random_ids.ts";
import { defineCommand } from "./command/command.ts";
import { cognitoOptions, cognitoSettings } from "./option/cognito_option.ts";
import { requireDuration } from "./option/duration_value.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { jsonOption, toggle } from "./terminal/toggle.ts";
import {
  type CleanupFrame,
  progressLine,
  reportJson,
  reportLines,
  skippedLines,
  userLine,
} from "./view/cleanup_view.ts";

/** Minimum time between redraws, so that a slow terminal does not slow down the cleanup. */
const DRAW_INTERVAL_MS = 80;

const parser = merge(
  object({
    olderThan: withDefault(
      option("--older-than", string({ metavar: "TIME" }), {
        description: message`Delete users that have been inactive for this long (at least 1h)`,
      }),
      "24h",
    ),
    dryRun: toggle("--dry-run", message`Show what would be deleted, without deleting it`),
    takesUuids: toggle(
      "--uuid-names",
      message`Also delete users created by the Python server (UUID as name, no attributes)`,
    ),
    json: jsonOption,
  }),
  cognitoOptions,
);

export const cleanupCognitoCommand = defineCommand({
  examples: [
    "sleap-rtc cleanup-cognito --user-pool-id eu-west-1_AbCdEfGhI --dry-run",
    "COGNITO_USER_POOL_ID=… sleap-rtc cleanup-cognito --older-than 24h --json",
  ],
  exits: ["serverUnreachable", "refused"],
  parser,
  async run({ olderThan, dryRun: isDryRun, takesUuids, json, ...flags }, io) {
    const settings = cognitoSettings(flags, io.env);
    // Servers refresh connected users every half hour, so a younger user may still be connected.
    const olderThanMs = requireDuration("--older-than", olderThan, OLDER_THAN_MS_MIN);
    const { CognitoPool } = await import("../../signaling/identity/user_pool.ts");
    const pool = new CognitoPool({ ...settings, attemptsMax: 1 });
    using _pool = { [Symbol.dispose]: () => pool.close() };
    const signal = io.interruption();
    const { userPoolId } = settings;
    const display = new CleanupDisplay({ userPoolId, olderThanMs, isDryRun }, json, io);
    const age = formatDuration(olderThanMs);
    io.err(`Searching ${userPoolId} for anonymous users inactive for ${age}`);
    const report = await cleanUsers(pool, {
      olderThanMs,
      isDryRun,
      takesUuids,
      clock: systemClock,
      random: systemRandom,
      wait: delay,
      signal,
      ...display.listeners,
    }).catch((error: unknown) => {
      display.printPartialReport();
      throw explainPoolError(error);
    });
    display.printReport(report);
    return EXIT.ok;
  },
});

/** Gives Cognito's errors their exit codes. Other errors are returned unchanged. */
function explainPoolError(error: unknown): unknown {
  const isRefused = error instanceof PoolRefused;
  if (!(isRefused || error instanceof PoolThrottled || error instanceof PoolLost)) return error;
  const kind = isRefused ? "room_refused" : "server_unreachable";
  return new Failure(kind, error.message, { cause: error.cause });
}

type CleanupRequest = Pick<CleanupFrame, "userPoolId" | "olderThanMs" | "isDryRun">;

/** Prints a cleanup's report. On a terminal, one line that is redrawn in place shows its progress. */
class CleanupDisplay {
  readonly #request: CleanupRequest;
  readonly #isJson: boolean;
  readonly #isLive: boolean;
  readonly #io: Io;
  readonly #start = systemClock.now();
  #progress = EMPTY_CLEANUP_REPORT;
  /** The number of users that corresponds to 100%. */
  #usersMax = 0;
  #drawnAt = FAR_PAST;

  constructor(request: CleanupRequest, isJson: boolean, io: Io) {
    this.#request = request;
    this.#isJson = isJson;
    this.#isLive = io.isTerminal && !isJson;
    this.#io = io;
  }

  get listeners(): Pick<CleanupOptions, "onCounted" | "onDeleted" | "onProgress"> {
    return {
      // Counting takes a request and a permission, and only the progress bar needs it.
      ...(this.#isLive && { onCounted: (users: number) => this.#usersMax = users }),
      onDeleted: ({ username, createdAtMs }) => {
        const { isDryRun } = this.#request;
        if (this.#isJson || !isDryRun) return;
        this.#clearBar();
        this.#io.out(userLine(username, createdAtMs, isDryRun));
      },
      onProgress: (progress) => {
        this.#progress = progress;
        this.#drawBar();
      },
    };
  }

  printReport(report: CleanupReport): void {
    this.#clearBar();
    const frame = this.#frame(true);
    if (this.#isJson) {
      this.#io.out(JSON.stringify(reportJson(report, frame)));
      for (const line of skippedLines(report)) this.#io.err(line);
    } else for (const line of reportLines(report, frame)) this.#io.out(line);
  }

  /** Prints what a cleanup had done before it failed or was interrupted. */
  printPartialReport(): void {
    this.#clearBar();
    if (this.#progress.pages === 0) return;
    // `--json` prints exactly one object, which for a failed run is the error.
    const print = this.#isJson ? this.#io.err : this.#io.out;
    for (const line of reportLines(this.#progress, this.#frame(false))) print(line);
  }

  #frame(isComplete: boolean): CleanupFrame {
    return { ...this.#request, isComplete, tookMs: msBetween(this.#start, systemClock.now()) };
  }

  #drawBar(): void {
    const now = systemClock.now();
    if (!this.#isLive || msBetween(this.#drawnAt, now) < DRAW_INTERVAL_MS) return;
    this.#drawnAt = now;
    const { columns } = this.#io;
    const { isDryRun } = this.#request;
    const line = progressLine(this.#progress, this.#usersMax, { columns, isDryRun });
    this.#io.draw(`\r${line}\u001b[K`);
  }

  #clearBar(): void {
    if (this.#isLive) this.#io.draw("\r\u001b[K");
  }
}
