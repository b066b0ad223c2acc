/** Checks the manual's tables of JSON keys against the program's output. */

import { deepEqual, ok } from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { COMMAND_OUTPUT } from "../../scripts/docs/json/command_keys.ts";
import { EVENT_PARTS, EVENTS } from "../../scripts/docs/json/event_keys.ts";
import type { Keys } from "../../scripts/docs/json/key_table.ts";
import { OPERATION_OUTPUT } from "../../scripts/docs/json/operation_keys.ts";
import { RESULTS } from "../../scripts/docs/json/result_keys.ts";
import { ROOT } from "../suites/docs/pages.ts";
import {
  endingSamples,
  eventSamples,
  jobSamples,
  modelSamples,
  type Printed,
  whySamples,
} from "./json_samples.ts";

/** The `event` of log entries and of a service's first line, which are not about jobs. */
const OTHER_EVENTS = ["ready", "sandbox", "address_changed"];
const RECORDED_KINDS: Readonly<Record<string, string>> = {
  dict: "object",
  bool: "boolean",
  str: "text",
};
const answersSchema = z.object({ steps: z.record(z.string(), z.unknown()) });
const stepSchema = z.object({
  events: z.array(z.string()),
  types: z.record(z.string(), z.array(z.string())),
});

function read(pattern: string): string[] {
  return globSync(pattern, { cwd: ROOT }).map((path) => Deno.readTextFileSync(join(ROOT, path)));
}

/** Returns the word that a documented type must contain to allow `value`. */
function kindOf(value: unknown): string {
  if (value === undefined) return "optional";
  if (value === null) return "null";
  if (Array.isArray(value)) return "list";
  return typeof value === "string" ? "text" : typeof value;
}

/** Compares a table with printed objects, and with the names of keys that are printed `elsewhere`. */
function differences(
  keys: Keys,
  samples: readonly Printed[],
  elsewhere: readonly string[] = [],
): string[] {
  const printed = new Set([...samples.flatMap((sample) => Object.keys(sample)), ...elsewhere]);
  return [
    ...[...printed].filter((key) => !(key in keys)).map((key) => `${key} has no meaning`),
    ...Object.entries(keys).flatMap(([key, [type]]) =>
      printed.has(key)
        ? samples.map((sample) => kindOf(sample[key])).filter((kind) => !type.includes(kind))
          .map((kind) => `${key} can be ${kind}`)
        : `${key} is never printed`
    ),
  ];
}

/** Returns the objects under `key`, whether it holds one or a list. */
function within(samples: readonly Printed[], key: string): Printed[] {
  return z.array(z.record(z.string(), z.unknown())).parse(samples.flatMap((one) => one[key] ?? []));
}

/** Returns the events that commands build in place, with the keys of those that fit on one line. */
function sourceEvents(): { event: string; keys: string[] }[] {
  const source = read("lib/cli/**/*.ts").join("\n");
  return [...source.matchAll(/\bevent: "(\w+)"([^{}\n]*)/g)].map(([, event = "", rest = ""]) => ({
    event,
    keys: [...rest.matchAll(/, (\w+)(?=[:, ])/g)].map(([, key = ""]) => key),
  }));
}

/** Returns the keys of events that releases have printed in real jobs, with the kinds of their values. */
function recordedKeys(): { event: string; key: string; kinds: string[] }[] {
  return read("tests/fixtures/release_answers/*/tour.json")
    .flatMap((text) => Object.values(answersSchema.parse(JSON.parse(text)).steps))
    .flatMap((step) => stepSchema.safeParse(step).data ?? [])
    .filter(({ events }) => events.some((event) => event in EVENTS))
    .flatMap(({ types }) => Object.entries(types))
    .flatMap(([path, types]) => {
      const [, event = "", key = ""] = /^(\w+)\.(\w+)$/.exec(path) ?? [];
      const kinds = types.map((type) =>
        type.startsWith("'") ? "text" : RECORDED_KINDS[type] ?? type
      );
      return event in EVENTS ? { event, key, kinds } : [];
    });
}

const SAMPLES = eventSamples();
const SOURCE = sourceEvents();
const RECORDED = recordedKeys();

