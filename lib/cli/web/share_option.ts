/** Defines and validates the options that share the dashboard with other devices. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { parseAddress } from "../../base/address.ts";
import { UsageError } from "../../base/usage_error.ts";
import { toggle } from "../terminal/toggle.ts";

/** The default port of a shared dashboard. */
export const SHARED_PORT = 8_800;

export const shareOptions = object("Shared dashboard", {
  share: toggle("--share", message`Show other devices what every member sees, at a lasting link`),
  host: optional(option("--host", string({ metavar: "ADDRESS" }), {
    description: message`Address that --share listens on (default: all)`,
  })),
  publicUrl: optional(option("--public-url", string({ metavar: "URL" }), {
    description: message`Address to put in the link (default: this computer's IP address)`,
  })),
  tlsCert: optional(option("--tls-cert", path({ metavar: "FILE" }), {
    description: message`Certificate chain (PEM); turns on HTTPS for --share`,
  })),
  tlsKey: optional(option("--tls-key", path({ metavar: "FILE" }), {
    description: message`Private key for --tls-cert (PEM)`,
  })),
  link: toggle("--link", message`Print the shared dashboard's link and exit`),
  revokeLink: toggle(
    "--revoke-link",
    message`Lock out everyone who has the link, print a new one and exit`,
  ),
});

/** The parsed {@linkcode shareOptions}. */
export type ShareFlags = InferValue<typeof shareOptions>;

/** @throws {UsageError} If an option lacks `--share`, conflicts with it, or is invalid. */
export function checkShareFlags(flags: ShareFlags): void {
  const { share, host, publicUrl, tlsCert, tlsKey } = flags;
  const values = { host, "public-url": publicUrl, "tls-cert": tlsCert, "tls-key": tlsKey };
  const [name] = Object.entries(values).find(([, value]) => value !== undefined) ?? [];
  if (name !== undefined && !share) {
    throw new UsageError(`--${name} only applies to a shared dashboard. Add --share.`);
  }
  if (share && (flags.link || flags.revokeLink)) {
    throw new UsageError(
      "--link and --revoke-link are commands of their own. Run them without --share.",
    );
  }
  publicOrigin(flags);
}

/**
 * Returns the origin that `--public-url` gives, if any.
 *
 * @throws {UsageError} If it is not the root of a web address.
 */
export function publicOrigin({ publicUrl }: Pick<ShareFlags, "publicUrl">): string | undefined {
  if (publicUrl === undefined) return undefined;
  const address = parseAddress(publicUrl);
  if (!address.ok) throw new UsageError(`Invalid --public-url: ${address.reason}`);
  const { origin, href } = new URL(address.value);
  if (href === `${origin}/`) return origin;
  throw new UsageError(`The dashboard needs a host or port of its own. Use --public-url ${origin}`);
}
