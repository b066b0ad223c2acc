/** Parses the address of a server as people type or paste it. */

import { type Parsed, refuse } from "./parsed.ts";
import { unquote } from "./text.ts";

const HOST_AND_PORT = /^(?:[\p{L}\p{N}._-]+|\[[\da-f:.]+\]):(\d+)(?:\/|$)/iu;
const EXAMPLES = { http: "http://lab.example.org:8080", redis: "redis://HOST[:PORT][/DATABASE]" };

/**
 * Parses a URL or `host:port` into a URL without a trailing slash. `host:port` uses TLS only on
 * port 443. An invalid address is not repeated, because it may contain a password.
 *
 * @param scheme The scheme without TLS. The one with TLS is accepted too.
 */
export function parseAddress(typed: string, scheme: "http" | "redis" = "http"): Parsed<string> {
  const text = unquote(typed).replace(/^<(.*)>$/, "$1").replace(/(?<!\/)\/+$/, "");
  const port = HOST_AND_PORT.exec(text)?.[1];
  const value = port === undefined
    ? text.replace(/^\w+:/, (given) => given.toLowerCase()).replace(/^ws(s?):/, "http$1:")
    : `${scheme}${port === "443" ? "s" : ""}://${text}`;
  const url = URL.parse(value);
  if (url?.hostname && [`${scheme}:`, `${scheme}s:`].includes(url.protocol)) {
    return { ok: true, value };
  }
  if (/^(localhost|[\w-]+(\.[\w-]+)+)$/.test(text)) {
    return refuse(
      text,
      `is ambiguous without a scheme or port. Write ${scheme}s://HOST or ${scheme}://HOST:PORT.`,
    );
  }
  return { ok: false, reason: `Give an address such as ${EXAMPLES[scheme]}.` };
}
