/**
 * Describes the `--json` output of commands that end jobs, and that maintain or monitor workers.
 * The compiler checks each table that names a type, and tests/scripts/json_keys_test.ts compares
 * the others with real output.
 */

import type { CleanJson } from "../../../lib/cli/clean.ts";
import type { FindingJson } from "../../../lib/cli/doctor.ts";
import type { DrainJson } from "../../../lib/cli/drain.ts";
import type { DashboardJson } from "../../../lib/cli/web/top_web.ts";
import type { HandoverReport } from "../../../lib/worker/handover_report.ts";
import type { KeysOf, KeyTable } from "./key_table.ts";
import { MISSING_MODEL_KEYS } from "./result_keys.ts";

type CleanedFolder = CleanJson["folders"][number];

const SIZE_KEYS = {
  bytes: ["number", "The size before cleaning"],
  freed_bytes: ["number", "The part that was removed, or that would be in a dry run"],
} as const;

/** The tables by their headings. */
export const OPERATION_OUTPUT = {
  "Ended job": {
    about: "`stop` and `cancel` print `ok`, which is true, and a `job` with these keys. " +
      "With `--model`, it has only `id`, `worker` and `stopped_model`. For several jobs, `cancel` " +
      "prints a line for each as it ends: this object, or an [`error`](#error) with its `job_id`.",
    keys: {
      id: ["text", "Its ID"],
      worker: ["text or null", "The worker that ran it or dequeued it. Null for a batch."],
      standing: ["optional text", "`done` or `cancelled`"],
      stopped_early: ["optional boolean", "For a single job that is `done`, it was stopped early."],
      stopped_model: ["optional text", "With `--model`, the model's name"],
      tasks: ["optional object", "For a batch, the [counts of its tasks](#ended-tasks)"],
      ...MISSING_MODEL_KEYS,
    },
  },
  "Ended tasks": {
    about: "The `tasks` of an [ended job](#ended-job) has these keys.",
    keys: {
      cancelled: ["number", "The tasks that this command has cancelled"],
      stopped: ["number", "The running tasks that it has asked to stop early"],
      finished: ["number", "The tasks that had already ended"],
    },
  },
  "Drained worker": {
    about: "`drain` prints these keys.",
    keys: {
      folder: ["text", "The worker's folder"],
      takes_jobs: ["boolean", "True with `--end`"],
      reason: ["text or null", "The `--reason`, or its default. Null with `--end`."],
      handover: [
        "optional object",
        "The [handover](#handover), if a running worker has reported it",
      ],
    } satisfies KeysOf<DrainJson>,
  },
  "Handover": {
    about: "A drained worker copies its data to other workers, and reports these keys.",
    keys: {
      is_copying: ["boolean", "It is still copying."],
      only_here: ["list", "The [data](#single-copy) that no remaining worker has"],
    } satisfies KeysOf<HandoverReport>,
  },
  "Cleanup": {
    about: "`clean` prints these keys. The sizes cover the job data of all folders.",
    keys: {
      dry_run: ["boolean", "True with `--dry-run`"],
      ...SIZE_KEYS,
      folders: ["list", "The [folders](#cleaned-folder) that it has examined"],
    } satisfies KeysOf<CleanJson>,
  },
  "Cleaned folder": {
    about: "The `folders` of `clean` have these keys.",
    keys: {
      folder: ["text", "Its path"],
      free_bytes: ["number", "The free space on its disk, after cleaning"],
      usage: ["list", "Its [disk usage](#disk-usage) by kind, largest first"],
      unfetched: ["list", "The [kept results](#kept-result), largest first"],
    } satisfies KeysOf<CleanedFolder>,
  },
  "Disk usage": {
    about:
      "The `usage` of a [cleaned folder](#cleaned-folder) has these keys for each kind of data.",
    keys: {
      kind: [
        "text",
        "`cache`, `fetched`, `unfetched`, `live`, `backups`, `models`, `temporary`, `records` or `allocations`",
      ],
      ...SIZE_KEYS,
    } satisfies KeysOf<CleanedFolder["usage"][number]>,
  },
  "Kept result": {
    about: "`clean` keeps results that nobody has downloaded, and lists them in `unfetched`.",
    keys: {
      job_id: ["text", "The job's ID"],
      bytes: ["number", "The size of its data"],
      expires_at_ms: ["number or null", "Always null, because results do not expire"],
    } satisfies KeysOf<CleanedFolder["unfetched"][number]>,
  },
  "Check": {
    about:
      "`doctor` prints one line for each check. A measurement is present only if it was taken.",
    keys: {
      part: ["text", "The component that was checked, such as `server`, `udp` or `disk`"],
      result: ["text", "`ok`, `warning` or `error`"],
      says: ["text", "The finding, as a sentence for people"],
      next: ["optional text", "A suggested fix, unless the result is `ok`"],
      rtt_ms: ["optional number", "The round-trip time to the worker"],
      mb_per_s: ["optional number", "The connection's speed, in megabytes per second"],
      free_gb: ["optional number", "The worker's free space for job files"],
      nat: [
        "optional text",
        "The router's NAT: `none`, `one_port` (a fixed port), `port_each` (symmetric) or `unknown`",
      ],
    } satisfies KeysOf<FindingJson>,
  },
  "Dashboard": {
    about: "`dashboard` prints one line when it starts to serve.",
    keys: {
      event: ["text", "`ready`"],
      url: ["text", "The link to open in a browser"],
    } satisfies KeysOf<DashboardJson>,
  },
} as const satisfies Record<string, KeyTable>;
