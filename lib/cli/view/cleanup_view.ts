/** Formats the progress and results of `cleanup-cognito` as text and JSON. */

import { bar, count, share } from "../../text/amount.ts";
import { formatDuration } from "../../base/time.ts";
import { cleanText, fitText } from "../../text/terminal_text.ts";

/** The counts of a cleanup. */
export interface CleanupInfo {
  readonly pages: number;
  readonly users: number;
  readonly anonymous: number;
  readonly deleted: number;
  readonly inUse: number;
  readonly young: number;
  readonly skippedUuids: number;
  readonly retries: number;
}

/** The parameters and duration of a cleanup. */
export interface CleanupFrame {
  readonly userPoolId: string;
  readonly olderThanMs: number;
  readonly isDryRun: boolean;
  /** Whether every user was checked. */
  readonly isComplete: boolean;
  readonly tookMs: number;
}

const BAR_COLUMNS = 24;

/** Returns the progress bar. `usersMax` is the pool's own estimate of its size. */
export function progressLine(
  info: CleanupInfo,
  usersMax: number,
  { columns, isDryRun }: { readonly columns: number; readonly isDryRun: boolean },
): string {
  const percent = Math.floor(share(info.users, usersMax) * 100);
  const retries = info.retries === 0 ? "" : `  retried ${count(info.retries, "time")}`;
  const text = `${bar(share(info.users, usersMax), 1, BAR_COLUMNS)} ${percent} %  ` +
    `${info.users} of about ${Math.max(usersMax, info.users)} users  ` +
    `${info.deleted} ${isDryRun ? "to delete" : "deleted"}${retries}`;
  return fitText(text, columns - 1);
}

/** Describes one deleted user, or one that a dry run would delete. */
export function userLine(username: string, createdAtMs: number, isDryRun: boolean): string {
  const made = new Date(createdAtMs).toISOString();
  return `${isDryRun ? "Would delete" : "Deleted"} ${cleanText(username)}, created ${made}`;
}

/** Returns the summary as text. */
export function reportLines(info: CleanupInfo, frame: CleanupFrame): string[] {
  const verb = frame.isDryRun ? "Would delete" : "Deleted";
  const age = formatDuration(frame.olderThanMs);
  return [
    `${verb} ${count(info.deleted, "anonymous user")} inactive for ${age}, out of ` +
    `${info.anonymous} anonymous and ${info.users} total (${count(info.pages, "page")})`,
    `Kept ${info.inUse} in use and ${info.young} recently created`,
    ...skippedLines(info),
    ...(info.retries === 0
      ? []
      : [`Cognito throttled requests or did not respond ${count(info.retries, "time")}`]),
    ...(frame.isComplete ? [] : ["Stopped early. Run the command again to continue."]),
    `Took ${formatDuration(frame.tookMs)}`,
  ];
}

/** Says how to include the users of the Python server, if the pool has any. */
export function skippedLines({ skippedUuids }: CleanupInfo): string[] {
  return skippedUuids === 0 ? [] : [
    `Skipped ${count(skippedUuids, "user")} named by a UUID, as the Python server names them. ` +
    "Add --uuid-names to include such users.",
  ];
}

/** Returns the summary of a completed run for `--json`. */
export function reportJson(
  info: CleanupInfo,
  frame: CleanupFrame,
): Readonly<Record<string, unknown>> {
  return {
    ok: true,
    user_pool_id: frame.userPoolId,
    older_than_ms: frame.olderThanMs,
    dry_run: frame.isDryRun,
    pages: info.pages,
    users: info.users,
    anonymous: info.anonymous,
    deleted: info.deleted,
    in_use: info.inUse,
    young: info.young,
    skipped_uuid_names: info.skippedUuids,
    retries: info.retries,
    took_ms: Math.round(frame.tookMs),
  };
}