function samplesOf(name: string): Printed[] {
  return SAMPLES.filter(({ event }) => event === name);
}

/** Adds the keys that the page describes once for all events. */
function withCommonKeys(keys: Keys): Keys {
  return { event: ["text", ""], video: ["optional text", ""], ...keys };
}

Deno.test("json keys: exactly the printed events are described", () => {
  const printed = new Set([...SAMPLES, ...SOURCE].map(({ event }) => event));
  deepEqual(printed, new Set([...Object.keys(EVENTS), ...OTHER_EVENTS]));
});

Deno.test("json keys: each event has the described keys and types", () => {
  const wrong = Object.entries(EVENTS).flatMap(([name, { keys }]) => {
    const elsewhere = [
      ...["event", "video"],
      ...SOURCE.filter(({ event }) => event === name).flatMap(({ keys }) => keys),
      ...RECORDED.filter(({ event }) => event === name).map(({ key }) => key),
    ];
    return differences(withCommonKeys(keys), samplesOf(name), elsewhere).map((text) =>
      `${name}: ${text}`
    );
  });
  deepEqual(wrong, [], `Update scripts/docs/json/event_keys.ts: ${wrong.join("; ")}`);
});

Deno.test("json keys: the events of real jobs have the described types", () => {
  const tables = new Map(
    Object.entries(EVENTS).map(([name, { keys }]) => [name, withCommonKeys(keys)]),
  );
  ok(RECORDED.length > 100, `Found only ${RECORDED.length} keys`);
  const wrong = RECORDED.filter(({ event, key, kinds }) =>
    kinds.some((kind) => !tables.get(event)?.[key]?.[0].includes(kind))
  );
  deepEqual(wrong, []);
});

Deno.test("json keys: results, jobs and models have the described keys and types", () => {
  const jobs = within(samplesOf("done"), "job");
  const task = COMMAND_OUTPUT["Task keys"].keys;
  const queue: Keys = Object.fromEntries(
    Object.entries(EVENTS.waiting.keys).map(([key, [type, meaning]]) => [
      key,
      [type.startsWith("optional") ? type : `optional ${type}`, meaning] as Keys[string],
    ]),
  );
  const why = whySamples();
  const cases: readonly (readonly [Keys, readonly Printed[]])[] = [
    [RESULTS["Finished job"].keys, jobs],
    [RESULTS["Quality row"].keys, within(jobs, "quality")],
    [EVENT_PARTS["Wait reason"].keys, within(samplesOf("waiting"), "workers")],
    [{ ...task, ...COMMAND_OUTPUT["Listed job"].keys }, jobSamples()],
    [{ ...task, ...queue, ...COMMAND_OUTPUT.Explanation.keys }, why],
    [COMMAND_OUTPUT["Task state"].keys, within(why, "task_states")],
    [COMMAND_OUTPUT["Failed task"].keys, within(why, "failures")],
    [COMMAND_OUTPUT["Listed model"].keys, modelSamples()],
    [COMMAND_OUTPUT.Publication.keys, within(modelSamples(), "published")],
  ];
  const wrong = cases.flatMap(([keys, samples]) => differences(keys, samples));
  deepEqual(wrong, [], `Update scripts/docs/json: ${wrong.join("; ")}`);
});

Deno.test("json keys: stopped and cancelled jobs have the described keys and types", () => {
  const reports = endingSamples();
  const jobs = within(reports, "job");
  const wrong = [
    ...differences({ ok: ["boolean", ""], job: ["object", ""] }, reports),
    ...differences(OPERATION_OUTPUT["Ended job"].keys, jobs),
    ...differences(OPERATION_OUTPUT["Ended tasks"].keys, within(jobs, "tasks")),
  ];
  deepEqual(wrong, [], `Update scripts/docs/json/operation_keys.ts: ${wrong.join("; ")}`);
});

Deno.test("json keys: the comparison finds new keys, removed keys and wrong types", () => {
  deepEqual(
    differences({ a: ["text", ""], b: ["number", ""] }, [{ a: null, c: 1 }, { a: 1 }, {}]),
    [
      "c has no meaning",
      "a can be null",
      "a can be number",
      "a can be optional",
      "b is never printed",
    ],
  );
});
