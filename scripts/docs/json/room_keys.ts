/** Describes the `--json` output of commands about rooms. The compiler checks each table. */

import type { DiscoveryJson } from "../../../lib/cli/discover.ts";
import type { ComputerInfo } from "../../../lib/cli/room/computer_list.ts";
import type { MemberInfo } from "../../../lib/cli/room/members.ts";
import type { FreeGpuJson, StatusJson } from "../../../lib/cli/room/room_status.ts";
import type { JoinedRoomJson, ListedRoomJson, RoomJson } from "../../../lib/cli/room/saved_room.ts";
import type { WatchUpdateJson } from "../../../lib/cli/watch/watch_display.ts";
import type { HostedRoomJson } from "../../../lib/cli/worker/room_host.ts";
import type { WorkerReady } from "../../../lib/worker/worker_options.ts";
import type { KeysOf, KeyTable } from "./key_table.ts";

const ROOM_KEYS = {
  room_id: ["text", "The room's ID"],
  name: ["text or null", "Its name"],
  server: ["text", "Its server's URL"],
  owner: ["boolean", "This computer has the room's owner key."],
} as const satisfies KeysOf<RoomJson>;

/** The tables by their headings. */
export const ROOM_OUTPUT = {
  "Hosted room": {
    about: "`up` prints one line when its worker is ready. Its `event` is `ready`.",
    keys: {
      url: ["text", "The server's URL for other computers"],
      invite: ["text or null", "An invite with the `worker` role. Null with `--no-invite`."],
      user_invite: ["text or null", "An invite with the `user` role. Null with `--no-invite`."],
      room_id: ROOM_KEYS.room_id,
      room_name: ["optional text", "The room's name"],
      peer_id: ["text", "The worker's ID"],
      rtc: ["text", "Its WebRTC backend, such as `native` or `werift`"],
    } satisfies KeysOf<HostedRoomJson & WorkerReady>,
  },
  "Joined room": {
    about: "`join` prints these keys.",
    keys: {
      ...ROOM_KEYS,
      person: ["text", "The name that your jobs are listed under: your invite's, or `@COMPUTER`"],
      role: ["text", "`owner`, `worker` or `user`"],
    } satisfies KeysOf<JoinedRoomJson>,
  },
  "Room status": {
    about: "`status` prints the keys of a [joined room](#joined-room), and these.",
    keys: {
      source: ["text", "The flag, variable or file that selects the room, or `saved`"],
      workers: ["number", "The online workers"],
      gpus: ["number", "Their GPUs"],
      free_gpus: ["list", "The [GPUs that could start a training now](#free-gpu)"],
      queued: ["number", "The waiting jobs of all members"],
      stale: ["boolean", "The list of workers is [stale](api_reference.md#worker-lists)."],
      jobs: ["list", "Your active [jobs](#listed-job), then up to five finished ones"],
      single_copies: ["list", "The [data that only one online worker has](#single-copy)"],
    } satisfies KeysOf<Omit<StatusJson, keyof JoinedRoomJson>>,
  },
  "Free GPU": {
    about: "The `free_gpus` of `status` have these keys.",
    keys: {
      worker: ["text", "Its worker's ID"],
      model: ["text or null", "The GPU's model"],
      memory_mb: ["number", "Its total memory"],
    } satisfies KeysOf<FreeGpuJson>,
  },
  "Single copy": {
    about: "The `single_copies` of `status` have these keys. " +
      "A [handover](#handover) has the same entries without `worker`.",
    keys: {
      kind: ["text", "`model` (published), `job` (unfinished) or `results` (not downloaded)"],
      id: ["text", "The ID of the publication or job"],
      name: ["text or null", "A model's published name"],
      tasks: ["number", "The job's tasks that have no second copy, or 1 for a model"],
      worker: ["text", "The ID of the worker that has it"],
    } satisfies KeysOf<StatusJson["single_copies"][number]>,
  },
  "Saved room": {
    about: "`room list` prints a list called `rooms`.",
    keys: {
      ...ROOM_KEYS,
      current: ["boolean", "Commands use this room by default."],
    } satisfies KeysOf<ListedRoomJson>,
  },
  "Listed invite": {
    about: "`room members` prints a list of invites called `members`, and a list of " +
      "[`computers`](#listed-computer). While the owner is online, the first entry is `(the owner)`.",
    keys: {
      name: ["text", "The person or group that it is for"],
      role: ["text", "`owner`, `worker` or `user`"],
      machines: ["number", "The computers that it admits now. For the owner, those online."],
      machines_max: ["number or null", "Its `--uses`, if that was given"],
      machines_limit: ["number or null", "The limit that applies. Null for the owner."],
      is_full: ["boolean", "It is used up. Computers that were removed or have left still count."],
      made_at: ["number or null", "When it was created, in Unix seconds. Null for the owner."],
      expires_at: ["number or null", "When it stops admitting new computers, in Unix seconds"],
      is_out: ["boolean", "It was revoked or closed, and admits no new computer."],
      here: ["list", "The names of its online workers and clients"],
    } satisfies KeysOf<MemberInfo>,
  },
  "Listed computer": {
    about: "The `computers` of `room members` have these keys.",
    keys: {
      id: ["text", "Its short ID"],
      name: ["text or null", "The first of its `names`"],
      names: ["list", "The names of its workers, then its host names"],
      invite: ["text", "The name on the invite that it joined with last, or `(the owner)`"],
      invites: ["list", "The names on all invites that admit it"],
      role: ["text", "Its highest role: `owner`, `worker` or `user`"],
      is_online: ["boolean", "It is connected to the room."],
      last_contact_at: ["number or null", "Its last contact with the server, in Unix seconds"],
    } satisfies KeysOf<ComputerInfo>,
  },
  "Discovered workers": {
    about: "`discover` prints these keys, unless you add [`--watch`](#room-change).",
    keys: {
      workers: [
        "list",
        "The matching workers, as in a [worker list](api_reference.md#worker-lists)",
      ],
      left_out: ["optional number", "The workers that are missing from an incomplete list"],
      total_count: ["number", "The workers that have not left, before the filters"],
      admin_peer_id: ["text or null", "The admin's ID"],
      term: ["number", "The admin's election term"],
      epoch: ["number", "The same as `term`"],
      stale: ["boolean", "The list may be out of date."],
      stale_ms: ["number", "How long its source has been partitioned, or 0"],
      waiting: ["optional list", "The [queue](#queue-entry), in order. The server omits it."],
      via: ["text", "The source of the list: `admin`, `server` or `worker`"],
      peer_id: ["optional text", "If `via` is `worker`, that worker's ID"],
      room_name: ["text or null", "The room's name"],
      server_version: ["text or null", "The server's version of sleap-rtc"],
      took_ms: ["number", "The time for the query"],
    } satisfies KeysOf<DiscoveryJson>,
  },
  "Room change": {
    about: "`discover --watch` prints one line for each change. The events `worker_came`, " +
      "`worker_changed`, `worker_left`, `admin_changed` and `staleness_changed` describe the room. " +
      "The events `watching`, `lost` and `waiting` describe the connection to the worker that reports it.",
    keys: {
      event: ["text", "The kind of change"],
      time: ["text", "When it was seen, in ISO 8601"],
      via: ["text", "`replica`: the command keeps its own copy of the room's state."],
      stale: ["boolean", "That copy may be out of date."],
      stale_ms: ["number", "How long its source has been partitioned, or 0"],
      worker: [
        "optional object",
        "The worker that came, changed or left, as in a [worker list](api_reference.md#worker-lists)",
      ],
      before: [
        "optional object",
        "For `worker_changed`, its earlier `status`, `current_job`, `alive` and any `slots`",
      ],
      admin_peer_id: ["optional text or null", "For `admin_changed`, the new admin's ID"],
      before_peer_id: ["optional text or null", "The previous admin's ID"],
      term: ["optional number", "The new admin's election term"],
      epoch: ["optional number", "The same as `term`"],
      peer_id: ["optional text", "For `watching` and `lost`, the ID of the reporting worker"],
      rtc: ["optional text", "For `watching`, the connection, as in [`linked`](#linked)"],
      took_ms: ["optional number", "The time to connect"],
      reason: ["optional text", "For `lost` and `waiting`, why there is no connection"],
    } satisfies KeysOf<WatchUpdateJson>,
  },
  "Queue entry": {
    about: "The `waiting` list of `discover` has these keys for each job.",
    keys: {
      job_id: ["text", "Its ID"],
      client_id: ["text", "The ID of the peer that has queued it"],
      pass: ["optional object", "The `name`, public `key` and `made_at` of that peer's invite"],
      needs: ["object", "Its requirements for a worker"],
      ticket: ["number", "Its order of arrival. Lower is earlier."],
      queued_at_ms: ["number", "When it was queued"],
      is_present: [
        "boolean",
        "That peer is connected. If not, the job keeps its place but is skipped.",
      ],
      priority: ["optional text", "Its effective priority"],
      is_overdue: ["optional boolean", "It has waited so long that it goes first."],
    } satisfies KeysOf<NonNullable<DiscoveryJson["waiting"]>[number]>,
  },
} as const satisfies Record<string, KeyTable>;
