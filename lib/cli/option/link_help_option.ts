/** Defines the NAT traversal options of `signal`: STUN, TURN and the built-in relay. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { UsageError } from "../../base/usage_error.ts";
import { readText } from "../../os/disk/text_file.ts";
import type { LinkHelp } from "../../protocol/signal/ice_server.ts";
import { Config, parseLayer } from "../../settings/config.ts";
import { SETTINGS_FILE } from "../../settings/config_file.ts";
import { rateValue } from "./typed_value.ts";

/** `--stun-port`, `--ice-servers` and `--relay-rate`. */
export const linkHelpOptions = object("Connections across networks", {
  stunPort: optional(option("--stun-port", integer({ min: 0, max: 65_535, metavar: "PORT" }), {
    description:
      message`UDP port for STUN, which helps computers behind routers connect directly (default: same as --port, or off with --trust-proxy; 0 turns it off)`,
  })),
  iceServersFile: optional(option("--ice-servers", path({ metavar: "FILE", type: "file" }), {
    description:
      message`TOML file with the STUN and TURN servers ([[ice_servers]]) for all workers and clients`,
  })),
  relayRate: withDefault(
    option("--relay-rate", rateValue, {
      description:
        message`Total bandwidth for connections relayed through this server, shared by all rooms`,
    }),
    1_000,
  ),
});

type IceServers = NonNullable<LinkHelp["ice_servers"]>;

/** The server's NAT traversal settings. */
export interface LinkHelpSettings {
  /** Undefined turns STUN off. */
  readonly stunPort: number | undefined;
  readonly iceServers?: IceServers;
}

/** The parsed {@linkcode linkHelpOptions}, and the flags that their defaults depend on. */
export interface LinkHelpFlags {
  readonly port: number;
  readonly isProxied: boolean;
  readonly stunPort: number | undefined;
  readonly iceServersFile: string | undefined;
}

/** @throws {UsageError} If the `--ice-servers` file is unreadable or lists no servers. */
export async function linkHelpOf(
  { port, isProxied, stunPort, iceServersFile }: LinkHelpFlags,
): Promise<LinkHelpSettings> {
  // An HTTP proxy does not forward UDP.
  const defaultPort = isProxied ? undefined : port;
  return {
    stunPort: stunPort === 0 ? undefined : stunPort ?? defaultPort,
    ...(iceServersFile === undefined ? {} : { iceServers: await readIceServers(iceServersFile) }),
  };
}

async function readIceServers(file: string): Promise<IceServers> {
  const text = await readText(file, { ...SETTINGS_FILE, what: "file for --ice-servers" });
  const servers = new Config([parseLayer(text, file)])
    .get("ice_servers")?.value ?? [];
  if (servers.length > 0) return servers;
  throw new UsageError(
    `${file} has no [[ice_servers]] section. See docs/settings.md for an example.`,
  );
}
