/** The command `room`: who may come into a room, who is out of it, and which workers are gone for good. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional, withDefault } from "@optique/core/modifiers";
import { argument, flag, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { defineCommand } from "./command/command.ts";
import { logOptions } from "./option/log_option.ts";
import { roomOptions } from "./option/room_option.ts";
import { rtcOption } from "./option/rtc_option.ts";
import { wordValue } from "./option/typed_value.ts";
import type { RoomGiven } from "./room/given.ts";
import { Mistake } from "./terminal/mistake.ts";

/** Names in one command. Higher: longer messages; a full room fits. */
const NAMES_MAX = 64;

const parser = merge(
  object("Room", {
    action: argument(wordValue(["members", "kick", "rotate", "forget"], { metavar: "ACTION" }), {
      description:
        message`members: list the members. kick: remove people or computers. rotate: replace all invites with a new one (current members keep access). forget: stop waiting for workers that are permanently offline`,
    }),
    names: multiple(
      argument(string({ metavar: "NAME" }), {
        description:
          message`For kick: the name on an invite, or a peer ID. For forget: an offline worker, as shown by sleap-rtc discover`,
      }),
      { max: NAMES_MAX },
    ),
    output: optional(option("--output", path({ metavar: "FILE" }), {
      description: message`With rotate: save the new invite to this new file`,
    })),
    rtc: rtcOption,
    json: withDefault(flag("--json", { description: message`Print one JSON object` }), false),
  }),
  roomOptions,
  logOptions,
);

/** `sleap-rtc room`. */
export const roomCommand = defineCommand({
  name: "room",
  purpose: "Manage a room and its members",
  examples: [
    "sleap-rtc room members",
    "sleap-rtc room kick ann",
    "sleap-rtc room rotate --output new.invite",
    "sleap-rtc room forget gpu-3 gpu-4",
  ],
  exits: ["serverUnreachable", "refused", "noWorker", "workerLost", "protocol", "terminated"],
  parser,
  async run(given, io) {
    refuseInVain(given);
    if (given.action === "forget") {
      const { forget } = await import("./room/forget.ts");
      return await forget(given, io);
    }
    if (given.action === "members") {
      const { members } = await import("./room/members.ts");
      return await members(given, io);
    }
    const actions = await import("./room/putting_out.ts");
    return await actions[given.action](given, io);
  },
});

/** What an action does not heed may be what the person meant: `rotate ann` would close all invites. */
function refuseInVain(
  { action, names, output }: Pick<RoomGiven, "names" | "output"> & { readonly action: string },
): void {
  const takesNames = action === "kick" || action === "forget";
  const [name] = names;
  if (name !== undefined && !takesNames) {
    throw new Mistake(
      `Expected no name for \`room ${action}\`, which is about the whole room, got \`${name}\`; ` +
        "`room kick` puts one out",
    );
  }
  if (output === undefined || action === "rotate") return;
  throw new Mistake(`Expected --output with \`room rotate\` alone, got it with \`room ${action}\``);
}
