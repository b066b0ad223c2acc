/**
 * Tracks one run that can fail over to another worker: its saved state, checkpoints and watchers.
 */

import { join } from "node:path";
import { z } from "zod";
import type { PeerId } from "../../base/id.ts";
import type { VerdictEvent } from "../../files/core/job_record.ts";
import type { JobFolder } from "../../files/jobs/job_folder.ts";
import { readRecordFile, writeRecord } from "../../files/jobs/record_file.ts";
import type { MandatedSpec } from "../../keeper/task_order.ts";
import type { PeerLink } from "../../net/link/peer_link.ts";
import { sendToPeer } from "../../net/room/link_sending.ts";
import { pathExistsSync } from "../../os/disk/existence.ts";
import { writeWhole } from "../../os/disk/whole_file.ts";
import { isMandateProof } from "../../protocol/job/mandate.ts";
import {
  type RunClaim,
  type RunState,
  runStateSchema,
  tagOf,
} from "../../protocol/job/run_claim.ts";
import { isOver, type JobEvent } from "../../protocol/link/job_message.ts";
import { haveOneKey } from "../../protocol/name/identity.ts";
import { CheckpointStore } from "./checkpoint_store.ts";

const STATE_NAME = "failover.json";
const savedSchema = z.object({
  started_at_ms: z.number(),
  epochs: z.int().min(0),
  memory: z.object({ state: runStateSchema }),
});
type Saved = z.infer<typeof savedSchema>;

export class GuardedRun {
  readonly folder: JobFolder;
  readonly spec: MandatedSpec;
  readonly shelf: CheckpointStore;
  readonly startedAtMs: number;
  readonly #self: PeerId;
  /** The progress last sent to each watcher, as JSON. */
  readonly #watchers = new Map<PeerLink, string>();
  #state: RunState;
  #epochs: number;
  #savedText = "";
  #isBackedUp = false;
  #hasSuspect = false;
  #success: VerdictEvent | undefined;
  /** Whether the shelf has the run's final checkpoint. */
  #isOver = false;

  private constructor(self: PeerId, folder: JobFolder, spec: MandatedSpec, saved: Saved) {
    this.folder = folder;
    this.spec = spec;
    this.shelf = new CheckpointStore(folder);
    this.startedAtMs = saved.started_at_ms;
    this.#self = self;
    this.#state = saved.memory.state;
    this.#epochs = saved.epochs;
  }

  /** Returns a run that starts at `wallMs`. */
  static begin(self: PeerId, folder: JobFolder, spec: MandatedSpec, wallMs: number): GuardedRun {
    const memory = { state: "running" } as const;
    return new GuardedRun(self, folder, spec, { started_at_ms: wallMs, epochs: 0, memory });
  }

  /**
   * Returns the run that an earlier process left in `folder`, if it has a mandate.
   *
   * @throws {Error} If its files cannot be read.
   */
  static async load(self: PeerId, folder: JobFolder): Promise<GuardedRun | undefined> {
    const stored = readRecordFile(join(folder.path, STATE_NAME), savedSchema, "worker");
    const saved = stored ?? await rebuiltState(folder);
    const spec = saved && await folder.spec();
    if (saved === undefined || spec?.run === undefined) return undefined;
    // A run whose owner a power cut has erased is never adopted, so it must not claim to be running.
    if (await folder.owner() === undefined) return undefined;
    const run = new GuardedRun(self, folder, { ...spec, run: spec.run }, saved);
    if (stored !== undefined) run.#savedText = run.#text;
    const verdict = await folder.events.verdict();
    if (verdict !== undefined) run.onEvent(verdict);
    return run;
  }

  get state(): RunState {
    return this.#state;
  }

  /** Its verdict, if it has succeeded. */
  get success(): VerdictEvent | undefined {
    return this.#success;
  }

  /** Whether it has ended, and that is saved. */
  get isSettled(): boolean {
    return this.#isOver && this.#savedText === this.#text;
  }

