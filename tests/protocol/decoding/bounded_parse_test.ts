/** Tests that invalid input costs little. The tests count checks and issues, and measure no time. */

import { deepEqual, doesNotThrow, equal, match, ok } from "node:assert/strict";
import fc from "fast-check";
import { z } from "zod";
import { manifestSchema } from "../../../lib/protocol/job/manifest.ts";
import { helloSchema } from "../../../lib/protocol/link/hello.ts";
import {
  betweenWorkersSchema,
  linkMessageSchema,
  readFromWorker,
} from "../../../lib/protocol/link/link_message.ts";
import {
  boundedParse,
  innerSchemas,
  ITEMS_AFTER_FAULT_MAX,
} from "../../../lib/protocol/decoding/bounded_parse.ts";
import { decode, lazilyCompiled } from "../../../lib/protocol/decoding/decode.ts";
import { fromServerSchema, toServerSchema } from "../../../lib/protocol/signal/signal_message.ts";
import { filtersSchema } from "../../../lib/protocol/worker/query.ts";
import { trackingSchema, trainingSchema } from "../../../lib/sleap/runner/sleap_nn_job.ts";
import { ROUTES } from "../../../signaling/http/route.ts";
import { legacyFrameSchema } from "../../../signaling/legacy/frames.ts";

const list = (item: unknown, length = 500) => Array.from({ length }, () => item);
const record = (item: unknown, length = 500) =>
  Object.fromEntries(list(item, length).map((value, at) => [`a${at}`, value]));

Deno.test("bounded parse: checking stops soon after a fault of any kind, compiled or not", () => {
  let checks = 0;
  const word = z.string().refine((text) => {
    checks++;
    return text === "ok";
  });
  const cases: Record<string, [z.ZodType, unknown]> = {
    "wrong type": [z.array(z.object({ word, n: z.int() })), list({ word: "ok" })],
    "failed check": [z.array(word.max(1)), list("ok")],
    "failed refinement": [z.array(word), list("no")],
    "unknown key": [z.array(z.strictObject({ word })), list({ word: "ok", other: 1 })],
    "list beyond its limit": [z.array(word).max(499), list("ok")],
    "record values": [z.record(z.string(), word), record("no")],
    "record keys": [z.record(word, z.int()), record(1)],
    "nested lists": [z.array(z.array(z.array(word))), list(list(list("no", 30), 30), 30)],
    "unions": [z.record(z.string(), z.int().or(z.array(word))), record([...list("no", 30), 1])],
    "message types": [
      z.discriminatedUnion("type", [z.object({ type: z.literal("a"), words: z.array(word) })]),
      { type: "a", words: list("no") },
    ],
    "wrappers": [z.tuple([z.array(word).readonly().default([])]), [list("no")]],
  };
  for (const [name, [schema, value]] of Object.entries(cases)) {
    for (const form of [lazilyCompiled(schema)(), schema]) {
      checks = 0;
      equal(decode(value, form).ok, false, name);
      // The faulty item is checked twice if the schema is compiled.
      ok(checks <= ITEMS_AFTER_FAULT_MAX + 2, `${name}: ${checks} checks`);
    }
  }
});

Deno.test("bounded parse: every list and record of the protocol records few issues", () => {
  const schemas = new Set<z.core.$ZodType>([
    linkMessageSchema,
    helloSchema,
    toServerSchema,
    fromServerSchema,
    legacyFrameSchema,
    trainingSchema,
    trackingSchema,
    ...ROUTES.flatMap(({ body }) => body ?? []),
  ]);
  let containers = 0;
  for (const schema of schemas) {
    for (const inner of innerSchemas(schema)) schemas.add(inner);
    // `boundedParse` does not stop these forms, or not once they are compiled.
    ok(!(schema instanceof z.ZodLazy || schema instanceof z.ZodCatch));
    if (schema instanceof z.ZodTuple) equal(schema.def.rest, null);
    if (schema instanceof z.ZodObject) {
      match(schema.def.catchall?._zod.def.type ?? "never", /^(never|unknown)$/);
    }
    if (!(schema instanceof z.ZodArray || schema instanceof z.ZodRecord)) continue;
    containers++;
    for (const item of [{}, "", -1, [-1, -1]]) {
      for (const value of [list(item, 250), record(item, 250)]) {
        const issues: z.core.$ZodIssue[] = boundedParse<unknown>(value, schema).error?.issues ?? [];
        deepEqual(issues[0]?.path, schema.safeParse(value).error?.issues[0]?.path);
        ok(
          new Set(issues.flatMap(({ path }) => path.slice(0, 1))).size <= ITEMS_AFTER_FAULT_MAX + 1,
        );
      }
    }
  }
  ok(containers > 50, `${containers} containers`);
});

