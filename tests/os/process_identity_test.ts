/** Tests telling a recorded process from a later one with its ID, with the answers of Linux and macOS. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { parseBootId, parseProcessStart } from "../../lib/os/platform/macos_process.ts";
import {
  fateOf,
  identifyProcess,
  isSafeToSignal,
  type ProcessFate,
  type ProcessIdentity,
  type ProcessSighting,
} from "../../lib/os/process_identity.ts";

const RECORD = { pid: 7, start_ticks: 100, boot_id: "one" };
const FATES: [string, Partial<ProcessIdentity>, ProcessSighting, ProcessFate][] = [
  ["the same start and boot", {}, { start: 100, bootId: "one" }, "running"],
  ["no process", {}, { start: "absent", bootId: "one" }, "exited"],
  ["a later start", {}, { start: 101, bootId: "one" }, "reused"],
  ["another boot", {}, { start: 100, bootId: "two" }, "rebooted"],
  ["no answer about the process", {}, { start: "unknown", bootId: "one" }, "unknown"],
  ["no answer about the boot", {}, { start: "absent", bootId: null }, "unknown"],
  ["a record of an earlier release on macOS", { start_ticks: null, boot_id: null }, {
    start: 100,
    bootId: "one",
  }, "unknown"],
];
for (const [what, change, sighting, fate] of FATES) {
  Deno.test(`process identity: ${what} means ${fate}`, () => {
    equal(fateOf({ ...RECORD, ...change }, sighting), fate);
  });
}

Deno.test("process identity: only a silent exit code 1 of `ps` means that there is no process", () => {
  const answers = [
    { code: 0, out: "Mon Jan  4 03:22:40 2027    \n", err: "" },
    { code: 1, out: "", err: "" },
    { code: 1, out: "", err: "ps: Invalid process id: x\n" },
    { code: 137, out: "", err: "" },
    { code: 0, out: "Mo  4 Jan 03:22:40 2027\n", err: "" },
    undefined,
  ];
  const start = Date.UTC(2027, 0, 4, 3, 22, 40) / 1_000;
  deepEqual(answers.map(parseProcessStart), [
    start,
    "absent",
    "unknown",
    "unknown",
    "unknown",
    "unknown",
  ]);
});

Deno.test("process identity: a boot ID of macOS is a UUID", () => {
  const id = "0F1E2D3C-4B5A-6978-8796-A5B4C3D2E1F0";
  const answers = [
    { code: 0, out: `${id}\n`, err: "" },
    { code: 0, out: "\n", err: "" },
    undefined,
  ];
  deepEqual(answers.map(parseBootId), [id, null, null]);
});

Deno.test("process identity: this process is recognized, but not with another start", {
  ignore: Deno.build.os === "windows",
}, async () => {
  const own = await identifyProcess(Deno.pid);
  ok(await isSafeToSignal(own));
  equal(await isSafeToSignal({ ...own, start_ticks: (own.start_ticks ?? 0) + 1 }), false);
});
