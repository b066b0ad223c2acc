/** Damages each unflushed file of a run in each way that a power cut can, and restarts its worker. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { cpSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";
import { eventually } from "../../support/condition.ts";
import type { JobServiceLab } from "./job_service_lab.ts";
import { jobServiceTests, ONE, TRAINS } from "./job_service_scene.ts";

const test = jobServiceTests("power cut");

const DAMAGES: Readonly<Record<string, (bytes: Uint8Array) => Uint8Array>> = {
  "empty": () => new Uint8Array(),
  "cut short": (bytes) => bytes.subarray(0, Math.floor(bytes.length / 2)),
  "full of zeros": (bytes) => new Uint8Array(bytes.length),
  "zeros at its start": (bytes) => bytes.slice().fill(0, 0, Math.floor(bytes.length / 2)),
};

const KEEPING_TIMES = { recursive: true, preserveTimestamps: true };

/** Unlike a write, a power cut does not advance a file's time. */
async function damageUnnoticed(path: string, apply: (bytes: Uint8Array) => Uint8Array) {
  const { mtime } = await Deno.stat(path);
  ok(mtime);
  await Deno.writeFile(path, apply(await Deno.readFile(path)));
  await Deno.utime(path, mtime, mtime);
}

/** Returns the last message that a follower of the job gets. */
async function outcome(lab: JobServiceLab): Promise<string> {
  const client = await lab.client();
  client.follow(ONE, 0);
  const last = await eventually(
    "a verdict or a refusal",
    () => client.end.heard.find((one) => "duration_ms" in one || one.type === "job_refused"),
  );
  return last.type === "job_refused" ? last.code : last.type;
}

/** Restarts the worker once for each damage to each file of the job, except the `flushed` ones. */
async function afterEachDamage(
  lab: JobServiceLab,
  { before, flushed }: { readonly before: () => Promise<void>; readonly flushed: RegExp },
  check: (what: string) => Promise<void>,
): Promise<void> {
  const folder = lab.jobFolder(ONE);
  const saved = join(lab.folder, "saved");
  await lab.nextLife(async () => {
    await before();
    cpSync(folder, saved, KEEPING_TIMES);
  });
  const names = readdirSync(saved, { recursive: true, withFileTypes: true })
    .flatMap((entry) => entry.isFile() ? relative(saved, join(entry.parentPath, entry.name)) : [])
    .filter((name) => !flushed.test(name) && Deno.statSync(join(saved, name)).size > 0);
  ok(names.includes("spec.json") && names.includes("run/plan.json"), names.join());
  for (const name of names) {
    for (const [damage, apply] of Object.entries(DAMAGES)) {
      await lab.nextLife(async () => {
        await Deno.remove(folder, { recursive: true });
        cpSync(saved, folder, KEEPING_TIMES);
        await damageUnnoticed(join(folder, name), apply);
      });
      await check(`${name} is ${damage}`);
    }
  }
}

/** After each of these answers, a keeper starts another run. */
const REPEATED = ["job_lost", "unknown_job", "over"];

test("a run that was cut off is repeated", TRAINS, async (lab) => {
  const client = await lab.client();
  await client.run(ONE);
  await client.next("job_metric");
  await afterEachDamage(lab, { before: () => lab.kill(ONE), flushed: /^$/ }, async (what) => {
    const answer = await outcome(lab);
    ok(REPEATED.includes(answer), `${what}: ${answer}`);
  });
});

test("a run that has ended without its worker is done or repeated", TRAINS, async (lab) => {
  const client = await lab.client();
  await client.run(ONE);
  await client.next("job_metric");
  const before = async () => {
    await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
    const run = join(lab.jobFolder(ONE), "run");
    await eventually(
      "the trainer's exit",
      () => readdirSync(run).includes("end.json") || undefined,
    );
  };
  await afterEachDamage(lab, { before, flushed: /^output\// }, async (what) => {
    const answer = await outcome(lab);
    const allowed = what.startsWith("names.json") ? REPEATED : ["job_done", ...REPEATED];
    ok(allowed.includes(answer), `${what}: ${answer}`);
  });
});

test("a run with a verdict keeps it, and its results", TRAINS, async (lab) => {
  const client = await lab.client();
  await client.run(ONE);
  await client.next("job_metric");
  await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
  await client.next("job_done");
  const options = { before: () => Promise.resolve(), flushed: /^(output\/|events\.jsonl)/ };
  await afterEachDamage(lab, options, async (what) => {
    equal(await outcome(lab), "job_done", what);
    const into = await Deno.makeTempDir({ dir: lab.folder });
    await (await lab.client()).fetch(ONE, into);
    deepEqual(await Deno.readTextFile(join(into, "files", "best.ckpt")), "weights\n", what);
  });
});

test(
  "a run whose upload was overwritten fails, so that none resumes from it",
  TRAINS,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    await client.next("job_metric");
    await lab.nextLife(async () => {
      await lab.kill(ONE);
      const inputs = join(lab.jobFolder(ONE), "inputs");
      for (const name of readdirSync(inputs)) await Deno.writeTextFile(join(inputs, name), "other");
    });
    equal(await outcome(lab), "job_failed");
  },
);
