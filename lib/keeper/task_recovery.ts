/** Loads the tasks in a worker's folder into its scheduler when the worker starts. */

import { isJobId, type JobId, type PeerId, type RoomId } from "../base/id.ts";
import { backupRecord } from "./compat/before_tasks.ts";
import { DELETED_INPUTS, type InputState } from "./core/input_state.ts";
import { isFinished, type Task, taskState } from "./core/task_record.ts";
import type { Keeper } from "./keeper.ts";
import type { TaskAdmission } from "./task_admission.ts";
import { headerOf } from "./task_order.ts";
import type { TaskStore } from "./task_store.ts";

export interface RecoveryParts {
  readonly self: PeerId;
  readonly roomId: RoomId;
  readonly store: TaskStore;
  readonly keeper: Pick<Keeper, "scheduler" | "push">;
  readonly admission: Pick<TaskAdmission, "admit" | "readCopy">;
  /** Adds a task to the keeper's indexes. The scheduler reports only the tasks that change. */
  index(task: Task): void;
}

/**
 * Loads the tasks in the journals, and the backups that earlier releases have left.
 *
 * @throws {Error} If the folder cannot be read.
 */
export async function recoverTasks(parts: RecoveryParts): Promise<void> {
  const { store, keeper } = parts;
  for (const jobId of store.jobIds()) {
    for (const task of store.read(jobId)) await loadTask(task, parts);
  }
  for (const { name } of await store.folders()) {
    if (isJobId(name) && keeper.scheduler.get(name) === undefined) await importBackup(name, parts);
  }
}

async function loadTask(task: Task, parts: RecoveryParts): Promise<void> {
  const { keeper } = parts;
  const { id } = task.info;
  const inputs = await findInputs(task, parts);
  parts.index(task);
  keeper.push({ type: "task", task, hasInputs: inputs === "stored" });
  if (inputs === "evicted") keeper.push({ type: "inputs_evicted", id });
  if (inputs === "lost") keeper.push({ type: "inputs_lost", id, reason: DELETED_INPUTS });
}

/** Returns the state of a task's inputs on the disk, and finishes an interrupted eviction. */
async function findInputs(task: Task, parts: RecoveryParts): Promise<InputState["name"]> {
  const { self, roomId, store, admission } = parts;
  const { id } = task.info;
  const holder = task.record.holders.find(({ worker }) => worker === self);
  // Tasks from another room are only served: their mandates mean nothing here.
  if (holder?.has === "nothing" || store.header(id)?.room_id !== roomId) return "absent";
  const read = await admission.readCopy(id);
  // The files may be intact. Each start reads them again, and records why it cannot.
  if (read.state === "unknown") return holder?.has === "record" ? "absent" : "stored";
  if (read.state === "absent") return isFinished(taskState(task)) ? "absent" : "lost";
  const copy = read.value;
  if (!await copy.isEvicted()) return copy.info.is_released === true ? "released" : "stored";
  await copy.evictInputs();
  return "evicted";
}

/** A backup from an earlier release names its run. Any other folder is an unfinished upload. */
async function importBackup(id: JobId, { roomId, admission }: RecoveryParts): Promise<void> {
  const copy = await admission.readCopy(id);
  if (copy.state !== "present") return;
  const record = backupRecord(copy.value.info);
  if (record === undefined) return;
  const { spec, is_cancelled, saved_at_ms = 0 } = copy.value.info;
  admission.admit(headerOf(spec, roomId, saved_at_ms), record, !is_cancelled);
}
