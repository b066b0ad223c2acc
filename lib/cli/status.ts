/** The `status` command: shows the room, your role, its free GPUs and your jobs. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import { flag } from "@optique/core/primitives";
import { jobsFolderIn } from "../api/local_jobs.ts";
import { isActive, type JobView, stateLabel } from "../api/view/task_view.ts";
import { count, formatMemory } from "../base/text/amount.ts";
import { roleOf } from "../protocol/member/invite_role.ts";
import { personOf } from "../protocol/member/person.ts";
import { namesAmong } from "../protocol/name/peer_name.ts";
import { cleanText, jsonText } from "../protocol/name/terminal_text.ts";
import { appleGpuModel } from "../protocol/worker/gpu_fit.ts";
import { isPool } from "../protocol/worker/pool.ts";
import type { WorkerList } from "../protocol/worker/query.ts";
import { cpuJobsOf, slotsOf } from "../protocol/worker/slots.ts";
import { gpuMemoryMb, type WorkerView } from "../protocol/worker/worker.ts";
import { defineCommand } from "./command/command.ts";
import { linkSettings } from "./option/link_setting.ts";
import { logOptions, openLog } from "./option/log_option.ts";
import { roomLayer, roomOptions } from "./option/room_option.ts";
import { rtcLayer, rtcOption } from "./option/rtc_option.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { jobFacts, jobLines } from "./view/job_table.ts";
import { trainerLines } from "./view/room_trainers.ts";
import { faultLines, isAvailable, statusText } from "./view/worker_table.ts";

/** Finished jobs to show; `jobs` lists all. */
const FINISHED_MAX = 5;

const parser = merge(
  object({
    rtc: rtcOption,
    json: withDefault(flag("--json", { description: message`Print one JSON object` }), false),
  }),
  roomOptions,
  logOptions,
);

export const statusCommand = defineCommand({
  name: "status",
  purpose: "Show your room, its free GPUs and your jobs",
  examples: ["sleap-rtc status", "sleap-rtc status --json"],
  exits: ["serverUnreachable", "refused", "protocol", "roomFull"],
  parser,
  async run(given, io) {
    const { installationFolder, loadConfig } = await import("../settings/config.ts");
    const { roomAccessOf, roomSetting } = await import("../settings/room_access.ts");
    const { loadIdentity } = await import("../settings/credentials.ts");
    const { Room } = await import("../api/room.ts");
    const { roomLabel, savedRooms } = await import("./room/saved_room.ts");
    const flags = { ...await roomLayer(given, io), ...rtcLayer(given.rtc) };
    const config = await loadConfig(flags, io.env, io.err);
    const room = roomAccessOf(config);
    const { roomId, server } = room;
    const source = roomSetting(config)?.from;
    const rooms = savedRooms(io);
    const printRoom = (name: string | undefined): void => {
      io.out(row("Room", roomLabel(roomId, name) + (source ? `, from ${source}` : "")));
      io.out(row("Server", server));
    };
    const home = installationFolder(io.env);
    const identity = await loadIdentity(home);
    const { log, stop } = await openLog(given, io, "warning");
    using _log = { [Symbol.dispose]: stop };
    await using client = new Room({
      room,
      identity,
      ...await linkSettings(config, log, {}),
      jobsFolder: jobsFolderIn(home),
      log,
      signal: io.interruption(),
    });
    const session = await client.enter().catch((error: unknown) => {
      if (!given.json) printRoom(rooms.get(roomId)?.name);
      throw error;
    });
    const { list, roomName } = await session.discover({});

    const { pass } = session.membership;
    const person = personOf({ client_id: session.peerId, pass });
    const owner = pass === undefined || rooms.ownerKey(roomId) !== undefined;
    const role = roleOf(pass);
    const all = await client.list({
      unread: (reason) => io.err(`Skipped a job record: ${cleanText(reason)}`),
    });
    const queued = all.filter((job) => stateLabel(job) === "waiting").length;
    const jobs = ownJobs(all);
    const now = Date.now();
    if (given.json) {
      io.out(jsonText({
        room_id: roomId,
        name: roomName ?? null,
        server,
        source: source ?? "saved",
        owner,
        person,
        role,
        ...capacityFacts(list),
        queued,
        stale: list.stale,
        jobs: jobs.map((job) => jobFacts(job, now)),
      }));
      return EXIT.ok;
    }
    printRoom(roomName);
    const lines = [
      row("You", `${person} (${owner && role !== "owner" ? "owner, " : ""}role: ${role})`),
      ...capacityLines(list),
      row("Queue", queued === 0 ? "empty" : count(queued, "job")),
      "",
      ...(jobs.length === 0 ? ["You have no jobs in this room."] : jobLines(jobs, now, io)),
    ];
    for (const line of lines) io.out(line);
    return EXIT.ok;
  },
});

