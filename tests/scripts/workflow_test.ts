/** Tests the commands in the GitHub workflows. `actionlint` checks their syntax. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { z } from "zod";
import config from "../../deno.json" with { type: "json" };

const ROOT = join(import.meta.dirname ?? ".", "..", "..");
const WORKFLOWS = join(ROOT, ".github", "workflows");

const jobSchema = z.object({
  needs: z.union([z.string(), z.array(z.string())]).optional(),
  uses: z.string().optional(),
  strategy: z.object({ matrix: z.record(z.string(), z.array(z.string())) }).optional(),
  steps: z.array(z.object({ run: z.string().optional() })).default([]),
});
const workflowSchema = z.object({ jobs: z.record(z.string(), jobSchema) });

const CI_SCRIPT = Deno.readTextFileSync(join(ROOT, ".ci", "run"));

function jobsOf(name: string) {
  return workflowSchema.parse(parse(Deno.readTextFileSync(join(WORKFLOWS, name)))).jobs;
}

/** The labels of a `case` in `.ci/run`. */
function casesOf(subject: string): string[] {
  const body = CI_SCRIPT.split(`case ${subject} in`)[1]?.split("esac")[0] ?? "";
  return body.match(/(?<=^ +)[a-z-]+(?=\))/gm) ?? [];
}

/** Every command of every workflow. */
const commands = [...Deno.readDirSync(WORKFLOWS)].flatMap(({ name }) =>
  Object.values(jobsOf(name)).flatMap(({ steps }) => steps.flatMap(({ run }) => run ?? []))
);

Deno.test("workflows and .ci/run use only scripts and tasks that exist", () => {
  const text = [...commands, CI_SCRIPT].join("\n");
  const scripts = text.match(/\bscripts\/\S+/g) ?? [];
  const tasks = text.match(/(?<= task )[\w-]+/g) ?? [];
  ok(scripts.length > 0 && tasks.length > 0);
  for (const script of scripts) ok(existsSync(join(ROOT, script)), script);
  for (const task of tasks) ok(task in config.tasks, task);
});

Deno.test("the workflows run every part of .ci/run, and every shard", () => {
  const parts = jobsOf("test.yml")["linux"]?.strategy?.matrix["part"] ?? [];
  const names = parts.map((part) => part.split(" ")[0]);
  deepEqual(new Set([...names, "seeds"]), new Set(casesOf("${1-}")));
  const shards = parts.filter((part) => part.startsWith("slow"));
  deepEqual(shards, shards.map((_, index) => `slow ${index + 1}/${shards.length}`));
  deepEqual(jobsOf("nightly.yml")["seeds"]?.strategy?.matrix["generator"], casesOf("$1"));
});

Deno.test("a release is published only after every job of the test workflow", () => {
  const { complete, ...others } = jobsOf("test.yml");
  deepEqual(complete?.needs, Object.keys(others));
  ok(complete.steps.some(({ run }) => run?.includes("task check-shards")));
  const { test, publish } = jobsOf("release.yml");
  equal(test?.uses, "./.github/workflows/test.yml");
  deepEqual(publish?.needs, ["test", "try"]);
});

Deno.test("workflows use the Deno of .ci/run", () => {
  const versionsIn = (text: string): string[] => text.match(/deno@[\d.]+/g) ?? [];
  const [wanted] = versionsIn(CI_SCRIPT);
  for (const version of versionsIn(commands.join("\n"))) equal(version, wanted);
});

Deno.test("the packages have the program's version and depend on the Deno of .ci/run", () => {
  const read = (path: string) => Deno.readTextFileSync(join(ROOT, path));
  const deno = CI_SCRIPT.match(/deno@([\d.]+)/)?.[1];
  const npm = JSON.parse(read("package.json"));
  deepEqual([npm.version, npm.optionalDependencies.deno], [config.version, deno]);
  const python = read("lib/python/pyproject.toml");
  equal(python.match(/^version = "(.*)"/m)?.[1], config.version);
  deepEqual(python.match(/(?<=deno==)[\d.]+/g), [deno, deno]);
});
