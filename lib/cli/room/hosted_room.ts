/** Creates or reopens the room that `up` hosts. */

import { isIPv4 } from "node:net";
import { join } from "node:path";
import { Failure } from "../../base/failure.ts";
import type { RoomId } from "../../base/id.ts";
import { WORKERS_MAX } from "../../base/limits.ts";
import type { Log } from "../../base/log.ts";
import { quote } from "../../base/text.ts";
import { UsageError } from "../../base/usage_error.ts";
import { createRoom } from "../../remote/room/room_api.ts";
import { FOR_EVERYONE, RoomOwner } from "../../remote/room/room_owner.ts";
import { proxyOf } from "../../net/paths/server_proxy.ts";
import { isLoopbackUrl, lanAddresses } from "../../net/room/lan_address.ts";
import { tryLockFile } from "../../os/platform/file_lock.ts";
import type { InviteRole } from "../../protocol/member/invite_role.ts";
import type { RoomMembers } from "../../protocol/member/member_list.ts";
import { isClosed } from "../../protocol/member/removal.ts";
import { roomKeyOf } from "../../protocol/member/room_key.ts";
import { decodeInvite, encodeInvite, serverUrlSchema } from "../../protocol/signal/invite.ts";
import { installationFolder, type RoomAccess } from "../../settings/config.ts";
import { newRoomSecret } from "../../settings/credentials.ts";
import { readUpState, upFolder, type UpState, writeUpState } from "../../settings/up_state.ts";
import { readSecret } from "../option/room_option.ts";
import { addressOf } from "../option/signal_option.ts";
import type { Io } from "../terminal/io.ts";
import { addressChangeText, chooseUrl, watchAddress } from "./hosted_address.ts";
import { roomLabel, savedRooms, selectRoom } from "./saved_room.ts";

interface HostFlags {
  readonly roomName: string | undefined;
  readonly inviteFile: string | undefined;
  readonly host: string | undefined;
  readonly port: number | undefined;
  readonly publicUrl: string | undefined;
}

/** Starts the server and returns its URL on this machine. */
type Listen = (
  place: { hostname: string; port: number; dataFolder: string; publicUrl: string | undefined },
) => Promise<string>;

/** A room whose server runs in this process. */
export interface HostedRoom {
  /** Uses the local URL, so the worker does not depend on DNS or port forwarding. */
  readonly access: RoomAccess;
  readonly label: string;
  /** The server's URL for other computers. */
  readonly url: string;
  /**
   * Returns the shared invite for `role`. It stays the same across restarts until it is revoked.
   */
  invite(role: InviteRole): Promise<string>;
  /** Keeps the saved room at this computer's current address, until it is disposed of. */
  followAddress(log: Log): AsyncDisposable;
}

/** Ensures that only one `up` runs per installation. */
export async function lockUpFolder(home: string): Promise<Disposable> {
  const folder = upFolder(home);
  let lock: Disposable | undefined;
  try {
    await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
    lock = await tryLockFile(join(folder, "lock"));
  } catch (cause) {
    throw new UsageError(`Cannot write to ${folder}`, { cause });
  }
  if (lock !== undefined) return lock;
  throw new UsageError(
    "`sleap-rtc up` is already running on this computer. Check it with `sleap-rtc status`, or get an invite with `sleap-rtc invite --for NAME`.",
  );
}

