/**
 * Tracks on which of a worker's slots the trainer works. A slot is tested at startup, after jobs have
 * failed suspiciously, and for as long as it fails. Only a failed test takes a slot out of service.
 *
 * A test tries each installed version. If only some fail, the worker stops offering those instead.
 * A shortcut that fails stays off for that slot and version, because its fault may be intermittent.
 *
 * A slot whose test was skipped, or ended without a verdict, takes jobs although its shortcuts were not
 * compared. It is tested later, when no job wants it.
 */

import { errorMessage } from "../../base/error_message.ts";
import type { Log } from "../../base/log.ts";
import {
  type Clock,
  formatDuration,
  HOUR_MS,
  MINUTE_MS,
  msBetween,
  SECOND_MS,
} from "../../base/time.ts";
import { pause } from "../../os/pause.ts";
import { declaredProperties } from "../../protocol/worker/property.ts";
import type { Properties } from "../../protocol/worker/worker.ts";
import { isOutOfGpuMemory } from "../../sleap/runner/out_of_memory.ts";
import { patchWarning } from "../../sleap/runner/patch_notice.ts";
import { type Shortcut, type ShortcutFault, SHORTCUTS } from "../../sleap/runner/shortcut.ts";
import type { TrialResult } from "./trainer_trial.ts";

/**
 * Delay before a failed test is repeated. It doubles each time, so a lasting fault costs little.
 */
const AGAIN_MS = 10 * SECOND_MS;
const AGAIN_MS_MAX = 10 * MINUTE_MS;
/** The same for a test without a verdict. Lower: more jobs arrive during a test, and wait for it. */
export const CATCH_UP_MS = 5 * MINUTE_MS;
const CATCH_UP_MS_MAX = 6 * HOUR_MS;
/** How often a slot whose test is due is checked for being unused. */
export const UNUSED_POLL_MS = 10 * SECOND_MS;
/** Number of jobs that fail with a machine error before the worker tests itself. */
const SUSPICIONS_MAX = 2;
/** The same for unrecognized errors in a row on one slot. Tests follow at each doubling. */
const STREAK_MIN = 4;
/** Maximum length of a fault. With its prefix, it must fit into a property. */
const FAULT_LENGTH_MAX = 400;
/** The same for a published shortcut. All of them must fit into the worker's metadata. */
const SHORTCUT_LENGTH_MAX = 240;

/** Undefined if a worker's only trainer does not tell. */
type Version = string | undefined;

export interface TrainerWatchOptions {
  /** For each slot, its GPU's name in the log, such as `GPU 2`; undefined if it needs none. */
  readonly slots: readonly (string | undefined)[];
  readonly attempt: (slot: number, ended: AbortSignal, version: Version) => Promise<TrialResult>;
  readonly isBusy: (slot: number) => boolean;
  /** Whether a slot is available, and no batch is between two of its tasks there. */
  readonly isUnused: (slot: number) => boolean;
  /** The runner whose trainer it is. */
  readonly runner: string;
  /** The installed versions; at least one. */
  readonly versions: readonly Version[];
  readonly clock: Clock;
  readonly log: Log;
  /** Called when a slot's properties have changed. While `isTesting`, it must take no job. */
  readonly changed: (slot: number, isTesting: boolean) => void;
  readonly againMs?: number;
}

/** The fields of the log entry for one test. */
type TestEvent = { readonly event: string; readonly took_ms: number };

interface Slot {
  readonly position: number;
  /** Why its last test failed. */
  fault?: string | undefined;
  /** Why versions failed their last test, if another one passed. */
  broken: ReadonlyMap<Version, string>;
  /** The versions whose test has run without any error, with the devices that they named. */
  readonly passed: Map<Version, string | undefined>;
  /** Resolves with the first result of a test that has taken the slot from service. */
  testing?: Promise<void> | undefined;
  /** Set while it is owed a test that reaches a verdict. */
  catchUp?: "waiting" | "testing" | undefined;
  /** Jobs that failed with a machine's error since its last test or successful job. */
  suspicions: number;
  /** Jobs that failed in any way since its last successful job. */
  streak: number;
}

