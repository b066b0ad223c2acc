/**
 * Adds this command line's room flags to suggested commands, so that they use the same room when
 * pasted. Settings and environment variables apply to them anyway.
 */

import { shellWord } from "../../os/shell_word.ts";
import type { RoomFlags } from "../option/room_option.ts";
import type { Writers } from "../terminal/io.ts";

const FLAGS: Readonly<Record<keyof RoomFlags, string>> = {
  server: "--server",
  ca: "--ca",
  inviteFile: "--invite-file",
  roomId: "--room-id",
  tokenFile: "--token-file",
  secretFile: "--secret-file",
};

/** Matches a suggested command that connects to a room. */
const COMMAND =
  /\bsleap-rtc (?:(?:follow|results|stop|cancel|why) job-[a-z0-9]+|jobs|discover|room forget(?: [\w-]+)+)(?![\w-])/g;

/** Appends the room flags in `given` to each command in `text` that connects to a room. */
export function withRoomFlags(text: string, flags: object): string {
  const values = new Map<string, unknown>(Object.entries(flags));
  const words = Object.entries(FLAGS).flatMap(([key, flag]) => {
    const value = values.get(key);
    return typeof value === "string" ? [flag, shellWord(value)] : [];
  });
  return text.replace(COMMAND, (command) => [command, ...words].join(" "));
}

/** Returns writers that apply {@linkcode withRoomFlags} to standard error. */
export function roomHints({ out, err }: Writers, flags: object): Writers {
  return { out, err: (line) => err(withRoomFlags(line, flags)) };
}
