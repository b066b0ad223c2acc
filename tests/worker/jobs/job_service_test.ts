/** Tests a worker's job service end to end, with real files and processes over in-memory links. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { JobOwner } from "../../../lib/files/core/job_record.ts";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { invitedAs } from "../../net/link/hello_self.ts";
import { eventually } from "../../support/condition.ts";
import { CLIENT } from "../../support/linked_peers.ts";
import { REQUEST, SPEC } from "./job_service_lab.ts";
import { jobServiceTests, ONE, TWO, WAITS, WRITES } from "./job_service_scene.ts";

const test = jobServiceTests("job service");

test(
  "a job from its reservation to its results",
  `echo epoch,train_loss,val_loss > output/training_log.csv
  echo 0,0.5,0.4 >> output/training_log.csv
  echo learning; cat "inputs/${SPEC.package}" > output/copy.ckpt`,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    equal((await client.next("job_log")).text, "learning");
    deepEqual((await client.next("job_metric")).epoch, {
      epoch: 0,
      train_loss: 0.5,
      val_loss: 0.4,
    });
    const { results } = await client.next("job_done");
    deepEqual(results.files.map(({ path }) => path), ["copy.ckpt", "training_log.csv"]);
    const home = join(lab.folder, "home");
    await client.fetch(ONE, home);
    deepEqual(await describeFolder(join(home, "files")), results);
    deepEqual(lab.statuses, ["reserved", "busy", "available"]);
    // Output and the training log are separate streams, so either may be read first.
    const [first, ...others] = lab.events(ONE);
    deepEqual([first, others.pop()], ["job_accepted", "job_done"]);
    deepEqual(others.toSorted(), ["job_log", "job_metric"]);
    deepEqual(lab.warnings, []);
  },
);

test("unexpected messages and data do no harm", WRITES, async (lab) => {
  const client = await lab.client();
  const job = { job_id: ONE, purpose: "inputs" } as const;
  client.end.link.sendData(3, 99, new Uint8Array(10));
  client.end.say({ type: "transfer_want", ...job, runs: [{ index: 7, first: 2 ** 40, count: 1 }] });
  client.end.say({ type: "transfer_credit", ...job, received_bytes: 2 ** 50 });
  client.end.say({ type: "transfer_done", ...job });
  client.end.say({ type: "transfer_failed", ...job, reason: "no" });
  client.end.say({ type: "job_release", job_id: ONE });
  client.end.say({ type: "job_lease", request_id: REQUEST, job_id: ONE, lease_ms: 1 });
  client.end.say({ type: "job_alive" });
  await client.next("job_alive");
  deepEqual(lab.warnings, ["A client sent job_lease, which only workers may send"]);
  await client.run(ONE);
  await client.next("job_done");
});

test("a removed member's lease is released and their job is cancelled", WAITS, async (lab) => {
  const isAnn = ({ pass }: JobOwner) => pass?.name === "ann";
  const ann = await lab.client(invitedAs("ann", CLIENT));
  await ann.reserve(ONE);
  await ann.next("job_lease", ONE);
  lab.service.cancelRevoked(isAnn);
  deepEqual(lab.statuses, ["reserved", "available"]);
  lab.service.cancelRevoked(() => false);
  await ann.run(TWO);
  await ann.next("job_log");
  lab.service.cancelRevoked(({ pass }) => pass?.name === "ben");
  equal(lab.statuses.at(-1), "busy");
  lab.service.cancelRevoked(isAnn);
  match((await ann.next("job_log")).text, /who submitted this job was removed from the room/);
  await ann.next("job_cancelled");
  equal(lab.statuses.at(-1), "available");
});

test("a worker that stops while it trains ends the trainer, and says so", WAITS, async (lab) => {
  const client = await lab.client();
  await client.run(ONE);
  await client.next("job_log");
  await lab.service.stop();
  match((await client.next("job_lost")).reason, /The worker was stopped/);
  equal(lab.events(ONE).at(-1), "job_lost");
  equal(lab.statuses.at(-1), "draining");
  await client.reserve(TWO);
  equal((await client.next("job_refused")).code, "closed");
});

test(
  "a worker that stops during an upload keeps no lease and starts nothing",
  WRITES,
  async (lab) => {
    const client = await lab.client();
    await client.reserve(ONE);
    await client.next("job_lease");
    const upload = await client.upload(ONE);
    const stopped = lab.service.stop();
    await rejects(upload.done, /The job's reservation ended/);
    await stopped;
    client.start(ONE);
    equal((await client.next("job_refused")).code, "unknown_job");
    equal(existsSync(lab.jobFolder(ONE)), false);
  },
);

test(
  "a worker that has stopped closes the link instead of sending results",
  WRITES,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    await client.next("job_done");
    await lab.service.stop();
    client.end.say({ type: "job_fetch", job_id: ONE });
    match(await eventually("the end", () => client.end.closedBecause), /The worker is stopping/);
  },
);

let fault: string | undefined;
test(
  "a job for a trainer that does not work is refused with the reason, until it works",
  WRITES,
  async (lab) => {
    const client = await lab.client();
    lab.service.maintain("The worker tries its sleap-nn", "trial");
    equal(lab.statuses.at(-1), "maintenance");
    await client.reserve(ONE);
    match((await client.next("job_refused")).reason, /^The worker tries its sleap-nn$/);
    fault = "No module named 'torch'";
    lab.service.maintain(undefined, "trial");
    equal(lab.statuses.at(-1), "available");
    await client.reserve(ONE);
    const { code, reason } = await client.next("job_refused");
    equal(code, "no_runner");
    equal(reason, "sleap-nn failed its self-test on the worker: No module named 'torch'");
    fault = undefined;
    await client.reserve(ONE);
    await client.next("job_lease");
  },
  { runnerFault: () => fault },
);
