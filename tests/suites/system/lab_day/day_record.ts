/** Everything that was observed during a day. The referee judges this alone. */

import type { NetworkChange, Schedule } from "./schedule.ts";

/** One command that a person ran. */
export interface CommandRecord {
  /** `submit` includes `rerun` and `--resume`. */
  readonly role:
    | "submit"
    | "follow"
    | "stop"
    | "cancel"
    | "why"
    | "review"
    | "watch"
    | "withdraw"
    | "upkeep";
  readonly text: string;
  /** The name of the planned job, and the ID of the job that it was about. */
  readonly plan: string | undefined;
  readonly jobId: string | undefined;
  /** `null` if a signal killed it, and `undefined` if it still runs. */
  readonly code: number | null | undefined;
  /** Its last line's message, or else the end of its standard error. */
  readonly message: string;
  readonly isDetached: boolean;
  /** Whether it got Ctrl-C, or its computer was switched off. */
  readonly wasInterrupted: boolean;
  /** Whether it started after all faults had ended. */
  readonly isAfterRepair: boolean;
  /** Whether it said that a worker has its job. */
  readonly isPlaced: boolean;
  /** How many lines the diary had when it exited. */
  readonly endedAt: number;
}

/** One task, as the API reports it. */
export interface TaskRecord {
  readonly id: string;
  readonly name: string | undefined;
  readonly state: string;
  readonly failure: string | undefined;
}

/** One job at the end of the day. */
export interface JobRecord {
  readonly id: string;
  readonly plan: string;
  /** Its state according to `jobs`, `why` and the API. Only `jobs` knows a kicked person's job. */
  readonly states: { readonly jobs: string; readonly why?: string; readonly api?: string };
  readonly tasks: readonly TaskRecord[];
  /** What `why` gives as the reason of each task's state. */
  readonly reasons: readonly string[];
  /** The status in each webhook post. */
  readonly posts: readonly string[];
  /** The text of each file, in each folder that a command chose for its results. */
  readonly folders: readonly Readonly<Record<string, string>>[];
}

/** One process of the stand-in. Times are in seconds since 1970. */
export interface RunRecord {
  readonly input: string;
  readonly part: string;
  readonly worker: string;
  readonly startSeconds: number;
  /** Infinite if it still runs. */
  readonly endSeconds: number;
  /** Whether it has finished or failed by itself. */
  readonly isComplete: boolean;
}

/** When things happened on a day with network faults, in seconds since 1970. */
export interface NetworkRecord {
  readonly changes: readonly { readonly atSeconds: number; readonly change: NetworkChange }[];
  /** The steps of workers and laptops. */
  readonly machineSteps: readonly { readonly atSeconds: number; readonly text: string }[];
  /** In the order of their starts. */
  readonly runs: readonly RunRecord[];
  readonly registrations: readonly { readonly atSeconds: number; readonly worker: string }[];
  /** One for each of the day's commands. */
  readonly commands: readonly {
    readonly host: string;
    readonly startSeconds: number;
    readonly endSeconds: number;
    readonly events: readonly { readonly atSeconds: number; readonly event: string }[];
  }[];
}

/** A whole day. */
export interface DayRecord {
  readonly schedule: Schedule;
  /**
   * The steps, each `trainer started|finished|failed INPUT PART`, and each `stage NAME INPUT PID` that
   * is held, in the order of events.
   */
  readonly diary: readonly string[];
  /** The digests that each input has had, oldest first. */
  readonly versions: Readonly<Record<string, readonly string[]>>;
  readonly commands: readonly CommandRecord[];
  readonly jobs: readonly JobRecord[];
  /** The jobs of which the only copy of a result was damaged. */
  readonly ruined: readonly string[];
  /** The IDs of the tasks whose stored inputs were damaged. */
  readonly damaged: readonly string[];
  /** The IDs of the jobs that waited for a wiped laptop until the workers' clocks were moved. */
  readonly stranded: readonly string[];
  /** The text of each file in the folder of a watch's results. */
  readonly watched: Readonly<Record<string, string>>;
  /** Faults that were evident when they happened, such as a worker's crash. */
  readonly faults: readonly string[];
  readonly network?: NetworkRecord | undefined;
}
