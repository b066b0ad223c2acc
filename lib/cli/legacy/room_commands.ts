/** Runs `create-room --legacy` and `discover --legacy`. */

import { msBetween } from "../../base/time.ts";
import { UsageError } from "../../base/usage_error.ts";
import type { Discovery } from "../../remote/room/session.ts";
import { createLegacyRoom, legacyRoomAccess, listLegacyWorkers } from "../../legacy/room.ts";
import { systemClock } from "../../os/clock.ts";
import type { Filters } from "../../protocol/worker/query.ts";
import type { Config } from "../../settings/config.ts";
import { readAuthority } from "../../settings/server_trust.ts";
import { EXIT } from "../terminal/exit_code.ts";
import type { Io } from "../terminal/io.ts";

/** Creates a legacy room and prints its settings. The room is not saved, because it has no invite. */
export async function runCreateRoom(
  flags: {
    readonly server: string;
    readonly name: string | undefined;
    readonly ttlSeconds: number | null | undefined;
    readonly maxWorkers: number | undefined;
    readonly inviteFile: string | undefined;
    readonly json: boolean;
  },
  config: Config,
  io: Io,
): Promise<number> {
  const { server, name, ttlSeconds, maxWorkers } = flags;
  if (flags.inviteFile !== undefined) {
    throw new UsageError("A legacy room has no invite. Remove --invite-file.");
  }
  const ca = config.get("ca");
  const room = await createLegacyRoom(
    { server, authority: ca && readAuthority(ca) },
    { name, ttl_seconds: ttlSeconds, max_workers: maxWorkers },
    io.interruption(),
  );
  if (flags.json) io.out(JSON.stringify({ server, name: name ?? null, ...room }));
  else {
    io.out(`SLEAP_RTC_SERVER="${server}"`);
    io.out(`SLEAP_RTC_ROOM_ID="${room.room_id}"`);
    io.out(`SLEAP_RTC_ROOM_TOKEN="${room.token}"`);
    io.err("Export these variables, and add --legacy to worker, train, track and discover.");
  }
  io.err("Keep the token safe. It cannot be recovered or revoked.");
  return EXIT.ok;
}

/** Lists the old and current workers of a legacy room. */
export async function discover(
  flags: { readonly watch: boolean; readonly from: string | undefined },
  { filters, config }: { readonly filters: Filters; readonly config: Config },
  io: Io,
): Promise<Discovery> {
  if (flags.watch || flags.from !== undefined) {
    throw new UsageError("--watch and --from cannot be used with --legacy. Remove them.");
  }
  const startedAt = systemClock.now();
  const list = await listLegacyWorkers(legacyRoomAccess(config), filters, io.interruption());
  const tookMs = msBetween(startedAt, systemClock.now());
  return { list, via: "server", tookMs, roomName: undefined, serverVersion: undefined };
}
