/** Defines the options that select a room, and converts them to settings. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { UsageError } from "../../base/usage_error.ts";
import { readText } from "../../os/disk/text_file.ts";
import { warnIfShared } from "../../os/private_file.ts";
import type { Layer } from "../../settings/config.ts";
import type { Io } from "../terminal/io.ts";

/** Large enough for a saved email that contains an invite. */
const SECRET_FILE_BYTES_MAX = 1024 * 1024;

export const serverOption = optional(
  option("--server", string({ metavar: "URL" }), {
    description: message`Signaling server URL, such as http://lab.example.org:8080`,
  }),
);

export const caOption = optional(
  option("--ca", path({ metavar: "FILE", type: "file" }), {
    description: message`CA certificate (PEM), if your lab signs its own server certificate`,
  }),
);

const secretFile = path({ metavar: "FILE", type: "file" });

/** `--server`, `--ca`, and `--invite-file` or `--room-id`, `--token-file` and `--secret-file`. */
export const roomOptions = object("Room", {
  server: serverOption,
  ca: caOption,
  inviteFile: optional(option("--invite-file", secretFile, {
    description: message`File that contains the invite (- for standard input)`,
  })),
  roomId: optional(option("--room-id", string({ metavar: "ID" }), {
    description:
      message`ID of a saved room, or of the room for --token-file (default: the current room)`,
  })),
  tokenFile: optional(option("--token-file", secretFile, {
    description: message`File that contains the room token (- for standard input)`,
  })),
  secretFile: optional(option("--secret-file", secretFile, {
    description: message`File that contains the room secret (- for standard input)`,
  })),
});

/** The parsed {@linkcode roomOptions}. */
export type RoomFlags = InferValue<typeof roomOptions>;

/** Converts `--server` and `--ca` to settings. */
export function serverLayer({ server, ca }: Pick<RoomFlags, "server" | "ca">): Layer {
  return {
    ...(server === undefined ? {} : { server: { value: server, from: "--server" } }),
    ...(ca === undefined ? {} : { ca: { value: ca, from: "--ca" } }),
  };
}

/**
 * Converts the room flags to settings, reading secrets from their files.
 *
 * @throws {UsageError} If a file is unreadable or empty, or two flags use standard input.
 */
export async function roomLayer(flags: RoomFlags, io: Io): Promise<Layer> {
  const { roomId } = flags;
  const files = [
    ["invite", "--invite-file", flags.inviteFile],
    ["token", "--token-file", flags.tokenFile],
    ["secret", "--secret-file", flags.secretFile],
  ] as const;
  if (files.filter(([, , file]) => file === "-").length > 1) {
    throw new UsageError(
      "Only one option can read from standard input. Give a file for the others.",
    );
  }
  let layer: Layer = {
    ...serverLayer(flags),
    ...(roomId === undefined ? {} : { room_id: { value: roomId, from: "--room-id" } }),
  };
  for (const [key, flag, file] of files) {
    if (file === undefined) continue;
    layer = {
      ...layer,
      [key]: { value: await readSecret(flag, file, io), from: `${flag} ${file}` },
    };
  }
  return layer;
}

/** Reads the secret for an option or command from a file, or from standard input for `-`. */
export async function readSecret(flag: string, file: string, io: Io): Promise<string> {
  const text = file === "-" ? await io.stdin() : await readText(file, {
    what: `file for ${flag}`,
    bytesMax: SECRET_FILE_BYTES_MAX,
    anyEncoding: true,
  });
  if (file !== "-") await warnIfShared(file, `the secret of ${flag}`, io.err);
  const secret = text.trim();
  if (secret === "") {
    throw new UsageError(
      `${flag}: ${file === "-" ? "standard input" : file} is empty. Put the secret in it.`,
    );
  }
  return secret;
}