function ownJobs(jobs: readonly JobView[]): JobView[] {
  const own = jobs.filter(({ isOurs }) => isOurs);
  return [...own.filter(isActive), ...own.filter((job) => !isActive(job)).slice(0, FINISHED_MAX)];
}

function hasGpu(slot: WorkerView): boolean {
  return !isPool(slot) && gpuMemoryMb(slot.metadata) > 0;
}

function gpuModel({ properties }: WorkerView["metadata"]): string | null {
  const model = properties["gpu_model"];
  return typeof model === "string" && model !== "none" ? model : null;
}

function online({ workers }: WorkerList): WorkerView[] {
  return workers.filter(({ alive, status }) => alive && status !== "left");
}

function capacityFacts(list: WorkerList): { workers: number; gpus: number; free_gpus: object[] } {
  const workers = online(list);
  const gpus = workers.flatMap(slotsOf).filter(hasGpu);
  const free_gpus = gpus.filter(isAvailable).map(({ peer_id, metadata }) => ({
    worker: peer_id,
    model: gpuModel(metadata),
    memory_mb: gpuMemoryMb(metadata),
  }));
  return { workers: workers.length, gpus: gpus.length, free_gpus };
}

function capacityLines(list: WorkerList): string[] {
  const workers = online(list);
  if (workers.length === 0) {
    return [row("GPUs", "none. Run `sleap-rtc worker` on a computer that has one.")];
  }
  const { gpus, free_gpus } = capacityFacts(list);
  const total = gpus === 0 ? "none" : `${free_gpus.length} of ${gpus} free`;
  const nameOf = namesAmong(workers.map(({ peer_id }) => peer_id));
  return [
    row("GPUs", total + (list.stale ? " (may be out of date)" : "")),
    ...workers.map((worker) => {
      const slots = [...Map.groupBy(slotsOf(worker), describeSlot)]
        .map(([text, { length }]) => length === 1 ? text : `${length} x ${text}`);
      const { length: onCpu } = cpuJobsOf(worker);
      if (onCpu > 0) slots.push(`${count(onCpu, "task")} finishing on the CPU`);
      return row("", `${nameOf(worker.peer_id)}: ${slots.join("; ")}`);
    }),
    ...trainerLines(workers, nameOf).map((line, at) => row(at === 0 ? "Trainer" : "", line)),
    ...faultLines(workers, nameOf).map((line, at) => row(at === 0 ? "Faults" : "", line)),
  ];
}

function describeSlot(slot: WorkerView): string {
  if (isPool(slot)) return "pool, starts workers on demand";
  const { metadata } = slot;
  const device = hasGpu(slot)
    ? `${gpuModel(metadata) ?? "GPU"} (${formatMemory(gpuMemoryMb(metadata))})`
    : appleGpuModel(metadata.properties) ?? "CPU";
  return `${device}, ${statusText(slot)}`;
}

function row(label: string, text: string): string {
  return label.padEnd(8) + cleanText(text);
}
