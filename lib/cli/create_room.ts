/** The `create-room` command: creates a room, and a secret that the server never sees. */

import { merge, object } from "@optique/core/constructs";
import { message, text } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { WORKERS_DEFAULT, WORKERS_MAX } from "../base/limits.ts";
import { SECOND_MS } from "../base/time.ts";
import { UsageError } from "../base/usage_error.ts";
import { isLoopbackUrl } from "../net/room/lan_address.ts";
import { shellWord } from "../os/shell_word.ts";
import { encodeInvite } from "../protocol/signal/invite.ts";
import { loadConfig } from "../settings/config.ts";
import { readAuthority } from "../settings/server_trust.ts";
import { cleanText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { legacyOption } from "./legacy/option.ts";
import { runCreateRoom } from "./legacy/room_commands.ts";
import { requireRoomSeconds } from "./option/duration_value.ts";
import { InviteFile } from "./room/invite_file.ts";
import { caOption, serverLayer, serverOption } from "./option/room_option.ts";
import { createOwnedRoom, type NewRoom } from "./room/room_creation.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { jsonOption } from "./terminal/toggle.ts";

const parser = merge(
  object("Room", { server: serverOption, ca: caOption }),
  object({
    name: optional(option("--name", string({ metavar: "NAME" }), {
      description: message`Room name`,
    })),
    ttl: optional(option("--ttl", string({ metavar: "TIME" }), {
      description: message`How long an empty room is kept: 2h, 30d or never (server default: 2h)`,
    })),
    maxWorkers: optional(
      option("--max-workers", integer({ metavar: "N", min: 1, max: WORKERS_MAX }), {
        description: [
          text(
            `Maximum number of workers in the room (default: ${WORKERS_DEFAULT}, at most ` +
              `${WORKERS_MAX})`,
          ),
        ],
      }),
    ),
    inviteFile: optional(option("--invite-file", path({ metavar: "FILE" }), {
      description: message`Save the invite to a new file that only you can read`,
    })),
    json: jsonOption,
  }),
  legacyOption("create"),
);

export const createRoomCommand = defineCommand({
  examples: [
    "sleap-rtc create-room --server http://127.0.0.1:8080 --invite-file lab.invite",
    "sleap-rtc create-room --name 'Behaviour lab' --ttl never --max-workers 32",
    "sleap-rtc create-room --json | jq -r .invite",
  ],
  exits: ["serverUnreachable", "refused", "protocol"],
  parser,
  async run({ name, ttl, maxWorkers, inviteFile, json, legacy, ...at }, io) {
    const config = await loadConfig(serverLayer(at), io.env, io.err);
    const server = config.get("server")?.value;
    if (server === undefined) {
      throw new UsageError(
        "No signaling server was given. Use --server URL or SLEAP_RTC_SERVER, or run `sleap-rtc up` to start a server and a room here.",
      );
    }
    const ttlSeconds = ttl === undefined ? undefined : requireRoomSeconds("--ttl", ttl);
    if (legacy) {
      const wanted = { server, name, ttlSeconds, maxWorkers, inviteFile, json };
      return await runCreateRoom(wanted, config, io);
    }
    using file = inviteFile === undefined ? undefined : new InviteFile(inviteFile);
    io.err(`Creating a room at ${server}`);
    const ca = config.get("ca");
    const authority = ca === undefined ? undefined : readAuthority(ca);
    const room = await createOwnedRoom(server, { name, ttlSeconds, maxWorkers, authority }, io);
    if (!room.saving.ok) {
      io.err(`Could not save the room (${room.saving.error}). The invite below is the owner key.`);
    }
    const { room_id, token, secret } = room.invite;
    const invite = encodeInvite(room.invite);
    file?.write(invite);
    const info = {
      server,
      room_id,
      name: name ?? null,
      expires_at: room.expiresAt,
      ...(file === undefined ? { token, secret, invite } : { invite_file: file.path }),
    };
    if (json) io.out(JSON.stringify(info));
    else await printRoom(info, invite, file, io);
    printAdvice(room, authority, io);
    return EXIT.ok;
  },
});

/** Prints a new room. The token and secret are omitted because the invite contains them. */
async function printRoom(
  room: Readonly<{ room_id: string; name: string | null; expires_at: number | null }>,
  invite: string,
  file: InviteFile | undefined,
  io: Io,
): Promise<void> {
  const end = room.expires_at === null
    ? "never"
    : `${new Date(room.expires_at * SECOND_MS).toISOString()} if it is empty at that time`;
  io.out(`Room     ${room.name === null ? "" : `${cleanText(room.name)}, `}${room.room_id}`);
  io.out(`Expires  ${end}`);
  io.out(`Invite   ${file === undefined ? invite : `in ${file.description}`}`);
  for (const line of nextSteps(file?.path)) io.err(line);
  if (file !== undefined) return;
  io.err("Instead of joining, a script or container can export these variables:");
  io.out(`SLEAP_RTC_ROOM_ID="${room.room_id}"`);
  io.out(`SLEAP_RTC_ROOM_TOKEN="${invite}"`);
  io.err("");
  if (!io.isTerminal) return;
  const { qrLines } = await import("./view/qr_code.ts");
  for (const line of qrLines(invite, io)) io.out(line);
}

function printAdvice(
  { invite: { server }, saving }: NewRoom,
  authority: string | undefined,
  io: Io,
): void {
  if (isLoopbackUrl(server)) {
    io.err(
      `Only this computer can reach ${server}. For other computers, give --server an address that they can reach.`,
    );
  }
  if (authority !== undefined) {
    io.err("Each computer also needs the CA certificate: sleap-rtc join --ca FILE");
  }
  if (!saving.ok) return io.err("Keep the invite safe. It cannot be recovered.");
  const path = cleanText(saving.ownerKeyPath);
  io.err(`This computer owns the room and now uses it. Back up the owner key: ${path}`);
}

function nextSteps(inviteFile: string | undefined): readonly string[] {
  return [
    "",
    inviteFile === undefined
      ? "On each other computer, run `sleap-rtc join` and paste the invite."
      : `Copy the file to each other computer and run: sleap-rtc join ${shellWord(inviteFile)}`,
    "Then run `sleap-rtc worker` on each computer that has a GPU.",
    "For people who only run jobs: sleap-rtc invite --for NAME",
    "",
  ];
}
