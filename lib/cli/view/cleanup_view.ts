/** Formats the progress and results of `cleanup-cognito` as text and JSON. */

import { bar, count, share } from "../../base/text/amount.ts";
import { formatDuration } from "../../base/time.ts";
import { cleanText, fitText } from "../../protocol/name/terminal_text.ts";

/** The counts of a cleanup. */
export interface CleanupInfo {
  readonly pages: number;
  readonly users: number;
  readonly anonymous: number;
  readonly deleted: number;
  readonly inUse: number;
  readonly young: number;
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
  facts: CleanupInfo,
  usersMax: number,
  { columns, isDryRun }: { readonly columns: number; readonly isDryRun: boolean },
): string {
  const percent = Math.floor(share(facts.users, usersMax) * 100);
  const retries = facts.retries === 0 ? "" : `  retried ${count(facts.retries, "time")}`;
  const text = `${bar(share(facts.users, usersMax), 1, BAR_COLUMNS)} ${percent} %  ` +
    `${facts.users} of about ${Math.max(usersMax, facts.users)} users  ` +
    `${facts.deleted} ${isDryRun ? "to delete" : "deleted"}${retries}`;
  return fitText(text, columns - 1);
}

/** Describes one deleted user, or one that a dry run would delete. */
export function userLine(username: string, createdAtMs: number, isDryRun: boolean): string {
  const made = new Date(createdAtMs).toISOString();
  return `${isDryRun ? "Would delete" : "Deleted"} ${cleanText(username)}, created ${made}`;
}

/** Returns the summary as text. */
export function reportLines(facts: CleanupInfo, frame: CleanupFrame): string[] {
  const verb = frame.isDryRun ? "Would delete" : "Deleted";
  const age = formatDuration(frame.olderThanMs);
  return [
    `${verb} ${count(facts.deleted, "anonymous user")} inactive for ${age}, out of ` +
    `${facts.anonymous} anonymous and ${facts.users} total (${count(facts.pages, "page")})`,
    `Kept ${facts.inUse} in use and ${facts.young} recently created`,
    ...(facts.retries === 0
      ? []
      : [`Cognito throttled requests or did not respond ${count(facts.retries, "time")}`]),
    ...(frame.isComplete ? [] : ["Stopped early. Run the command again to continue."]),
    `Took ${formatDuration(frame.tookMs)}`,
  ];
}

/** Returns the summary of a completed run for `--json`. */
export function reportJson(
  facts: CleanupInfo,
  frame: CleanupFrame,
): Readonly<Record<string, unknown>> {
  return {
    ok: true,
    user_pool_id: frame.userPoolId,
    older_than_ms: frame.olderThanMs,
    dry_run: frame.isDryRun,
    pages: facts.pages,
    users: facts.users,
    anonymous: facts.anonymous,
    deleted: facts.deleted,
    in_use: facts.inUse,
    young: facts.young,
    retries: facts.retries,
    took_ms: Math.round(frame.tookMs),
  };
}
