/** Pins the sentences that released peers send, store and compare. Never reword one here. */

import { deepEqual, ok } from "node:assert/strict";
import * as sentences from "../../../lib/protocol/compat/sentences.ts";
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

Deno.test("a presumed end and an unkept task are told from others", () => {
  const reasons = [sentences.OFFLINE, `${sentences.UNKEPT}gpu1: its disk is full`, "It failed"];
  deepEqual(reasons.map((reason) => sentences.isPresumedEnd({ reason })), [true, false, false]);
  deepEqual(reasons.map((reason) => sentences.isUnkept({ reason })), [false, true, false]);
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

Deno.test("a failure for lack of a dependency is told from others", () => {
  const failures = [
    "It needs the results of job-aaaaaaaaaaaa, which have expired or were lost. Submit it again",
    "It needs the model mice-v1, which was withdrawn",
    "The trainer exited with code 1",
    undefined,
  ];
  deepEqual(failures.map(sentences.lacksDependency), [true, true, false, false]);
});

Deno.test("a stop without any result is told from one that leaves a model", () => {
  const found = ["file", "complete result", "model (best.ckpt) for centroid"].map((what) =>
    sentences.isStoppedWithoutResult({
      message: `The trainer was stopped before it wrote a ${what}`,
    })
  );
  deepEqual(found, [true, true, false]);
});