Deno.test("bounded parse: the result and the first issue are zod's own", async () => {
  const scalar = fc.constantFrom<unknown>("a", "b", "c", "x".repeat(513), 1, null, {});
  const value = fc.oneof(scalar, fc.array(scalar, { maxLength: 4 }));
  const condition = fc.dictionary(fc.constantFrom("$eq", "$in", "$gt", "$no"), value, {
    maxKeys: 2,
  });
  const properties = fc.dictionary(fc.string(), fc.oneof(value, condition), { maxKeys: 3 });
  const outcome = ({ data, error }: z.ZodSafeParseResult<unknown>) =>
    data ?? [error?.issues[0]?.path, error?.issues[0]?.message];
  await fc.assert(
    fc.property(fc.record({ properties }), (filters) => {
      deepEqual(
        outcome(boundedParse(filters, filtersSchema)),
        outcome(filtersSchema.safeParse(filters)),
      );
    }),
    { numRuns: 500, examples: [[{ properties: { names: list("x".repeat(513), 64) } }]] },
  );
});

Deno.test("bounded parse: faults in a union's other options do not affect valid input", () => {
  const schema = z.array(z.array(z.string().max(1)).or(z.array(z.string().trim())));
  deepEqual(decode(list(list(" a ", 100), 3), schema), {
    ok: true,
    value: list(list("a", 100), 3),
  });
});

Deno.test("bounded parse: a fault after many valid items has the same cost and reason", () => {
  let faults = 0;
  const word = z.string().refine((text) => {
    if (text !== "ok") faults++;
    return text === "ok";
  }, "Not ok");
  const schema = z.array(z.int().or(z.array(word)));
  const value = [...list(["ok"], 2_000), ...list(list("no", 10))];
  deepEqual(decode(value, schema), { ok: false, reason: "2000.0: Not ok" });
  ok(faults <= 2 * ITEMS_AFTER_FAULT_MAX, `${faults} faults`);
});

Deno.test("bounded parse: a refinement never reads an unchecked item", () => {
  const schema = z.array(z.string().min(1)).refine((texts) => texts.map((text) => text.trim()));
  equal(decode([...list(""), null], schema).ok, false);
});

Deno.test("bounded parse: an ordinary parse of the same schema still lists every issue", () => {
  const schema = z.array(z.string().min(1));
  equal(decode(list(""), schema).ok, false);
  equal(schema.safeParse(list("")).error?.issues.length, 500);
});

Deno.test("bounded parse: compiled messages have no part that would run without bounds", () => {
  const schemas = new Set<z.core.$ZodType>([betweenWorkersSchema, toServerSchema]);
  for (const schema of schemas) {
    for (const inner of innerSchemas(schema)) schemas.add(inner);
    doesNotThrow(() => z.compile(schema, { strict: true }));
  }
});

Deno.test("file names over the length limit are not normalized and compared", () => {
  const areCompared = (path: string) =>
    boundedParse({ files: list({ path, bytes: 1, sha256: "0".repeat(64) }, 2) }, manifestSchema)
      .error?.issues.some((issue) => issue.path.join() === "files");
  equal(areCompared("a"), true);
  equal(areCompared("a".repeat(513)), false);
});

Deno.test("a job's specification may be nested 32 levels deep", () => {
  const read = (depth: number) =>
    readFromWorker(
      '{"type":"copy_order","job_id":"job-aaaaaaaa","inputs":{"files":[]},"spec":' +
        `{"kind":"train","runner":"demo","package":"a","run_name":"a",` +
        `"x":${"[".repeat(depth - 1)}${"]".repeat(depth - 1)}}}`,
    );
  equal(read(32).is, "message");
  for (const depth of [33, 100_000]) {
    deepEqual(read(depth), {
      is: "nonsense",
      reason: "The JSON is nested more than 32 levels deep",
    });
  }
});
