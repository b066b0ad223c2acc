/** Opens what a server's routes and sockets share: its identity provider, store, STUN port and metrics. */

import { randomBytes } from "node:crypto";
import type { Log } from "../lib/base/log.ts";
import { type Clock, instant } from "../lib/base/time.ts";
import type { LinkHelp } from "../lib/protocol/signal/ice_server.ts";
import { AuthThrottle } from "./guard/auth_throttle.ts";
import { ContactLog } from "./guard/contact_log.ts";
import { limitsWith, type SignalingLimits } from "./guard/limits.ts";
import { LogRateLimiter } from "./guard/log_rate_limiter.ts";
import { Housekeeping } from "./housekeeping.ts";
import { ConnectedUsers } from "./identity/connected_users.ts";
import type { RandomBytes } from "./identity/credential.ts";
import type { Identity } from "./identity/identity.ts";
import { type IdentityChoice, openIdentity } from "./identity/open_identity.ts";
import { Metrics } from "./metrics/metrics.ts";
import type { SignalingOptions } from "./server_options.ts";
import { openStore, type StoreChoice } from "./store/open_store.ts";
import type { Store } from "./store/store.ts";
import { StunPort } from "./stun/stun_port.ts";

const CLOCK: Clock = { now: () => instant(performance.now()), wallMs: () => Date.now() };

export interface ServerServices {
  readonly clock: Clock;
  readonly randomBytes: RandomBytes;
  readonly limits: SignalingLimits;
  readonly log: Log;
  readonly meter: Metrics;
  readonly identity: Identity;
  readonly store: Store;
  readonly authThrottle: AuthThrottle;
  readonly connectedUsers: ConnectedUsers;
  readonly housekeeping: Housekeeping;
  readonly contacts: ContactLog;
  /** What peers are told about STUN, TURN and the relay. */
  readonly linkHelp: LinkHelp;
}

/**
 * @param opened Closes them again, in reverse order.
 * @throws {Error} If a limit is invalid, or the data folder, store or identity provider is unusable.
 */
export async function openServices(
  options: SignalingOptions,
  unlimitedLog: Log,
  opened: AsyncDisposableStack,
): Promise<ServerServices> {
  const { dataFolder, hostname, stunPort, iceServers } = options;
  const isClustered = options.cluster !== undefined;
  const limits = limitsWith(options.limits ?? {});
  const log = new LogRateLimiter(unlimitedLog, CLOCK, limits.notices);
  const meter = new Metrics();
  const basics = { clock: CLOCK, randomBytes, log, meter };

  if (!isClustered) await Deno.mkdir(dataFolder, { recursive: true, mode: 0o700 });
  const identity = await openIdentity(identityChoice(options), basics);
  opened.defer(() => identity.close());
  const storage = await openStore(storeChoice(options), basics);
  opened.defer(() => storage.close());
  const stun = stunPort === undefined
    ? undefined
    : await StunPort.open({ hostname, port: stunPort }, basics);
  opened.defer(() => stun?.close());

  const connectedUsers = new ConnectedUsers({
    keep: (username) => identity.keep(username),
    // In a cluster the user may still be on another server, so deletion is left to `cleanup-cognito`.
    forget: (username) => isClustered ? Promise.resolve() : identity.forget(username),
  }, log);
  opened.defer(() => connectedUsers.finished());
  const random = { next: Math.random };
  const housekeeping = new Housekeeping({ ...basics, store: storage, random, isClustered }, limits);
  opened.defer(() => housekeeping.stop(limits.stopMs));
  const { store } = housekeeping;
  const contacts = new ContactLog({ ...basics, store });
  opened.defer(() => contacts.stop(limits.stopMs));

  return {
    ...basics,
    limits,
    identity,
    store,
    authThrottle: new AuthThrottle(limits),
    connectedUsers,
    housekeeping,
    contacts,
    linkHelp: {
      ...stun !== undefined && { stun_port: stun.port },
      ...iceServers !== undefined && { ice_servers: iceServers },
      relay_bytes_per_second: limits.relayBytesPerSecond,
    },
  };
}

function identityChoice({ identity, cluster, dataFolder }: SignalingOptions): IdentityChoice {
  if (identity !== undefined) return identity;
  return cluster ? { kind: "shared", url: cluster.url } : { kind: "local", folder: dataFolder };
}

export function storeChoice({ store, dataFolder, folderFault }: SignalingOptions): StoreChoice {
  if (store === "sqlite") return { kind: "sqlite", folder: dataFolder, folderFault };
  return store === "memory" ? { kind: "memory" } : store;
}
