/** Chooses the address at which others reach the server of `up`, and follows it when it changes. */

import { isIPv4, isIPv6 } from "node:net";
import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import { lanAddresses } from "../../net/room/lan_address.ts";
import type { UpState } from "../../settings/up_state.ts";

/** Higher: commands on this computer fail for longer after its address has changed. */
export const ADDRESS_CHECK_MS = 3 * SECOND_MS;

type Place = Pick<UpState, "host" | "port" | "public_url" | "address">;

/**
 * Chooses the URL for invites, and the address to prefer next time. The first address stays
 * preferred while it is missing, because a service may start before the network does.
 */
export function chooseUrl(
  { host, port, public_url, address }: Place,
  available: readonly string[],
): { url: string; address: string | undefined } {
  const urlAt = (name: string): string => `http://${isIPv6(name) ? `[${name}]` : name}:${port}`;
  if (public_url !== undefined) return { url: public_url, address };
  if (host !== "0.0.0.0" && host !== "::") return { url: urlAt(host), address };
  const usable = available.filter((one) => host === "::" || isIPv4(one));
  const chosen = usable.find((one) => one === address) ?? usable[0];
  return { url: urlAt(chosen ?? address ?? "127.0.0.1"), address: address ?? chosen };
}

/** Tells the room's owner how its members get back in. The text follows "the". */
export function addressChangeText(before: string, url: string): string {
  return `address changed from ${before} to ${url}. Members and workers that cannot reach the old ` +
    `one must run \`sleap-rtc join --server ${url}\` with the invite that they have, and those ` +
    "workers must restart. A DNS name in --public-url avoids this.";
}

/** A running server's address, and how to store a new one. */
export interface AddressWatchOptions {
  readonly place: Place;
  readonly url: string;
  readonly save: (url: string) => Promise<void>;
  readonly log: Log;
  /** Default: this computer's. */
  readonly addresses?: () => readonly string[];
}

/** Saves and reports each new URL, until it is disposed of. */
export function watchAddress(
  { place, url, save, log, addresses = lanAddresses }: AddressWatchOptions,
): AsyncDisposable {
  const check = async () => {
    const available = addresses();
    const next = chooseUrl(place, available).url;
    // Without a network there is no new address, and the current one will probably return.
    const isAssigned = available.includes(new URL(next).hostname.replace(/[[\]]/g, ""));
    if (next === url || !isAssigned) return;
    log.write("warning", `The ${addressChangeText(url, next)}`, {
      event: "address_changed",
      url: next,
    });
    url = next;
    await save(next);
  };
  let checked = Promise.resolve();
  const timer = setInterval(() => {
    checked = checked.then(check).catch((error: unknown) =>
      log.write("warning", `Cannot update the room's address: ${errorMessage(error)}`)
    );
  }, ADDRESS_CHECK_MS);
  return {
    [Symbol.asyncDispose]() {
      clearInterval(timer);
      return checked;
    },
  };
}
