/**
 * Notices that an installation of sleap-nn is no longer the version that the worker found at its
 * start, and on which its entry, its checks of jobs and their provenance rely.
 *
 * Invariants
 *  1. Each run has its installation checked before it starts and after it ends. Polling only makes
 *     an idle worker's entry follow.
 *  2. A change lasts until the worker restarts, which reads and tests the new version.
 *  3. An installation that tells no version has not changed. It may be under repair, or on a share
 *     that is away. A run on it fails by itself, or finds the new version at its end.
 */

import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import { SECOND_MS } from "../../base/time.ts";
import { withinOr } from "../../os/deadline.ts";
import { outlastHiccup } from "../../os/disk/hiccup.ts";
import { DiskTurns } from "../../os/disk/thread_share.ts";
import { pause } from "../../os/pause.ts";
import type { JobSpec } from "../../protocol/job/job_spec.ts";
import type { Executables, InstalledProgram } from "../../sleap/runner/runner_command.ts";
import { sleapNn } from "../../sleap/runner/sleap_nn.ts";
import { boundVersion, trainersOf } from "../../sleap/runner/trainer_choice.ts";
import { launchTrainer } from "./trainer_launch.ts";
import { installedPackages, packagesIn } from "./trainer_version.ts";

/** Higher: an idle worker lists the old version for longer; lower: more reads on a shared disk. */
const POLL_MS = 10 * SECOND_MS;
/** Higher: a share that hangs delays a verdict for longer; lower: a slow one is not checked. */
const READ_MS = 30 * SECOND_MS;

export interface TrainerChangesOptions {
  readonly executables: Omit<Executables, "self">;
  /** The worker's folder. */
  readonly folder: string;
  readonly log: Log;
  /** Called when an installation is found changed. */
  readonly changed: () => void;
  /** Ends the polling, and any question to a trainer. */
  readonly ended: AbortSignal;
}

export class TrainerChanges {
  readonly #options: TrainerChangesOptions;
  readonly #trainers: readonly InstalledProgram[];
  /** Describes each change, by the version that the installation had. */
  readonly #changes = new Map<string | undefined, string>();
  readonly #turns = new DiskTurns();

  constructor(options: TrainerChangesOptions) {
    this.#options = options;
    this.#trainers = trainersOf(options.executables);
  }

  /** The versions that the worker no longer has. */
  get versions(): readonly (string | undefined)[] {
    return [...this.#changes.keys()];
  }

  /** Why the worker can run no job of sleap-nn, if all its installations have changed. */
  get notice(): string | undefined {
    const isAnyLeft = this.#trainers.some(({ version }) => !this.#changes.has(version));
    return isAnyLeft ? undefined : this.refusalOf(sleapNn.name, undefined);
  }

  /** Returns why a version must get no jobs. Without a version, it is the default one. */
  refusalOf(runner: string, version = this.#trainers[0]?.version): string | undefined {
    const change = runner === sleapNn.name ? this.#changes.get(version) : undefined;
    return change && `${change}. Restart the worker to use it.`;
  }

  /** Reads a job's installation again, and describes how it has changed, if it has. */
  async check(spec: JobSpec): Promise<string | undefined> {
    const [first] = this.#trainers;
    if (spec.runner !== sleapNn.name || first?.version === undefined) return undefined;
    const version = boundVersion(spec) ?? first.version;
    const trainer = this.#trainers.find((one) => one.version === version);
    // The job has started before a restart, which found other versions.
    if (trainer === undefined) return changeText(version, first.version);
    await withinOr(this.#readMetadata(trainer), READ_MS, undefined);
    if (trainer.isVersionReported && !this.#changes.has(version)) {
      const { executables: { passedVariables: passed = [] }, ended, folder } = this.#options;
      const { version: printed } = await outlastHiccup(() =>
        launchTrainer(trainer.path, { passed, signal: ended, spareFolder: folder })
      );
      if (printed !== undefined) this.#compare(trainer, { ...trainer, version: printed });
    }
    return this.#changes.get(version);
  }

  /** Polls the metadata until the worker ends. Asking a trainer takes too long for that. */
  async watch(pollMs = POLL_MS): Promise<void> {
    const { ended } = this.#options;
    while (!ended.aborted) {
      for (const trainer of this.#trainers) await this.#readMetadata(trainer);
      await pause(pollMs, ended);
    }
  }

  async #readMetadata(trainer: InstalledProgram): Promise<void> {
    // The metadata of such a trainer is missing or ambiguous, or belongs to another installation.
    if (trainer.version === undefined || trainer.isVersionReported) return;
    const { path, packageFolder } = trainer;
    const read = () =>
      packageFolder === undefined
        ? installedPackages(path, sleapNn.name)
        : packagesIn(packageFolder, sleapNn.name);
    try {
      for (const found of await this.#turns.run(packageFolder ?? path, read)) {
        this.#compare(trainer, found);
      }
    } catch (error) {
      const text = `Cannot read the version of ${trainer.path}: ${errorMessage(error)}`;
      this.#options.log.write("debug", text);
    }
  }

  #compare(trainer: InstalledProgram, found: Release): void {
    const before = releaseText(trainer);
    const now = releaseText(found);
    if (before === now || this.#changes.has(trainer.version)) return;
    const { log, changed } = this.#options;
    this.#changes.set(trainer.version, changeText(before, now));
    log.write(
      "warning",
      `${trainer.path} has changed from ${before} to ${now}, and gets no jobs until the worker is restarted`,
      { event: "trainer_changed" },
    );
    changed();
  }
}

type Release = Pick<InstalledProgram, "version" | "isFromSource">;

function releaseText({ version, isFromSource }: Release): string {
  return `${version}${isFromSource ? " (from source)" : ""}`;
}

function changeText(before: string, now: string): string {
  return `The worker's sleap-nn has changed from ${before} to ${now}`;
}