/** Starts the server and returns the room of the previous run, that of a backup, or a new one. */
export async function hostRoom(flags: HostFlags, io: Io, listen: Listen): Promise<HostedRoom> {
  const home = installationFolder(io.env);
  const dataFolder = upFolder(home);
  const previous = readUpState(home);
  const adopted = await adoptRoom(flags, previous, io);
  const addresses = lanAddresses();
  const isIpv6Only = addresses.length > 0 && !addresses.some(isIPv4);
  const host = flags.host ?? previous?.host ?? (isIpv6Only ? "::" : "0.0.0.0");
  const publicUrl = flags.publicUrl === undefined
    ? previous?.public_url
    : parseUrl(flags.publicUrl);
  // `--port 0` picks a port once; repeating the command must not break the invites.
  const wanted = flags.port || (previous?.port ?? flags.port ?? 8080);
  const local = await listen({ hostname: host, port: wanted, dataFolder, publicUrl });
  bypassProxy(local);
  const port = Number(new URL(local).port || 80);
  const place = { ...previous, version: 1, host, port, public_url: publicUrl } as const;
  const { url, address } = chooseUrl(place, addresses);
  const id = previous?.room_id ?? adopted ??
    await createPermanentRoom({ local, url }, flags.roomName, io);
  let state: UpState = { ...place, address, room_id: id };
  await writeUpState(home, state);

  const rooms = savedRooms(io);
  const key = rooms.ownerKey(id);
  const saved = rooms.get(id);
  const advice = `Restore it from a backup, or remove ${dataFolder} to start a new room.`;
  if (key === undefined || saved === undefined) {
    throw new UsageError(`The room's owner key, ${rooms.ownerKeyPath(id)}, is missing. ${advice}`);
  }
  const access = {
    server: local,
    roomId: id,
    token: key.token,
    secret: key.secret,
    backupInvite: FOR_EVERYONE.name,
  };
  const owner = new RoomOwner(access, io.interruption(), home);
  const label = roomLabel(id, saved.name);
  const { wasMissing, members } = await owner.restore(saved.name).catch((error: unknown) => {
    if (!(error instanceof Failure) || error.kind !== "room_refused") throw error;
    const text = `${error.message}. Remove ${dataFolder} to start a new room.`;
    throw new Failure(error.kind, text, { cause: error });
  });
  if (wasMissing && adopted !== undefined) {
    io.err(`Restored ${label}. Its workers bring back the members when they reconnect.`);
  } else if (wasMissing) {
    io.err(`The server's database had lost ${label}. Restored it from the owner key.`);
  }
  if (flags.roomName !== undefined && flags.roomName.trim() !== saved.name) {
    io.err(`Warning: --room-name applies only to a new room. Reopening ${label}.`);
  }
  if (key.server !== url) {
    await rooms.move(id, url);
    io.err(`Warning: the ${addressChangeText(key.server, url)}`);
  }
  if (isLoopbackUrl(url)) {
    io.err(
      `Warning: other computers cannot reach ${url}. Check the network connection, --host and --public-url.`,
    );
  }
  const invite = async (role: InviteRole): Promise<string> => {
    const field = role === "user" ? "user_invite_token" : "invite_token";
    let token = state[field];
    if (token === undefined || !admitsNewcomers(token, members)) {
      token = (await owner.invite({ ...FOR_EVERYONE, role })).token;
      state = { ...state, [field]: token };
      await writeUpState(home, state);
    }
    return encodeInvite({ ...key, server: url, token, room_key: roomKeyOf(key.token).publicKey });
  };
  const followAddress = (log: Log) =>
    watchAddress({ place: state, url, save: (next) => rooms.move(id, next), log });
  return { access, label, url, invite, followAddress };
}

/** Saves the owner key of `--invite-file`. Returns its room, unless this computer already hosts that. */
async function adoptRoom(
  { inviteFile, roomName }: HostFlags,
  previous: UpState | undefined,
  io: Io,
): Promise<RoomId | undefined> {
  if (inviteFile === undefined) return undefined;
  const decoded = decodeInvite(await readSecret("--invite-file", inviteFile, io));
  if (!decoded.ok || decoded.value.room_key !== undefined) {
    throw new UsageError(
      `${inviteFile} is not a room's owner key. Give the backup of rooms/ID.invite from the owner's data folder.`,
    );
  }
  const invite = decoded.value;
  if (previous?.room_id === invite.room_id) return undefined;
  if (previous?.room_id !== undefined) {
    const folder = upFolder(installationFolder(io.env));
    throw new UsageError(
      `This computer already hosts room ${previous.room_id}. To host ${invite.room_id} instead, move ${folder} away.`,
    );
  }
  const rooms = savedRooms(io);
  await rooms.save({ invite, name: validName(roomName ?? rooms.get(invite.room_id)?.name) });
  await selectRoom(invite.room_id, io);
  return invite.room_id;
}

function validName(roomName: string | undefined): string {
  const name = (roomName ?? Deno.hostname()).trim();
  if (name !== "" && name.length <= 100) return name;
  throw new UsageError("--room-name needs 1 to 100 characters.");
}

async function createPermanentRoom(
  { local, url }: { local: string; url: string },
  roomName: string | undefined,
  io: Io,
): Promise<RoomId> {
  const name = validName(roomName);
  const rooms = savedRooms(io);
  const before = rooms.currentId();
  const options = { name, ttlSeconds: null, maxWorkers: WORKERS_MAX, signal: io.interruption() };
  const { roomId, token } = await createRoom(local, options);
  const invite = { server: url, room_id: roomId, token, secret: newRoomSecret() };
  await rooms.save({ invite, name });
  await selectRoom(roomId, io);
  if (before !== undefined) {
    io.err(
      `This is a new room. To share this computer with your previous room instead, run \`sleap-rtc room use ${before}\` and \`sleap-rtc worker\`.`,
    );
  }
  return roomId;
}

function admitsNewcomers(token: string, { passes, removals }: RoomMembers): boolean {
  const { publicKey } = roomKeyOf(token);
  return passes.some(({ pass }) => pass.key === publicKey && !isClosed(pass, removals));
}

function parseUrl(text: string): string {
  const url = serverUrlSchema.safeParse(addressOf("--public-url", text));
  if (url.success) return url.data;
  throw new UsageError(`Invalid --public-url ${quote(text)}. Use the form http://gpu-box:8080.`);
}

/** A campus proxy cannot reach this machine's loopback address. */
function bypassProxy(url: string): void {
  if (proxyOf(url) === undefined) return;
  const hosts = [Deno.env.get("no_proxy") || Deno.env.get("NO_PROXY") || [], new URL(url).hostname];
  for (const name of ["no_proxy", "NO_PROXY"]) Deno.env.set(name, hosts.flat().join());
}
