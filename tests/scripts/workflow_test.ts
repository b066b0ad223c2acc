/** Tests the commands in the GitHub workflows. `actionlint` checks their syntax. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync, globSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { z } from "zod";
import config from "../../deno.json" with { type: "json" };

const ROOT = join(import.meta.dirname ?? ".", "..", "..");
const WORKFLOWS = join(ROOT, ".github", "workflows");

const jobSchema = z.object({
  needs: z.union([z.string(), z.array(z.string())]).optional(),
  if: z.string().optional(),
  uses: z.string().optional(),
  strategy: z.object({ matrix: z.record(z.string(), z.array(z.string())) }).optional(),
  steps: z.array(z.object({
    run: z.string().optional(),
    with: z.object({ command: z.string().optional() }).optional(),
  })).default([]),
});
const workflowSchema = z.object({ jobs: z.record(z.string(), jobSchema) });

const read = (path: string) => Deno.readTextFileSync(join(ROOT, path));
const FULL = read(".ci/full");
const CI_SCRIPTS = [".ci/install.sh", ".ci/newcomer.sh", ".ci/run", ".ci/full"].map(read).join(
  "\n",
);

function jobsOf(name: string) {
  return workflowSchema.parse(parse(Deno.readTextFileSync(join(WORKFLOWS, name)))).jobs;
}

/** Every command of every workflow. */
const commands = [...Deno.readDirSync(WORKFLOWS)].flatMap(({ name }) =>
  Object.values(jobsOf(name)).flatMap(({ steps }) => steps.flatMap(({ run }) => run ?? []))
);

Deno.test("workflows and CI scripts use only scripts and tasks that exist", () => {
  const text = [...commands, CI_SCRIPTS].join("\n");
  const scripts = text.match(/\bscripts\/\S+/g) ?? [];
  const tasks = text.match(/(?<= task )[\w-]+/g) ?? [];
  ok(scripts.length > 0 && tasks.length > 0);
  for (const script of scripts) ok(existsSync(join(ROOT, script)), script);
  for (const task of tasks) ok(task in config.tasks, task);
});

/** Returns the words of an array in `.ci/full`. */
function partsIn(name: string): Set<string> {
  return new Set(new RegExp(`^${name}=\\(([^)]*)`, "m").exec(FULL)?.[1]?.trim().split(/\s+/));
}

Deno.test("the workflows run every part and every shard of .ci/full and of its nightly run", () => {
  const jobs = [
    { list: "PARTS", job: jobsOf("test.yml")["full"], command: ".ci/full" },
    { list: "NIGHTLY_PARTS", job: jobsOf("nightly.yml")["nightly"], command: ".ci/full nightly" },
  ];
  for (const { list, job, command } of jobs) {
    equal(job?.steps.at(-1)?.with?.command, `${command} \${{ matrix.part }}`);
    const parts = job?.strategy?.matrix["part"] ?? [];
    deepEqual(new Set([...parts.map((part) => part.split(" ")[0]), "complete"]), partsIn(list));
    const shards = parts.filter((part) => part.startsWith("slow"));
    deepEqual(shards, shards.map((_, index) => `slow --shard ${index + 1}/${shards.length}`));
  }
  const defined = new Set(FULL.match(/(?<=^run_)[\w-]+/gm));
  deepEqual(partsIn("PARTS").union(partsIn("NIGHTLY_PARTS")), defined);
});

Deno.test("a pull request runs only the gate, and the nightly run has all tests", () => {
  const { gate, ...others } = jobsOf("test.yml");
  deepEqual([gate?.if, gate?.steps.at(-1)?.with?.command], [undefined, ".ci/run"]);
  for (const job of Object.values(others)) {
    ok(job.if?.endsWith("github.event_name != 'pull_request'"));
  }
  equal(jobsOf("nightly.yml")["test"]?.uses, "./.github/workflows/test.yml");
});

Deno.test("every Python package of the gate has one version, and no address", () => {
  for (
    const name of [
      "lib/worker/install/tested/packages",
      ".ci/python/tools",
      ".ci/python/moto",
      ".ci/python/site",
    ]
  ) {
    const lines = (kind: string) => read(`${name}.${kind}`).match(/^[^#\n].*/gm) ?? [];
    const pins = lines("txt").map((line) => line.split(" ; ")[0] ?? "");
    ok(pins.length > 0);
    for (const pin of pins) match(pin, /^[\w.-]+==[\w.]+$/);
    for (const wanted of lines("in").map((line) => line.replace(/\[.*\]/, ""))) {
      ok(pins.some((pin) => pin === wanted || pin.startsWith(`${wanted}==`)), wanted);
    }
  }
});

Deno.test("a release is published only after every job of the test workflow", () => {
  const { complete, ...others } = jobsOf("test.yml");
  deepEqual(complete?.needs, Object.keys(others));
  ok(complete.steps.some(({ run }) => run?.includes("task check-shards")));
  const { test, attest, publish } = jobsOf("release.yml");
  equal(test?.uses, "./.github/workflows/test.yml");
  deepEqual(publish?.needs, ["test", "attest"]);
  deepEqual(attest?.needs, ["try", "container"]);
});

Deno.test("a manual run of the release workflow skips only the publication", () => {
  match(read(".github/workflows/release.yml"), /^ {2}workflow_dispatch:/m);
  const { publish, ...others } = jobsOf("release.yml");
  equal(publish?.if, "github.event_name == 'push'");
  for (const job of Object.values(others)) equal(job.if, undefined);
});

Deno.test("actions are pinned to commits, and uv to the version of the CI scripts", () => {
  const text = globSync(".github/**/*.yml", { cwd: ROOT }).map(read).join("\n");
  for (const [line] of text.matchAll(/uses: \w.*/g)) match(line, /@[0-9a-f]{40} # v\d+\.\d+\.\d+$/);
  deepEqual([...new Set(text.match(/\buv==[\d.]+/g))], CI_SCRIPTS.match(/\buv==[\d.]+/g));
});

Deno.test("workflows use the Deno of the CI scripts", () => {
  const versionsIn = (text: string): string[] => text.match(/deno@[\d.]+/g) ?? [];
  const [wanted] = versionsIn(CI_SCRIPTS);
  for (const version of versionsIn([...commands, CI_SCRIPTS].join("\n"))) equal(version, wanted);
});

Deno.test("the packages have the program's version and depend on the Deno of the CI scripts", () => {
  const deno = CI_SCRIPTS.match(/deno@([\d.]+)/)?.[1];
  const npm = JSON.parse(read("package.json"));
  deepEqual([npm.version, npm.optionalDependencies.deno], [config.version, deno]);
  const python = read("lib/python/pyproject.toml");
  equal(python.match(/^version = "(.*)"/m)?.[1], config.version);
  deepEqual(python.match(/(?<=deno==)[\d.]+/g), [deno, deno]);
  ok(read(".ci/python/tools.txt").includes(`\ndeno==${deno}\n`));
});
