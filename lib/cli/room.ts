/** The `room` command: manages saved rooms and their members. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { UsageError } from "../base/usage_error.ts";
import { dropPermissions } from "../os/permissions.ts";
import { defineCommand } from "./command/command.ts";
import { clientOptions, reportOptions } from "./option/client_option.ts";
import { wordValue } from "./option/typed_value.ts";
import type { RoomActionFlags } from "./room/action_flags.ts";
import { leave, list, remove, restore, use } from "./room/saved_room_actions.ts";
import { WORKER_EXITS } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";

/** Maximum number of names in one command: enough for a full room. */
const NAMES_MAX = 64;

const ACTIONS = [
  "list",
  "use",
  "leave",
  "delete",
  "restore",
  "members",
  "kick",
  "rotate",
  "forget",
] as const;

const parser = merge(
  object("Room", {
    action: argument(wordValue(ACTIONS, { metavar: "ACTION" }), {
      description:
        message`list: show saved rooms. use: select one. leave: remove one from this computer. delete: end one for everyone. restore: create one again on a server that has lost it, or on the one given by --server. members: list the invites and computers. kick: remove people or computers. rotate: replace all invites with a new one (current members keep access). forget: stop waiting for workers that are permanently offline`,
    }),
    names: multiple(
      argument(string({ metavar: "NAME" }), {
        description:
          message`For use, leave, delete and restore: a room name or ID. For kick: the name on an invite, or a computer's name or ID, as shown by sleap-rtc room members. For forget: an offline worker, as shown by sleap-rtc discover`,
      }),
      { max: NAMES_MAX },
    ),
    output: optional(option("--output", path({ metavar: "FILE" }), {
      description: message`With rotate: save the new invite to this new file`,
    })),
    yes: toggle(["-y", "--yes"], message`With leave or delete: do not ask for confirmation`),
    ...reportOptions,
  }),
  clientOptions,
);

export const roomCommand = defineCommand({
  examples: [
    "sleap-rtc room list",
    "sleap-rtc room use 'Fly lab'",
    "sleap-rtc room restore --server https://rtc.example.org",
    "sleap-rtc room members",
    "sleap-rtc room kick ann",
    "sleap-rtc room rotate --output new.invite",
    "sleap-rtc room forget gpu-3 gpu-4",
  ],
  exits: WORKER_EXITS,
  parser,
  async run(flags, io) {
    rejectUnusedArguments(flags);
    if (flags.action === "forget") {
      const { forget } = await import("./room/forget.ts");
      return await forget(flags, io);
    }
    if (flags.action === "members") {
      const { members } = await import("./room/members.ts");
      return await members(flags, io);
    }
    if (flags.action === "kick" || flags.action === "rotate") {
      const actions = await import("./room/member_removal.ts");
      return await actions[flags.action](flags, io);
    }
    await dropPermissions();
    return await { list, use, leave, delete: remove, restore }[flags.action](flags, io);
  },
});

/**
 * Rejects arguments that the action would ignore, since they may change its intent. For example,
 * `rotate ann` would replace everyone's invites.
 */
function rejectUnusedArguments(
  { action, names, output, roomId, inviteFile }: RoomActionFlags & { readonly action: string },
): void {
  if (["use", "leave", "delete", "restore"].includes(action)) {
    if ([...names, roomId, inviteFile].filter((one) => one !== undefined).length > 1) {
      throw new UsageError(`\`room ${action}\` takes one room. Put a name with spaces in quotes.`);
    }
  } else if (names.length > 0 && action !== "kick" && action !== "forget") {
    const hint = action === "rotate" ? "To remove one member, use `room kick`." : "Remove it.";
    throw new UsageError(
      `\`room ${action}\` does not take a name such as \`${names[0]}\`. ${hint}`,
    );
  }
  if (output === undefined || action === "rotate") return;
  throw new UsageError("--output works only with `room rotate`. Remove it.");
}
