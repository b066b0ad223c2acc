/** Tests resolving an ID prefix or a run name to a job. */

import assert from "node:assert/strict";
import { findJob, type NamedJob } from "../../../lib/client/tasks/job_lookup.ts";
import { Failure } from "../../../lib/base/failure.ts";
import { UsageError } from "../../../lib/base/usage_error.ts";
import { jobIdSchema } from "../../../lib/protocol/name/name.ts";

function job(id: string, runName: string, standing: NamedJob["standing"], isOurs = true): NamedJob {
  return { jobId: jobIdSchema.parse(`job-${id}`), runName, standing, isOurs };
}

const LOCAL = [
  job("abcdefghaaaa", "queued", "submitted"),
  job("abcdefghbbbb", "twice", "done"),
  job("ccc111111111", "twice", "failed"),
  job("ddd111111111", "fly", "done"),
  job("eee111111111", "fly", "running"),
  job("fff111111111", "ccc", "done"),
  job("ggg111111111", "bee", "submitted"),
  job("hhh111111111", "bee", "submitted"),
];
const ROOM = [
  job("ggg111111111", "bee", "done"),
  job("hhh111111111", "bee", "queued"),
  job("rrr111111111", "desktop", "done"),
  job("sss111111111", "theirs", "running", false),
  ...["member's", "desktop", "shared", "shared"].map((name, at): NamedJob => (
    { ...job(`ttt11111111${"abcd"[at]}`, name, "running", false), isSupervised: true }
  )),
];

/** The text, the job or the error, and whether the room is asked. */
const CASES: readonly [string | undefined, string | RegExp, boolean][] = [
  [undefined, "abcdefghaaaa", false],
  ["job-zzzzzzzzzzzz", "zzzzzzzzzzzz", false],
  ["queued", "abcdefghaaaa", false],
  ["job-d", "ddd111111111", false],
  ["ddd", "ddd111111111", false],
  ["job-abcdefgha", "abcdefghaaaa", false],
  ["abcdefghaaaat7", "abcdefghaaaat7", false],
  ["job-abcdefgh", /2 job IDs start with .*aaaa \(submitted\), job-abcdefghbbbb \(done\)/, false],
  ["ccc", "fff111111111", false],
  ["fly", "eee111111111", false],
  ["twice", /2 jobs are named `twice`.*bbbb \(done\), job-ccc111111111 \(failed\)/, false],
  ["bee", "hhh111111111", true],
  ["desktop", "rrr111111111", true],
  ["job-sss11111", "sss111111111", true],
  ["job-zzzzzzzz", "zzzzzzzz", true],
  ["theirs", /Job `theirs` not found/, true],
  ["member's", "ttt11111111a", true],
  ["shared", /2 jobs are named `shared`/, true],
  ["dd", /Job `dd` not found/, true],
  ["job-", /not found/, true],
];

for (const [text, expected, asksRoom] of CASES) {
  Deno.test(`job lookup: ${text ?? "the last job"}`, async () => {
    let isAsked = false;
    const finding = findJob(text, () => Promise.resolve(LOCAL), () => {
      isAsked = true;
      return Promise.resolve(ROOM);
    });
    if (expected instanceof RegExp) await assert.rejects(finding, expected);
    else assert.equal(await finding, `job-${expected}`);
    assert.equal(isAsked, asksRoom);
  });
}

Deno.test("job lookup: on a new computer, the last job is the person's newest in the room", async () => {
  const none = () => Promise.resolve([]);
  const room = ROOM.map((one, submittedAtMs) => ({ ...one, submittedAtMs }));
  assert.equal(await findJob(undefined, none, () => Promise.resolve(room)), "job-rrr111111111");
  await assert.rejects(
    findJob(undefined, none, none),
    /you have none on this computer or in the room/,
  );
  const away = () => Promise.reject(new Failure("server_unreachable", "No route"));
  await assert.rejects(findJob(undefined, none, away), UsageError);
});

Deno.test("job lookup: an unknown or ambiguous name is a usage error while the room is unreachable", async () => {
  const failure = new Failure("worker_lost", "No route");
  const find = (text: string) =>
    findJob(text, () => Promise.resolve(LOCAL), () => Promise.reject(failure));
  const isUsageError = (text: RegExp) => (error: unknown) =>
    error instanceof UsageError && text.test(error.message);
  await assert.rejects(find("typo"), isUsageError(/not submitted from this computer.*No route/));
  await assert.rejects(find("bee"), isUsageError(/2 jobs are named `bee`/));
  await assert.rejects(find("job-zzzzzzzz"), failure);
});
