/** What people are told of a job that waits. */

import assert from "node:assert/strict";
import { jobLines } from "../../lib/cli/jobs.ts";
import { waitingText } from "../../lib/cli/view/queue_text.ts";
import { whyAnswer, whyLines } from "../../lib/cli/why.ts";
import { listJobs } from "../../lib/client/job/job_list.ts";
import { queueStatusOf } from "../../lib/client/job/queue_status.ts";
import { list, view, waiting } from "../client/job/waiting_room.ts";
import { peer, room } from "../mesh/peers.ts";
import { ANY, jobOf, serving } from "../mesh/queued.ts";

Deno.test("a turn and a client that is away are said, and no cut hinders a turn", () => {
  const turn = list([view("w1", serving("reserved", "a", "client-of-a"))], [waiting("a")]);
  assert.equal(waitingText(queueStatusOf(turn, jobOf("a"), ANY)), "about to start on w1");
  assert.match(
    whyLines(jobOf("a"), whyAnswer(turn, jobOf("a"), undefined))[0] ?? "",
    /can start on w1/,
  );
  const cut = list([view("w1")], [waiting("a", false)], true);
  const queueStatus = queueStatusOf(cut, jobOf("a"), ANY);
  assert.equal(waitingText(queueStatus), "next in line; w1 is free");
  const lines = whyLines(jobOf("a"), whyAnswer(cut, jobOf("a"), undefined)).join("\n");
  assert.match(lines, /keeps its place for a week[^]*w1 is free$/);
});

Deno.test("why finds a job that runs, is over, or is nobody's", () => {
  const room = list([view("w1", serving("busy", "a")), view("w2", serving("reserved", "b"))], []);
  const told = (job: string) => whyLines(jobOf(job), whyAnswer(room, jobOf(job), undefined))[0];
  assert.equal(told("a"), "job-0000000a is running on w1");
  assert.match(told("b") ?? "", /is uploading its inputs to w2/);
  assert.throws(() => told("c"), /job-0000000c is not queued or running/);
});

Deno.test("the list of jobs has those that wait, at their places", () => {
  const waits = list([view("w1", serving("reserved", "a"))], [
    waiting("a"),
    waiting("away", false),
    waiting("b"),
  ]);
  const self = peer("client-of-b");
  const jobs = listJobs({ list: waits, records: [], roomId: room(), self });
  assert.deepEqual(
    jobs.map(({ jobId, standing, position, isOurs }) => [jobId, standing, position, isOurs]),
    [
      [jobOf("a"), "reserved", undefined, false],
      [jobOf("away"), "away", undefined, false],
      [jobOf("b"), "waiting", 2, true],
    ],
  );
  const lines = jobLines(jobs, 0, { columns: 120, isColored: false });
  assert.deepEqual(lines.filter((line) => / is queued: /.test(line)), [
    `${jobOf("b")} is queued: 2nd of 2 in line; w1 is reserved for ${jobOf("a")} from laptop`,
  ]);
});

Deno.test("why points to the output of a job that failed or whose outcome is unknown", () => {
  for (const [standing, hasHint] of Object.entries({ failed: true, ended: true, done: false })) {
    const text = whyLines(jobOf("a"), { type: "remembered", worker: peer("w1"), standing }).join();
    assert.equal(text.includes(`sleap-rtc follow ${jobOf("a")} --from-start`), hasHint, text);
  }
});