/** Monitors one trainer until it is disposed of. */
export class TrainerWatch {
  readonly #options: TrainerWatchOptions;
  readonly #slots: readonly Slot[];
  readonly #shortcutFaults: (ShortcutFault & { position: number; version: Version })[] = [];
  readonly #ended = new AbortController();
  readonly #running = new Set<Promise<void>>();

  constructor(options: TrainerWatchOptions) {
    this.#options = options;
    this.#slots = options.slots.map((_, position) => ({
      position,
      broken: new Map(),
      passed: new Map(),
      suspicions: 0,
      streak: 0,
    }));
  }

  /** Why the trainer works on no slot; undefined if it may work on one. */
  get fault(): string | undefined {
    return this.#slots.every(({ fault }) => fault !== undefined)
      ? this.#slots[0]?.fault
      : undefined;
  }

  /** Whether a slot is being tested, or the trainer works on none. */
  get isInDoubt(): boolean {
    return this.fault !== undefined || this.#slots.some(({ testing }) => testing !== undefined);
  }

  /** Whether a test is running that makes up for a skipped one, or one without a verdict. */
  get isCatchingUp(): boolean {
    return this.#slots.some(({ catchUp }) => catchUp === "testing");
  }

  /** Why a version must get no jobs, although others work. */
  faultOf(version: Version): string | undefined {
    const fault = this.#slots.find(({ broken }) => broken.has(version))?.broken.get(version);
    return fault && `${fault} (version ${version})`;
  }

  /** The shortcuts that have failed with a version on any of these slots. */
  failedShortcuts(positions: readonly number[], version: Version): Shortcut[] {
    const faults = this.#shortcutFaults
      .filter((fault) => positions.includes(fault.position) && fault.version === version);
    return SHORTCUTS.filter((name) => faults.some(({ shortcut }) => shortcut === name));
  }

  /** The trainer's properties in the worker's entry. */
  get properties(): Properties {
    const { runner: tried_runner } = this.#options;
    if (this.fault !== undefined) {
      return declaredProperties({ tried_runner, trainer_fault: this.fault });
    }
    const isWaiting = ({ testing, fault }: Slot) => testing !== undefined || fault !== undefined;
    if (this.#slots.every(isWaiting)) {
      return declaredProperties({ tried_runner, is_trying_trainer: true });
    }
    const devices = this.#slots.flatMap(({ passed }) => [...passed.values()]);
    const failed_shortcuts = this.#describeShortcuts();
    return declaredProperties({
      ...devices.length > 0 && { tried_runner, trainer_device: devices[0] ?? null },
      ...failed_shortcuts.length > 0 && { failed_shortcuts },
    });
  }

  /** A slot's additional properties. Every release keeps jobs off a GPU with `gpu_fault`. */
  propertiesOf(position: number): Properties {
    const { testing, fault } = this.#slots[position] ?? {};
    if (testing !== undefined) return declaredProperties({ is_trying_trainer: true });
    if (fault === undefined || this.fault !== undefined) return {};
    return declaredProperties({
      gpu_fault: `${this.#options.runner} failed its self-test: ${fault}`,
    });
  }

  /** Tests all idle slots at once, and untested busy ones later. Resolves when each idle one has a result. */
  async testIdle(): Promise<void> {
    for (const slot of this.#slots) {
      if (this.#options.isBusy(slot.position)) this.#scheduleCatchUp(slot);
    }
    await Promise.all(this.#idle().map((slot) => this.#test(slot)));
  }

  /**
   * Tests these slots, whose job has ended. Resolves with whether one of them, or the job's
   * version, is faulty.
   */
  async confirmFault(positions: readonly number[], version?: string): Promise<boolean> {
    const slots = this.#at(positions);
    await Promise.all(slots.map((slot) => this.#test(slot, { isAlone: true })));
    return slots.some(({ fault, broken }) => fault !== undefined || broken.has(version));
  }

  /** A job has succeeded on these slots. */
  succeeded(positions: readonly number[]): void {
    for (const slot of this.#at(positions)) [slot.suspicions, slot.streak] = [0, 0];
  }

  /**
   * A job has failed on these slots. Call it before they are released, since a test may take them.
   *
   * @param isSuspicious Whether its error points to the machine.
   */
  failed(positions: readonly number[], isSuspicious: boolean): void {
    const own = this.#at(positions);
    for (const slot of own) {
      slot.streak++;
      // One job counts once, however many GPUs it had.
      if (isSuspicious) slot.suspicions += 1 / own.length;
    }
    const total = Math.round(this.#slots.reduce((sum, slot) => sum + slot.suspicions, 0));
    const due = isSuspicious && total >= SUSPICIONS_MAX
      ? [...own, ...this.#idle().filter(({ suspicions }) => suspicions > 0)]
      : own.filter(({ streak }) => streak >= STREAK_MIN && Number.isInteger(Math.log2(streak)));
    for (const slot of due) this.#test(slot, { isAlone: true });
  }

  /** Ends all tests. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#ended.abort();
    await Promise.all(this.#running);
  }

  /** Returns one text for each shortcut that has failed, with its first reason. */
  #describeShortcuts(): string[] {
    const groups = Map.groupBy(this.#shortcutFaults, ({ shortcut }) => shortcut);
    return [...groups].map(([shortcut, faults]) => {
      const places = new Set([
        ...faults.map(({ version }) => this.#nameOf(version)),
        ...faults.flatMap(({ position }) => this.#options.slots[position] ?? []),
      ]);
      const text = `${shortcut} (${[...places].join(", ")}): ${faults[0]?.reason}`;
      return text.slice(0, SHORTCUT_LENGTH_MAX);
    });
  }

  #at(positions: readonly number[]): Slot[] {
    return positions.flatMap((position) => this.#slots[position] ?? []);
  }

  #idle(): Slot[] {
    return this.#slots.filter(({ position }) => !this.#options.isBusy(position));
  }

  /**
   * A faulty slot is skipped, because it is already being retested. If a slot that is tested alone
   * fails, the idle ones are tested too: the cause may be shared, and should not cost each a job.
   */
  #test(slot: Slot, { isAlone = false } = {}): Promise<void> {
    if (slot.testing !== undefined) return slot.testing;
    if (slot.fault !== undefined || this.#ended.signal.aborted) return Promise.resolve();
    const { promise, resolve } = Promise.withResolvers<void>();
    slot.testing = promise;
    slot.suspicions = 0;
    this.#options.changed(slot.position, true);
    const reported = () => {
      if (isAlone && slot.fault !== undefined) this.testIdle();
      resolve();
    };
    const running = this.#testUntilPassed(slot, reported).finally(() => {
      resolve();
      this.#running.delete(running);
    });
    this.#running.add(running);
    return promise;
  }

  async #testUntilPassed(slot: Slot, reported: () => void): Promise<void> {
    const { changed, againMs = AGAIN_MS } = this.#options;
    const ended = this.#ended.signal;
    for (let delayMs = againMs; !ended.aborted; delayMs = Math.min(2 * delayMs, AGAIN_MS_MAX)) {
      const fault = await this.#attempt(slot, delayMs);
      if (ended.aborted) return;
      const isFirst = slot.testing !== undefined;
      const isNew = isFirst || fault === undefined || causeOf(fault) !== causeOf(slot.fault);
      if (isNew) {
        [slot.fault, slot.testing] = [fault, undefined];
        changed(slot.position, false);
      }
      if (isFirst) reported();
      if (fault === undefined) return this.#scheduleCatchUp(slot);
      await pause(delayMs, ended);
    }
  }

  #lacksVerdict({ passed, broken }: Slot): boolean {
    return this.#options.versions.some((version) => !passed.has(version) && !broken.has(version));
  }

  #scheduleCatchUp(slot: Slot): void {
    if (slot.catchUp !== undefined || !this.#lacksVerdict(slot)) return;
    const running: Promise<void> = this.#catchUp(slot).finally(() => {
      slot.catchUp = undefined;
      this.#running.delete(running);
    });
    this.#running.add(running);
  }

  async #catchUp(slot: Slot): Promise<void> {
    const ended = this.#ended.signal;
    const isOwed = (): boolean => !ended.aborted && this.#lacksVerdict(slot);
    for (let delayMs = CATCH_UP_MS; isOwed(); delayMs = Math.min(2 * delayMs, CATCH_UP_MS_MAX)) {
      slot.catchUp = "waiting";
      await pause(delayMs, ended);
      while (isOwed() && !this.#options.isUnused(slot.position)) await pause(UNUSED_POLL_MS, ended);
      if (!isOwed()) return;
      slot.catchUp = "testing";
      await this.#test(slot);
    }
  }

  /** Tests each version and logs the failures. Returns why the first failed, if all did. */
  async #attempt(slot: Slot, againMs: number): Promise<string | undefined> {
    const { slots, versions, log } = this.#options;
    const failures: { version: Version; reason: string; event: TestEvent }[] = [];
    for (const version of versions) {
      const failure = await this.#attemptVersion(slot, version);
      if (this.#ended.signal.aborted) return undefined;
      if (failure !== undefined) failures.push({ version, ...failure });
    }
    const isUsable = failures.length < versions.length;
    slot.broken = new Map(isUsable ? failures.map(({ version, reason }) => [version, reason]) : []);
    const gpu = slots[slot.position];
    const effect = gpu === undefined ? "rejects jobs that need it" : "gives that GPU no jobs";
    const next = isUsable
      ? "the worker uses its other versions; repair this one, and restart the worker"
      : `the worker ${effect} and will test again in ${formatDuration(againMs)}`;
    for (const { version, reason, event } of failures) {
      const problem = `${this.#nameOf(version)} cannot train on ${gpu ?? "this computer"}`;
      log.write("error", `${problem}: ${reason}; ${next}`, event);
    }
    return isUsable ? undefined : failures[0]?.reason;
  }

  #nameOf(version: Version): string {
    return `${this.#options.runner} ${version ?? "(unknown version)"}`;
  }

  /** Runs one test. Returns its failure, and logs any other result. */
  async #attemptVersion(
    slot: Slot,
    version: Version,
  ): Promise<{ reason: string; event: TestEvent } | undefined> {
    const { attempt, slots, clock, log } = this.#options;
    const ended = this.#ended.signal;
    const name = this.#nameOf(version);
    const gpu = slots[slot.position];
    const on = gpu === undefined ? "" : ` on ${gpu}`;
    log.write("info", `Running a short training self-test with ${name}${on}`);
    const since = clock.now();
    const result = await attempt(slot.position, ended, version)
      .catch((error: unknown): TrialResult => ({ state: "fails", reason: errorMessage(error) }));
    if (ended.aborted) return undefined;
    const event = { event: "trainer_tried", took_ms: Math.round(msBetween(since, clock.now())) };
    const { shortcutFaults = [], shortcutIncidents = [] } = result.state === "works" ? result : {};
    for (const reason of shortcutIncidents) {
      const text = `A prediction with shortcuts failed once in the self-test of ${name}${on}: ` +
        `${reason}; if jobs fail in the same way, set worker.shortcuts = false`;
      log.write("warning", text, { event: "shortcut_incident" });
    }
    for (const { shortcut, reason } of shortcutFaults) {
      this.#shortcutFaults.push({ shortcut, reason, position: slot.position, version });
      const text = `The shortcut ${shortcut} is turned off for ${name}${on}: ${reason}; jobs run ` +
        "without it until the worker restarts";
      log.write("warning", text, { event: "shortcut_off", shortcut });
    }
    const error = result.state === "fails" ? result.reason : result.lastError;
    if (error === undefined && result.state === "works") {
      slot.passed.set(version, result.device);
      const device = gpu ?? result.device;
      log.write("info", `${name} passed its self-test${device ? `, on ${device}` : ""}`, event);
      if (result.notice !== undefined) log.write("warning", patchWarning(name, result.notice));
      return undefined;
    }
    const reason = (error ?? "").slice(0, FAULT_LENGTH_MAX);
    // An unknown error may be the test's own, unless the same test has passed before.
    if (result.state === "works" && (!slot.passed.has(version) || isOutOfGpuMemory(reason))) {
      const later = slot.passed.has(version) ? "" : ", and will test again when it is idle";
      const next = `the worker still accepts jobs, because they may not be affected${later}`;
      log.write("warning", `${name} failed its self-test${on}: ${reason}; ${next}`, event);
      return undefined;
    }
    return { reason, event };
  }
}

/** Times and process IDs in an error are no reason to rewrite the room state. */
function causeOf(fault: string | undefined): string | undefined {
  return fault?.replaceAll(/\d+/g, "");
}
