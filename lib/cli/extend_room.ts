/** The `extend-room` command: adds to the time for which a room is kept without workers. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { formatDuration, SECOND_MS } from "../base/time.ts";
import { extendRoom } from "../remote/room/room_api.ts";
import { defineCommand } from "./command/command.ts";
import { requireRoomSeconds } from "./option/duration_value.ts";
import { roomOptions } from "./option/room_option.ts";
import { memberAccess } from "./room/owned_room.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { jsonOption } from "./terminal/toggle.ts";

const parser = merge(
  object({
    by: withDefault(
      option("--by", string({ metavar: "TIME" }), {
        description:
          message`Time to add, such as 2h or 30d, or never for no expiry. It counts only while no worker is connected`,
      }),
      "2h",
    ),
    json: jsonOption,
  }),
  roomOptions,
);

export const extendRoomCommand = defineCommand({
  examples: [
    "sleap-rtc extend-room --by 30d",
    "sleap-rtc extend-room --by never",
    "sleap-rtc extend-room --invite-file lab.invite",
  ],
  exits: ["serverUnreachable", "refused", "protocol"],
  parser,
  async run(flags, io) {
    const bySeconds = requireRoomSeconds("--by", flags.by);
    const room = await memberAccess(flags, io, { usesSecret: false });
    const extended = await extendRoom(room, { bySeconds, signal: io.interruption() });
    const { expires_at: expiresAt, added_seconds: addedSeconds } = extended;
    if (flags.json) io.out(JSON.stringify(extended));
    else {
      const end = expiresAt === null ? "never" : new Date(expiresAt * SECOND_MS).toISOString();
      io.out(`Room ${room.roomId} expires ${end}`);
    }
    if (addedSeconds !== undefined) {
      const added = addedSeconds === 0
        ? "No time"
        : `Only ${formatDuration(addedSeconds * SECOND_MS)}`;
      io.err(
        `${added} was added, because the server allows no later expiry. To make the room ` +
          "permanent, run `sleap-rtc extend-room --by never`.",
      );
    }
    return EXIT.ok;
  },
});
