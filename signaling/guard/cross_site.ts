/**
 * Rejects cross-site requests. A malicious page could otherwise make a lab's browsers call the
 * server from inside the lab's network. Other programs do not send the headers checked here.
 */

import { isIP } from "node:net";
import { HttpRefusal } from "./http_refusal.ts";

/**
 * Returns the error for a request that another site's page caused, or else `undefined`.
 *
 * @param publicUrl The server's external URL, if configured.
 */
export function crossSiteRefusal(
  headers: Headers,
  publicUrl: string | undefined,
): HttpRefusal | undefined {
  const origin = headers.get("origin");
  const isForeign = origin === null
    ? isCrossSiteFetch(headers)
    : !isOwnOrigin(origin, headers.get("host"), publicUrl);
  if (!isForeign) return undefined;
  const text =
    "Requests from other websites are not allowed; if this is the server's own address, set it " +
    "with --public-url";
  return new HttpRefusal(403, "FOREIGN_PAGE", text);
}

/**
 * Whether `host` is an IP address, `localhost` or the host of `publicUrl`. Any other name may
 * belong to an attacker who points it at this server (DNS rebinding).
 */
function isOwnHost(host: string | null, publicUrl: string | undefined): boolean {
  if (host === null || !URL.canParse(`http://${host}`)) return false;
  if (publicUrl !== undefined && new URL(publicUrl).host === host) return true;
  const { hostname } = new URL(`http://${host}`);
  return hostname === "localhost" || isIP(hostname.replace(/^\[|\]$/g, "")) !== 0;
}

/** Following a link is allowed, because the linking page cannot read the response. */
function isCrossSiteFetch(headers: Headers): boolean {
  const isCrossSite = ["cross-site", "same-site"].includes(headers.get("sec-fetch-site") ?? "");
  return isCrossSite && headers.get("sec-fetch-mode") !== "navigate";
}

function isOwnOrigin(origin: string, host: string | null, publicUrl: string | undefined): boolean {
  if (!URL.canParse(origin)) return false;
  const from = new URL(origin);
  const own = publicUrl === undefined ? undefined : new URL(publicUrl);
  // Compare the scheme too: anyone on the network path can alter a page served over plain HTTP.
  if (own !== undefined && from.host === own.host) return from.origin === own.origin;
  return from.host === host && isOwnHost(host, publicUrl);
}
