/**
 * Whether a browser asks for the sake of another site's page. Such a page can have the browsers of a whole
 * lab ask, from inside its network; programs say nothing of pages. Knows no route.
 */

import { isIP } from "node:net";
import { HttpRefusal } from "./http_refusal.ts";

/**
 * Why a request is refused that another site's page has caused; `undefined` for all others.
 *
 * @param publicUrl Where people reach the server, if it was told.
 */
export function foreignPage(
  headers: Headers,
  publicUrl: string | undefined,
): HttpRefusal | undefined {
  const origin = headers.get("origin");
  const isForeign = origin === null
    ? isFetchedAcross(headers)
    : !isOwn(origin, headers.get("host"), publicUrl);
  if (!isForeign) return undefined;
  const text =
    "Requests from other websites are not allowed; if this is the server's own address, set it " +
    "with --public-url";
  return new HttpRefusal(403, "FOREIGN_PAGE", text);
}

/**
 * Whether a request is to a place that nobody else can name: an address, this machine, or `publicUrl`. Any
 * other name may be a stranger's, who has it lead here (DNS rebinding).
 */
export function isToOwnName(host: string | null, publicUrl: string | undefined): boolean {
  if (host === null || !URL.canParse(`http://${host}`)) return false;
  if (publicUrl !== undefined && new URL(publicUrl).host === host) return true;
  const { hostname } = new URL(`http://${host}`);
  return hostname === "localhost" || isIP(hostname.replace(/^\[|\]$/g, "")) !== 0;
}

/** A link that somebody follows is no such request: what it shows, the other page does not see. */
function isFetchedAcross(headers: Headers): boolean {
  const isAcross = ["cross-site", "same-site"].includes(headers.get("sec-fetch-site") ?? "");
  return isAcross && headers.get("sec-fetch-mode") !== "navigate";
}

function isOwn(origin: string, host: string | null, publicUrl: string | undefined): boolean {
  if (!URL.canParse(origin)) return false;
  const from = new URL(origin);
  const own = publicUrl === undefined ? undefined : new URL(publicUrl);
  // By the same name over plain HTTP, whoever sits on the way can write the page.
  if (own !== undefined && from.host === own.host) return from.origin === own.origin;
  return from.host === host && isToOwnName(host, publicUrl);
}
