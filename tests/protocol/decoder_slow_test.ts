/**
 * Tests that every protocol decoder round-trips valid messages and rejects oversized or malformed
 * ones.
 */

import assert from "node:assert/strict";
import fc from "fast-check";
import type { z } from "zod";
import { jobSpecSchema } from "../../lib/protocol/job/job_spec.ts";
import {
  workerListMessageSchema,
  workerQuerySchema,
} from "../../lib/protocol/link/directory_message.ts";
import { helloSchema } from "../../lib/protocol/link/hello.ts";
import {
  jobAliveSchema,
  jobFromClientSchema,
  jobFromWorkerSchema,
} from "../../lib/protocol/link/job_message.ts";
import { linkMessageSchema } from "../../lib/protocol/link/link_message.ts";
import { meshMessageSchema } from "../../lib/protocol/link/mesh_message.ts";
import { transferMessageSchema } from "../../lib/protocol/link/transfer_message.ts";
import {
  watchFromClientSchema,
  watchFromWorkerSchema,
} from "../../lib/protocol/link/watch_message.ts";
import { decode, decodeJson } from "../../lib/protocol/decoding/decode.ts";
import {
  recordBetweenWorkersSchema,
  recordFromClientSchema,
  recordFromWorkerSchema,
} from "../../lib/protocol/record/record_message.ts";
import { legacyRelaySchema } from "../../lib/protocol/signal/legacy_relay.ts";
import { linkSignalSchema } from "../../lib/protocol/signal/link_signal.ts";
import { fromServerSchema, toServerSchema } from "../../lib/protocol/signal/signal_message.ts";
import { filtersSchema } from "../../lib/protocol/worker/query.ts";
import {
  queueFromClientSchema,
  queueFromWorkerSchema,
  queueRowSchema,
} from "../../lib/protocol/worker/queue_message.ts";
import { workerEntrySchema } from "../../lib/protocol/worker/worker.ts";
import { beyondLimits, shapeOf, unlimited, valuesOf } from "./arbitrary.ts";

const UNIONS: readonly [name: string, options: readonly z.ZodType[]][] = [
  ["mesh message", meshMessageSchema.options],
  ["worker query", [workerQuerySchema, workerListMessageSchema]],
  ["job message of a client", jobFromClientSchema.options],
  ["job message of a worker", [...jobFromWorkerSchema.options, jobAliveSchema]],
  ["job specification", [jobSpecSchema]],
  ["transfer message", transferMessageSchema.options],
  ["watch message", [...watchFromClientSchema.options, ...watchFromWorkerSchema.options]],
  ["queue message", [...queueFromClientSchema.options, queueFromWorkerSchema]],
  ["record message", [
    ...new Set([
      ...recordFromClientSchema.options,
      ...recordFromWorkerSchema.options,
      ...recordBetweenWorkersSchema.options,
    ]),
  ]],
  ["queue row", [queueRowSchema]],
  ["message to the server", toServerSchema.options],
  ["message from the server", fromServerSchema.options],
  ["relayed message of the original", legacyRelaySchema.options],
  ["link signal", linkSignalSchema.options],
  ["hello", [helloSchema]],
  ["filters", [filtersSchema]],
  ["entry", [workerEntrySchema]],
];
const WHOLE: readonly z.ZodType[] = [
  linkMessageSchema,
  toServerSchema,
  fromServerSchema,
  helloSchema,
  legacyRelaySchema,
];
/** The number of values to generate for each message type. */
const RUNS = { numRuns: 8 };

for (const [name, options] of UNIONS) {
  Deno.test(`${name}: valid messages survive a round trip`, async () => {
    for (const option of options) {
      await fc.assert(
        fc.property(valuesOf(option), (value) => {
          const first = decodeJson(JSON.stringify(value), option);
          assert.ok(first.ok, first.ok ? "" : first.reason);
          assert.ok(holds(first.value, JSON.parse(JSON.stringify(value))), "loses a field");
          assert.deepEqual(decodeJson(JSON.stringify(first.value), option), first);
        }),
        RUNS,
      );
    }
  });

  Deno.test(`${name}: nothing beyond a limit passes`, async () => {
    for (const option of options) {
      const shape = shapeOf(option);
      await fc.assert(
        fc.property(valuesOf(option), (value) => {
          for (const [where, beyond] of beyondLimits(shape, value)) {
            assert.equal(decode(beyond, option).ok, false, `${where} has no limit`);
          }
        }),
        RUNS,
      );
    }
  });
}

/** Fields whose limit the schema cannot show, or that only the frame size limits. */
const LIMITED_ELSEWHERE: readonly RegExp[] = [
  // `metadataSchema` and `heldSchema` count their entries, and `filters` are matched against one
  // worker at a time.
  /(metadata|peer_metadata\{\}|filters)\.properties\{\}$/,
  /^filters \.properties\{\}$/,
  /\.held\{\}$/,
  /\.slots\[\]\.properties\{\}$/,
  /\.entries\[\]\.fields\{\}$/,
  // The first is validated as a key, and the second is limited in bytes.
  /^hello \.public_key$/,
  /config_content(s\[\])?$/,
  // A server frame is limited to 64 KiB, and a link message to 1 MiB.
  /\.peer_metadata\{\}$/,
  /^message (to|from) the server \.(payload\{\}|peers|peer_list)$/,
  /^transfer message \.files$/,
];

Deno.test("every string, array and record has a limit, or is listed as limited elsewhere", () => {
  const found = UNIONS.flatMap(([name, options]) =>
    options.flatMap((option) => [...unlimited(shapeOf(option))].map((path) => `${name} ${path}`))
  );
  const unknown = found.filter((path) => !LIMITED_ELSEWHERE.some((known) => known.test(path)));
  assert.deepEqual(unknown, []);
});

Deno.test("garbage gives a reason, and never throws", async () => {
  const garbage = fc.oneof(
    fc.string(),
    fc.json(),
    fc.jsonValue().map((value) => JSON.stringify(value)),
  );
  for (const schema of WHOLE) {
    await fc.assert(
      fc.property(garbage, (text) => {
        const decoded = decodeJson(text, schema);
        assert.ok(!decoded.ok && decoded.reason.length > 0 && decoded.reason.length <= 500);
      }),
      { numRuns: 100 },
    );
  }
});

Deno.test("a message with one corrupted field never makes a decoder throw", async () => {
  for (const schema of WHOLE) {
    await fc.assert(
      fc.property(valuesOf(schema), fc.nat(), fc.jsonValue(), (value, index, spoilt) => {
        assert.ok(typeof value === "object" && value !== null);
        const names = Object.keys(value);
        const name = names[index % names.length] ?? "type";
        const decoded = decode({ ...value, [name]: spoilt }, schema);
        assert.equal(typeof (decoded.ok ? "" : decoded.reason), "string");
      }),
      { numRuns: 50 },
    );
  }
});

/** Whether `whole` contains everything in `part`. It may have more fields, from defaults. */
function holds(whole: unknown, part: unknown): boolean {
  if (typeof part !== "object" || part === null) return Object.is(whole, part);
  if (typeof whole !== "object" || whole === null) return false;
  const said = new Map<string, unknown>(Object.entries(whole));
  return Object.entries(part).every(([name, value]) => holds(said.get(name), value));
}
