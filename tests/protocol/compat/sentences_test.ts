/** Pins the sentences that released peers send, store and compare. Never reword one here. */

import { deepEqual, equal } from "node:assert/strict";
import * as sentences from "../../../lib/protocol/compat/sentences.ts";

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

Deno.test("the sentences of earlier releases are classified", () => {
  const { isPresumedEnd, isUnkept, isNotStarted, mayPass } = sentences;
  const classes = { isPresumedEnd, isUnkept, isNotStarted, mayPass };
  const expected = {
    "its worker is offline": "isPresumedEnd",
    "No worker can store it now. gpu1: its disk is full": "isUnkept",
    "The job has not started: its inputs are still uploading": "isNotStarted",
    "Not enough disk space for /jobs: 5 MB needed": "mayPass",
    "sleap-nn has failed its self-test": "mayPass",
    "sleap-nn 0.3.5 is no longer installed": "mayPass",
    "This worker cannot search for the job's files": "mayPass",
    "Expected 5.0 MB on the disk of /jobs, got 0 B; make room on it": "mayPass",
    "The worker cannot look for the job's files now": "mayPass",
    "The trainer exited with code 1": "",
  };
  for (const [reason, names] of Object.entries(expected)) {
    const found = Object.entries(classes).filter(([, isOfClass]) => isOfClass({ reason }));
    equal(found.map(([name]) => name).join(), names, reason);
  }
  const closed = `The peer closed the connection: "The room's owner has revoked this invite"`;
  deepEqual([closed, "The client is done"].map(sentences.doubtsMembership), [true, false]);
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

Deno.test("a code outranks the sentence", () => {
  equal(sentences.mayPass({ is_temporary: true, reason: "Reworded" }), true);
});
