/** Asks on a terminal whether the files that were found for missing videos are the same recordings. */

import { shownPath } from "../../os/shown_path.ts";
import { UnconfirmedVideos } from "../../planning/unconfirmed_videos.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import { count } from "../../text/amount.ts";
import { cleanText } from "../../text/terminal_text.ts";
import type { Io } from "../terminal/io.ts";

/**
 * Runs `send`. If it is refused for videos that the user then accepts, runs it again with their maps.
 *
 * @param mayAsk False if a program reads the output.
 */
export async function withAcceptedVideos<T>(
  send: (accepted: readonly PathMap[]) => Promise<T>,
  io: Pick<Io, "ask" | "err" | "isErrTerminal">,
  mayAsk: boolean,
): Promise<T> {
  // Only a job whose videos on this computer are settled asks the workers for the others.
  const accepted: PathMap[] = [];
  while (true) {
    try {
      return await send([...accepted]);
    } catch (error) {
      const isQuestion = error instanceof UnconfirmedVideos && mayAsk && io.isErrTerminal;
      if (!isQuestion || io.ask === undefined) throw error;
      const isOne = error.guesses.length === 1;
      io.err(`${count(error.guesses.length, "video")} ${isOne ? "is" : "are"} missing:`);
      for (const { video, labels, found } of error.guesses) {
        io.err(cleanText(`  ${video} in ${shownPath(labels)} may be ${found}`));
      }
      const question = isOne ? "Is it the same recording?" : "Are they all the same recordings?";
      const answer = await io.ask(`${question} [y/N] `, { isSecret: false });
      if (!/^y(es)?$/i.test(answer)) throw error;
      accepted.push(...error.maps);
    }
  }
}
