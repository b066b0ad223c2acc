/**
 * Recognizes an invite that is sent in place of a token. The commands accept either one in
 * `SLEAP_RTC_ROOM_TOKEN`. The server must not, because an invite also holds the room's secret.
 */

import { z } from "zod";
import { looksLikeInvite } from "../../lib/protocol/signal/invite.ts";

/** Every invite is longer. */
const TOKEN_LENGTH_MAX = 128;

export const INVITE_AS_TOKEN =
  "This is a whole invite, with the room's secret; send only the `token` of " +
  "`sleap-rtc create-room --json` (see Authentication in the API reference)";

/** Some programs, such as Docker, keep the quotes of a variable that they read from a file. */
export function isInvite(token: string | undefined): boolean {
  return token !== undefined && token.length > TOKEN_LENGTH_MAX &&
    looksLikeInvite(token.replace(/^["']/, ""));
}

/** A room's token in a request or a frame. */
export const sentTokenSchema: z.ZodString = z.string()
  .refine((token) => !isInvite(token), { error: INVITE_AS_TOKEN, abort: true })
  .min(1).max(TOKEN_LENGTH_MAX);
