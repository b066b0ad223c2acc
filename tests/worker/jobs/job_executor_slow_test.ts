/** Tests each way in which a job on a real job service can end, and what is reported. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { JobFolder } from "../../../lib/files/jobs/job_folder.ts";
import { until } from "../../support/condition.ts";
import { isAlive } from "../trainer/trainer_scene.ts";
import { AGAIN, jobServiceTests, ONE, TWO, WRITES } from "./job_service_scene.ts";

const test = jobServiceTests("job bench");

test("a trainer that cannot be started fails its job, and frees the slot", "", async (lab) => {
  await Deno.writeTextFile(join(lab.folder, "sleap-nn"), "#!/no/such/program\n");
  const client = await lab.client();
  await client.run(ONE);
  match((await client.next("job_failed")).reason, /Cannot start the trainer: /);
  equal(lab.statuses.at(-1), "available");
  await client.reserve(TWO);
  await client.next("job_lease", TWO);
});

test(
  "a cancel ends the trainer and what it started before the slot is free",
  "trap '' TERM; sleep 60 & echo $!; trap 'exit 9' TERM; while :; do sleep 0.02; done",
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    const pid = Number((await client.next("job_log")).text);
    const again = await lab.client(AGAIN);
    again.endJob("job_cancel", ONE);
    equal((await again.next("job_following")).after_sequence, 2);
    await again.next("job_cancelled");
    equal(isAlive(pid), false, "The trainer's own child outlives the job");
    await client.next("job_cancelled");
    equal(lab.statuses.at(-1), "available");
    again.end.say({ type: "job_fetch", job_id: ONE });
    match(
      (await again.next("transfer_failed")).reason,
      /The job was already cancelled and has no results/,
    );
  },
);

test(
  "a stop keeps the trainer's files, whatever its exit code",
  `mkdir -p output; echo best > output/best.ckpt; trap 'exit 5' INT; echo up; while :; do sleep 0.02; done`,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    await client.next("job_log");
    client.endJob("job_stop", ONE);
    const { stopped_early, results } = await client.next("job_done");
    equal(stopped_early, true);
    deepEqual(results.files.map(({ path }) => path), ["best.ckpt"]);
    await client.fetch(ONE, join(lab.folder, "home"));
  },
);

test(
  "a job that is stopped before it wrote anything has failed, and says so",
  "trap 'exit 0' INT; echo up; while :; do sleep 0.02; done",
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    await client.next("job_log");
    client.endJob("job_stop", ONE);
    match((await client.next("job_failed")).reason, /was stopped before it wrote a file/);
  },
);

test(
  "a trainer that fails is quoted",
  "echo 'CUDA out of memory' >&2; exit 7",
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    const { exit_code, reason } = await client.next("job_failed");
    equal(exit_code, 7);
    equal(reason, "The trainer exited with code 7. Last error: CUDA out of memory");
  },
);

test("a trainer that writes nothing has no results", "echo well", async (lab) => {
  const client = await lab.client();
  await client.run(ONE);
  match((await client.next("job_failed")).reason, /finished but wrote no file/);
});

test(
  "a training that exits cleanly without a model fails with that reason",
  "echo epoch,train_loss,val_loss > output/training_log.csv",
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    match((await client.next("job_failed")).reason, /finished but wrote no model \(best\.ckpt\)/);
  },
);

test(
  "an output with a non-portable name is omitted with a notice, and the rest are kept",
  `${WRITES}; echo image > 'output/viz epoch 1: val.png'`,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    match(
      (await client.next("job_log")).text,
      /^\[1 of the trainer's files cannot be downloaded .*: "viz epoch 1: val.png" \(it has one of </,
    );
    ok(await new JobFolder(join(lab.folder, "worker", "jobs"), ONE).hasOmitted());
    const { results } = await client.next("job_done");
    deepEqual(results.files.map(({ path }) => path), ["best.ckpt"]);
  },
);

test(
  "a flood of output is cut, and the job ends well",
  `yes | head -c 2000000; ${WRITES}`,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    await client.next("job_done");
    const texts = client.end.heard.flatMap((message) =>
      message.type === "job_log" ? [message.text] : []
    );
    ok(texts.length > 100 && texts.length < 20_000, `${texts.length} lines`);
    // The number of lines after the last notice depends on when the flood ends.
    const cut = /^\[\d+ lines omitted: too much trainer output\]$/;
    ok(texts.some((text) => cut.test(text)), "Nobody is told that lines are missing");
    equal(texts.at(-1), "y", "The last lines are told all the same");
  },
);

test(
  "NaN and infinite losses are reported as divergence",
  `log=output/training_log.csv; echo epoch,train_loss,val_loss > $log; echo 0,nan,inf >> $log; ${WRITES}`,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    await until("the verdict", () => lab.statuses.at(-1) === "available");
    match(
      Deno.readTextFileSync(join(lab.jobFolder(ONE), "events.jsonl")),
      /"epoch":\{"epoch":0,"train_loss":null,"val_loss":null,"is_diverged":true\}/,
    );
  },
);
