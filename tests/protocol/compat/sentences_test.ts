/** Pins the sentences that released peers send, store and compare. Never reword one here. */

import { deepEqual, ok } from "node:assert/strict";
import * as sentences from "../../../lib/protocol/compat/sentences.ts";
import { lazilyCompiled } from "../../../lib/protocol/decoding/decode.ts";
import { taskRecordSchema } from "../../../lib/protocol/job/task.ts";
import { readFromWorker } from "../../../lib/protocol/link/link_message.ts";

Deno.test("the sentences that earlier releases compare are unchanged", () => {
  const { OFFLINE, UNKEPT, NOT_STARTED, INVITE_REVOKED, NOT_ADMITTED } = sentences;
  deepEqual([OFFLINE, UNKEPT, NOT_STARTED, INVITE_REVOKED, NOT_ADMITTED], [
    "its worker is offline",
    "No worker can store it now. ",
    "The job has not started: its inputs are still uploading",
    "The room's owner has revoked this invite",
    "This worker has no record that the server admitted this computer with its invite",
  ]);
});

/** Decodes a worker's message about a job, and returns one of its fields. */
function decodedField(fields: object, name: string): unknown {
  const decoded = readFromWorker(JSON.stringify({ job_id: "job-aaaaaaaaaaaa", ...fields }));
  ok(decoded.is === "message", JSON.stringify(decoded));
  return Object.entries(decoded.message).find(([key]) => key === name)?.[1];
}

Deno.test("a refusal of 0.7.0 gets its code when it is decoded", () => {
  const refusal = { type: "job_refused", request_id: "ask", code: "unsuitable" };
  const found = [
    { reason: "The job has not started: its inputs are still uploading" },
    { reason: "Reworded", is_early: true },
    { reason: "The job is not signed" },
  ].map((fields) => decodedField({ ...refusal, ...fields }, "is_early"));
  deepEqual(found, [true, true, undefined]);
});

Deno.test("a stop without any result is told from one that leaves a model", () => {
  const failed = { type: "job_failed", attempt: 1, sequence: 1, duration_ms: 0, exit_code: 1 };
  const found = ["file", "complete result", "model (best.ckpt) for centroid"].map((what) =>
    decodedField(
      { ...failed, reason: `The trainer was stopped before it wrote a ${what}` },
      "has_no_result",
    )
  );
  deepEqual(found, [true, true, undefined]);
});

Deno.test("a record without codes gets them when it is decoded, also by the compiled schema", () => {
  const ended = (end: object) => ({
    runs: [{
      number: 1,
      worker: "gpu",
      at_ms: 0,
      copies: [],
      end: { state: "lost", at_ms: 0, ...end },
    }],
  });
  const troubled = (trouble: object) => ({ trouble: { at_ms: 0, ...trouble } });
  const failed = (fields: object) => fields;
  const table = [
    [ended, { reason: "its worker is offline" }, { is_presumed: true }],
    [ended, { reason: "The trainer was stopped before it wrote a file" }, { has_no_result: true }],
    [ended, { reason: "its worker stopped" }, {}],
    [troubled, { reason: "No worker can store it now. gpu1: its disk is full" }, {
      is_unkept: true,
    }],
    [troubled, { reason: "gpu1: its disk is full" }, {}],
    [failed, { failure: "It needs the model mice-v1, which was withdrawn" }, {
      lacks_dependency: true,
    }],
    [failed, { failure: "It needs the results of job-aaaaaaaaaaaa, which has failed" }, {
      lacks_dependency: true,
    }],
    [failed, { failure: "The trainer exited with code 1" }, {}],
  ] as const;
  const empty = { holders: [], runs: [] };
  for (const schema of [taskRecordSchema, lazilyCompiled(taskRecordSchema)()]) {
    for (const [place, sentence, code] of table) {
      const expected = { ...empty, ...place({ ...sentence, ...code }) };
      deepEqual(schema.parse({ ...empty, ...place(sentence) }), expected);
    }
  }
});

Deno.test("a worker of 0.8.0 that refuses a job's need is told to upgrade", () => {
  const reasonFor = (problem: string) => {
    const reason = `The job is not valid for the worker's sleap-nn runner: ${problem}`;
    return sentences.codedRefusal({ reason }).reason.split("; ").at(-1);
  };
  const upgrade = "upgrade sleap-rtc on that worker";
  deepEqual(reasonFor('Unrecognized key: "labels_format"'), upgrade);
  deepEqual(reasonFor('Unrecognized keys: "trainer_need", "labels_format"'), upgrade);
  ok(reasonFor('Unrecognized key: "epohcs"')?.endsWith('"epohcs"'));
});
