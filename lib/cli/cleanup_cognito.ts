/** The `cleanup-cognito` command: deletes inactive anonymous users from Amazon Cognito. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import {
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
    const signal = io.interruption();
    const start = systemClock.now();
    let info = EMPTY_CLEANUP_REPORT;
    let isComplete = false;
    const frame = (): CleanupFrame => ({
      userPoolId: settings.userPoolId,
      olderThanMs,
      isDryRun,
      isComplete,
      tookMs: msBetween(start, systemClock.now()),
    });
    io.err(
      `Searching ${settings.userPoolId} for anonymous users inactive for ` +
        `${formatDuration(olderThanMs)}`,
    );
    try {
      const isLive = io.isTerminal && !json;
      const progress = isLive ? new ProgressBar(io, isDryRun) : undefined;
      try {
        info = await cleanUsers(pool, {
          olderThanMs,
          isDryRun,
          takesUuids,
          clock: systemClock,
          random: systemRandom,
          wait: delay,
          signal,
          ...(progress === undefined ? {} : { onCounted: (users) => progress.expect(users) }),
          onDeleted: ({ username, createdAtMs }) => {
            if (json || !isDryRun) return;
            progress?.clear();
            io.out(userLine(username, createdAtMs, isDryRun));
          },
          onProgress: (report) => {
            info = report;
            progress?.show(report);
          },
        });
        isComplete = true;
      } finally {
        progress?.clear();
        if (json && isComplete) {
          io.out(JSON.stringify(reportJson(info, frame())));
          for (const line of skippedLines(info)) io.err(line);
        } else if (info.pages > 0) {
          // `--json` prints exactly one object, which for a failed run is the error.
          const print = json ? io.err : io.out;
          for (const line of reportLines(info, frame())) print(line);
        }
      }
    } catch (error) {
      const isRefused = error instanceof PoolRefused;
      if (isRefused || error instanceof PoolThrottled || error instanceof PoolLost) {
        const kind = isRefused ? "room_refused" : "server_unreachable";
        throw new Failure(kind, error.message, { cause: error.cause });
      }
      throw error;
    } finally {
      pool.close();
    }
    return EXIT.ok;
  },
});

/** A single terminal line that is redrawn in place. */
class ProgressBar {
  readonly #io: Io;
  readonly #isDryRun: boolean;
  #usersMax = 0;
  #drawnAt = FAR_PAST;

  constructor(io: Io, isDryRun: boolean) {
    this.#io = io;
    this.#isDryRun = isDryRun;
  }

  /** Sets the number of users that corresponds to 100%. */
  expect(users: number): void {
    this.#usersMax = users;
  }

  show(info: Parameters<typeof progressLine>[0]): void {
    const now = systemClock.now();
    if (msBetween(this.#drawnAt, now) < DRAW_INTERVAL_MS) return;
    this.#drawnAt = now;
    const { columns } = this.#io;
    const line = progressLine(info, this.#usersMax, { columns, isDryRun: this.#isDryRun });
    this.#io.draw(`\r${line}\u001b[K`);
  }

  clear(): void {
    this.#io.draw("\r\u001b[K");
  }
}
