/** The `join` command: validates an invite and saves it for later commands. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { path } from "@optique/run/valueparser";
import { UsageError } from "../base/usage_error.ts";
import { roleOf } from "../protocol/member/invite_role.ts";
import { personOf } from "../protocol/member/person.ts";
import { Session } from "../remote/room/session.ts";
import { loadIdentity } from "../settings/credentials.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { installationFolder, loadConfig, roomAccessOf, type Sourced } from "../settings/config.ts";
import { defineCommand } from "./command/command.ts";
import { logOptions, openLog } from "./option/log_option.ts";
import { caOption, readSecret, serverLayer, serverOption } from "./option/room_option.ts";
import {
  type JoinedRoomJson,
  roomJson,
  roomLabel,
  savedRooms,
  selectRoom,
} from "./room/saved_room.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { jsonOption } from "./terminal/toggle.ts";

const parser = merge(
  object({
    file: optional(argument(path({ metavar: "FILE" }), {
      description: message`File that contains the invite (default: a prompt, or standard input)`,
    })),
    inviteFile: optional(option("--invite-file", path({ metavar: "FILE" }), {
      description: message`Same as FILE`,
    })),
    server: serverOption,
    ca: caOption,
    json: jsonOption,
  }),
  logOptions,
);

export const joinCommand = defineCommand({
  examples: ["sleap-rtc join", "sleap-rtc join lab.invite", "pbpaste | sleap-rtc join"],
  exits: ["serverUnreachable", "refused", "protocol", "roomFull"],
  parser,
  async run(flags, io) {
    if (flags.file !== undefined && flags.inviteFile !== undefined) {
      throw new UsageError("Give the invite as FILE or with --invite-file, not both.");
    }
    const text = await readInvite(flags.file ?? flags.inviteFile, io);
    const config = await loadConfig({ ...serverLayer(flags), invite: text }, io.env, io.err);
    const room = roomAccessOf(config);
    const identity = await loadIdentity(installationFolder(io.env));
    using log = await openLog(flags, io, "warning");
    const signal = io.interruption();
    const session = await Session.open({ room, identity, log, signal, needsServer: true });
    const { outage } = session;
    await session.close();

    const { server, roomId, token, secret, authority } = room;
    const { pass, roomKey } = session.membership;
    const room_key = pass === undefined ? room.roomKey : roomKey;
    const invite = { server, room_id: roomId, token, secret, room_key };
    const role = roleOf(pass);
    const saved = { invite, name: session.roomName, authority, isUser: role === "user" };
    const rooms = savedRooms(io);
    await rooms.save(saved);
    await selectRoom(roomId, io);
    const person = personOf({ client_id: session.peerId, pass });
    if (outage !== undefined) io.err(cleanText(`Warning: ${outage.message}`));
    if (flags.json) {
      io.out(jsonText({ ...roomJson(saved, rooms), person, role } satisfies JoinedRoomJson));
    } else {
      const name = person.startsWith("@") ? `the computer ${person.slice(1)}` : person;
      const label = roomLabel(roomId, saved.name);
      const route = outage === undefined ? `at ${server}` : "through a worker, without its server,";
      io.out(cleanText(`Joined ${label} ${route} as ${name} (role: ${role}).`));
      if (name !== person) {
        io.err(`This invite names no person, so your jobs are listed under ${person}.`);
      }
      for (const line of NEXT_STEPS) io.err(line);
      if (role !== "user") io.err(WORKER_STEP);
    }
    return EXIT.ok;
  },
});

const NEXT_STEPS = [
  "",
  "  sleap-rtc status                  show free GPUs and your jobs",
  "  sleap-rtc train labels.pkg.slp    train a model",
];
const WORKER_STEP = "  sleap-rtc worker                  share this computer's GPUs";

async function readInvite(file: string | undefined, io: Io): Promise<Sourced<string>> {
  if (file !== undefined && file !== "-") {
    return { value: await readSecret("the invite", file, io), from: file };
  }
  if (io.ask === undefined) return { value: await io.stdin(), from: "standard input" };
  const question = "Paste your invite and press Enter (it will not be shown): ";
  return { value: await io.ask(question, { isSecret: true }), from: "the prompt" };
}