  /** The claim that advertises this run to the room. */
  get claim(): RunClaim {
    const { mandate, number, terms } = this.spec.run;
    const run = { number, tag: tagOf(this.#self) };
    // Keepers restart a lost run on its claim alone. They must read a verdict that names a suspect.
    const isToBeRead = this.#state === "lost" && this.#hasSuspect && terms !== undefined;
    return { jobId: mandate.job_id, state: isToBeRead ? "ended" : this.#state, run, keeper: "" };
  }

  /** Returns whether a client has signed the mandate, or proves that it holds it. */
  isOpenTo(client: PeerId, proof: string | undefined): boolean {
    const { mandate } = this.spec.run;
    return haveOneKey(client, mandate.client_id) ||
      (proof !== undefined && isMandateProof(proof, mandate, client));
  }

  /** Updates the run's state from one of its events. */
  onEvent(event: JobEvent): void {
    if (event.type === "job_lost") this.#hasSuspect = event.suspect !== undefined;
    if (event.type === "job_done") this.#success = event;
    if (this.#state !== "running") return;
    if (event.type === "job_done") this.#state = event.stopped_early ? "ended" : "done";
    if (event.type === "job_failed") this.#state = "ended";
    if (event.type === "job_cancelled") this.#state = "closed";
    if (event.type === "job_lost") this.#state = "lost";
    if (event.type !== "job_metric" || !isOver(event.epoch)) return;
    this.#epochs++;
    this.#sendProgress();
  }

  /** The owner has downloaded its results. */
  delivered(): void {
    this.#state = "closed";
  }

  /** Tells its supervisor, once there is one, that the job would move on if this worker died. */
  markMovable(): void {
    const { run } = this.folder;
    if (pathExistsSync(run.path) && !run.hasMark("may_move")) run.writeMark("may_move");
  }

  /** Sends the run's progress to `link`, now and whenever it changes. */
  watch(link: PeerLink): void {
    this.#watchers.set(link, "");
    this.#sendProgress();
  }

  /**
   * Saves any changes and offers new checkpoints. Calls must not overlap.
   *
   * @param isBackedUp Whether a worker on another machine keeps its task.
   * @throws {Error} If the disk fails.
   */
  async sync(isBackedUp: boolean): Promise<void> {
    if (this.isSettled) return;
    const text = this.#text;
    const state = this.#state;
    this.#isBackedUp = isBackedUp;
    try {
      if (text !== this.#savedText) await this.#save(text);
    } finally {
      // A full disk must not stop checkpoints from being offered or cleared.
      if (state !== "running" && state !== "lost") await this.shelf.clear();
      else if (!this.#isOver) await this.shelf.refresh();
      this.#isOver = state !== "running";
      this.#sendProgress();
    }
    this.#savedText = text;
  }

  /** Only the count of epochs cannot be rebuilt, and so needs a flush. */
  async #save(text: string): Promise<void> {
    const path = join(this.folder.path, STATE_NAME);
    if (this.#epochs > 0) await writeWhole(path, text);
    else writeRecord(path, text);
  }

  get #text(): string {
    const memory = { state: this.#state, run: this.claim.run, keeper: null };
    return JSON.stringify({ started_at_ms: this.startedAtMs, epochs: this.#epochs, memory });
  }

  #sendProgress(): void {
    const progress = {
      type: "copy_progress",
      job_id: this.folder.jobId,
      epochs: this.#epochs,
      checkpoints: this.shelf.names,
      is_kept: this.#isBackedUp,
      is_over: this.#isOver,
    } as const;
    const text = JSON.stringify(progress);
    for (const [link, sent] of this.#watchers) {
      if (link.hello === undefined) this.#watchers.delete(link);
      else if (sent !== text && sendToPeer(link, progress)) this.#watchers.set(link, text);
    }
  }
}

/**
 * Returns the state of an ended run whose file a power cut has lost, before its verdict is applied. A run
 * without a verdict begins again when it is adopted, and a copy of another worker's has no `run` folder.
 */
async function rebuiltState(folder: JobFolder): Promise<Saved | undefined> {
  const verdict = pathExistsSync(folder.run.path) ? await folder.events.verdict() : undefined;
  if (verdict === undefined) return undefined;
  const isDelivered = verdict.type === "job_done" && await folder.fetchedMs() !== undefined;
  return {
    started_at_ms: (await folder.lastEventMs() ?? 0) - verdict.duration_ms,
    epochs: 0,
    memory: { state: isDelivered ? "closed" : "running" },
  };
}
