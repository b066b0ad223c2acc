/** One run on this worker whose job may move: its state on disk, its checkpoints, and who watches them. */

import { join } from "node:path";
import { z } from "zod";
import type { PeerId } from "../../base/id.ts";
import { writeWhole } from "../../disk/whole_file.ts";
import { RunGuard } from "../../job/failover/run_guard.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { RunOrder } from "../../protocol/job/run.ts";
import { runRefSchema, runStateSchema, tagOf } from "../../protocol/job/run_claim.ts";
import { isOver, type JobEvent } from "../../protocol/link/job_message.ts";
import { haveOneKey } from "../../protocol/name/identity.ts";
import { peerIdSchema } from "../../protocol/name/name.ts";
import type { PeerLink } from "../../rtc/peer_link.ts";
import type { JobFolder } from "../jobs/job_folder.ts";
import { tellPeer } from "../network/link_speech.ts";
import { readJsonFile } from "../system/json_file.ts";
import { CheckpointShelf } from "./checkpoint_shelf.ts";

const STATE_NAME = "failover.json";
const savedSchema = z.object({
  started_at_ms: z.number(),
  epochs: z.int().min(0),
  memory: z.object({ state: runStateSchema, run: runRefSchema, keeper: peerIdSchema.nullable() }),
});
type Saved = z.infer<typeof savedSchema>;
type Spec = JobSpec & { readonly run: RunOrder };

/** A run on this worker. */
export class GuardedRun {
  readonly folder: JobFolder;
  readonly spec: Spec;
  readonly guard: RunGuard;
  readonly shelf: CheckpointShelf;
  readonly startedAtMs: number;
  /** What each watcher was told last. */
  readonly #watchers = new Map<PeerLink, string>();
  #epochs: number;
  #savedText = "";
  /** Whether the shelf has the last checkpoint that there will be. */
  #isOver = false;

  private constructor(self: PeerId, folder: JobFolder, spec: Spec, saved: Saved) {
    const { mandate } = spec.run;
    this.folder = folder;
    this.spec = spec;
    this.guard = new RunGuard({ self, mandate, wantsKeeper: spec.kind === "train", ...saved });
    this.shelf = new CheckpointShelf(folder);
    this.startedAtMs = saved.started_at_ms;
    this.#epochs = saved.epochs;
  }

  /** A run that starts at `wallMs`. */
  static begin(self: PeerId, folder: JobFolder, spec: Spec, wallMs: number): GuardedRun {
    const run = { number: spec.run.number, tag: tagOf(self) };
    const memory = { state: "running", run, keeper: null } as const;
    return new GuardedRun(self, folder, spec, { started_at_ms: wallMs, epochs: 0, memory });
  }

  /**
   * The run that an earlier life of the worker left in `folder`, if its job may move.
   *
   * @throws {Error} Where its files cannot be read.
   */
  static async load(self: PeerId, folder: JobFolder): Promise<GuardedRun | undefined> {
    const path = join(folder.path, STATE_NAME);
    const saved = await readJsonFile(path, savedSchema, `the worker file ${path}`);
    const spec = saved && await folder.spec();
    if (saved === undefined || spec?.run === undefined) return undefined;
    const run = new GuardedRun(self, folder, { ...spec, run: spec.run }, saved);
    const verdict = await folder.events.verdict();
    if (verdict !== undefined) run.hear(verdict);
    return run;
  }

  /** Whether `client` is of the job's owner. */
  isOwner(client: PeerId): boolean {
    return haveOneKey(this.spec.run.mandate.client_id, client);
  }

  /** Whether `client` is of the appointed keeper. */
  isKeeper(client: PeerId): boolean {
    const { keeper } = this.guard.memory;
    return keeper !== null && haveOneKey(keeper, client);
  }

  /** Takes in what the worker has said of the run. */
  hear(event: JobEvent): void {
    this.guard.hear(event);
    if (event.type !== "job_metric" || !isOver(event.epoch)) return;
    this.#epochs++;
    this.#tellProgress();
  }

  /** Tells `link` how far the run is, now and whenever that changes. */
  watch(link: PeerLink): void {
    this.#watchers.set(link, "");
    this.#tellProgress();
  }

  /**
   * Writes down what has changed, and offers new checkpoints. One call at a time.
   *
   * @throws {Error} Where the disk fails.
   */
  async sync(): Promise<void> {
    const { memory } = this.guard;
    const text = JSON.stringify({ started_at_ms: this.startedAtMs, epochs: this.#epochs, memory });
    const isChanged = text !== this.#savedText;
    try {
      if (isChanged) await writeWhole(join(this.folder.path, STATE_NAME), text);
    } finally {
      // A full disk must not stop checkpoints from being offered or cleared.
      if (["running", "done", "lost"].includes(memory.state)) {
        if (!this.#isOver) await this.shelf.refresh();
      } else if (isChanged) await this.shelf.clear();
      this.#isOver = memory.state !== "running";
      this.#tellProgress();
    }
    this.#savedText = text;
  }

  #tellProgress(): void {
    const progress = {
      type: "copy_progress",
      job_id: this.folder.jobId,
      epochs: this.#epochs,
      checkpoints: this.shelf.names,
      is_kept: this.guard.isKept,
      is_over: this.#isOver,
    } as const;
    const text = JSON.stringify(progress);
    for (const [link, told] of this.#watchers) {
      if (link.hello === undefined) this.#watchers.delete(link);
      else if (told !== text && tellPeer(link, progress)) this.#watchers.set(link, text);
    }
  }
}
