/** Tests what `doctor` concludes from a worker's properties and disk report. */

import { deepEqual, match } from "node:assert/strict";
import { disksOf, healthOf, shortcutsOf } from "../../lib/doctor/worker_check.ts";
import { mountLabelSchema } from "../../lib/protocol/job/mount.ts";
import type { Metadata } from "../../lib/protocol/worker/worker.ts";
import { view } from "../remote/run/waiting_room.ts";
import { trainerProperties } from "../../lib/sleap/runner/trainer_info.ts";

const having = (properties: Metadata["properties"]) => ({ metadata: { tags: [], properties } });

Deno.test("doctor: a healthy worker, a silent one, and a failed GPU or trainer", () => {
  const told = having({ gpu_model: "RTX A5000", gpu_memory_mb: 24_000 });
  match(healthOf(view("gpu", told)).message, /gpu is available: RTX A5000, 24 GB of GPU memory/);
  const dead = healthOf(view("gpu", { alive: false, last_heard_ms: 180_000 }));
  deepEqual([dead.result, dead.message], ["error", "gpu has not responded for 3m"]);
  for (
    const [fault, says] of [
      [{ gpu_fault: "fell off the bus" }, "The GPU on gpu is not working: fell off the bus"],
      [
        { trainer_fault: "No module named 'torch'" },
        /The trainer on gpu is not working: No module named/,
      ],
    ] as const
  ) {
    const finding = healthOf(view("gpu", having(fault)));
    deepEqual(finding.result, "error");
    match(finding.message, new RegExp(says));
  }
});

Deno.test("doctor: a worker's free disk space and unreadable mounts", () => {
  const label = mountLabelSchema.parse("videos");
  const found = (free_bytes: number, fault?: string | null) => {
    const mounts = fault === undefined ? [] : [{ label, fault }];
    return [...disksOf("gpu", { type: "disk_report", free_bytes, keepable_bytes: 0, mounts })]
      .map(({ result, part, message }) => `${result} ${part}: ${message}`);
  };
  deepEqual(found(0), ["error disk: The disk on gpu is full"]);
  deepEqual(found(1.5e9), ["warning disk: gpu has 2 GB of free space for job files"]);
  deepEqual(found(8e11, null), [
    "ok disk: gpu has 800 GB of free space for job files",
    "ok mounts: gpu can read videos in videos",
  ]);
  deepEqual(found(8e11, "is gone").slice(1), ["warning mounts: The mount `videos` on gpu is gone"]);
});

Deno.test("doctor: the shortcuts that a worker's sleap-nn does not get", () => {
  const found = (version: string) => {
    const properties = trainerProperties([{ path: "sleap-nn", python: "python", version }]);
    return [...shortcutsOf(view("gpu", having(properties)))].map(({ message }) => message);
  };
  deepEqual(found("0.3.5"), []);
  match(
    found("9.0.0").join(),
    /^gpu runs without .*kept_model \(the model is loaded for each video/,
  );
});
