/** Tests how a real job service recovers jobs after the worker restarts. */

import { deepEqual, equal, match } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { ownerName } from "../../../lib/protocol/member/person.ts";
import { invitedAs } from "../../net/link/hello_self.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { until } from "../../support/condition.ts";
import { CLIENT } from "../../support/linked_peers.ts";
import { SPEC } from "./job_service_lab.ts";
import {
  addToSpec,
  AGAIN,
  jobServiceTests,
  ONE,
  OTHER,
  TRAINS,
  TWO,
  WAITS,
} from "./job_service_scene.ts";

const test = jobServiceTests("job survivors");

test(
  "a running job survives a restart without missing or duplicate events",
  TRAINS,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    await until("three words", () => lab.events(ONE).length === 4);
    await lab.nextLife();
    deepEqual(lab.statuses.slice(-1), ["busy"]);
    const bob = await lab.client(OTHER);
    await bob.reserve(TWO);
    match(
      (await bob.next("job_refused")).reason,
      /^The worker has been running another job for .*epoch/,
    );
    const again = await lab.client(AGAIN);
    again.follow(ONE, 2);
    await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
    equal((await again.next("job_done")).sequence, 7);
    deepEqual(lab.events(ONE).toSorted(), [
      "job_accepted",
      "job_done",
      "job_log",
      "job_log",
      "job_log",
      "job_metric",
      "job_metric",
    ]);
    await again.fetch(ONE, join(lab.folder, "home"));
    equal(lab.statuses.at(-1), "available");
  },
);

test(
  "a job's owner is named by their invite, before and after a restart",
  WAITS,
  async (lab) => {
    const client = await lab.client(invitedAs("ann", CLIENT));
    const owner = () => lab.currentJob && ownerName(lab.currentJob);
    await client.reserve(ONE);
    await client.next("job_lease");
    equal(owner(), "ann@laptop");
    await client.run(ONE);
    await client.next("job_log");
    await lab.nextLife();
    deepEqual([lab.statuses.at(-1), owner()], ["busy", "ann@laptop"]);
  },
);

/** A trainer for a two-model job. The second model waits for a `go` file. */
const TRAINS_MODEL = `name=fly.1.centroid; for word in "$@"; do case "$word" in
    ++trainer_config.run_name=*.2.*) name=fly.2.centered_instance; ${WAITS};;
  esac; done
  mkdir -p "output/$name"; log="output/$name/training_log.csv"
  echo epoch,train_loss,val_loss > "$log"; echo 0,0.5,0.4 >> "$log"; echo 1,0.4,0.3 >> "$log"; echo weights > "output/$name/best.ckpt"`;

test(
  "a job with several models trains the remaining ones after a restart",
  TRAINS_MODEL,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE, {
      ...SPEC,
      next_config_contents: [SAMPLE_CONFIG],
      model_types: ["centroid", "centered_instance"],
    });
    const metrics = () => lab.events(ONE).filter((type) => type === "job_metric").length;
    await until("the first model", () => metrics() === 2);
    await lab.nextLife();
    await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
    await until("the verdict", () => lab.statuses.at(-1) === "available");
    deepEqual([lab.events(ONE).at(-1), metrics()], ["job_done", 4]);
  },
);

test("a job that ended while its worker was away is done, once", TRAINS, async (lab) => {
  const client = await lab.client();
  await client.run(ONE);
  await until("three words", () => lab.events(ONE).length === 4);
  await lab.nextLife(async () => {
    await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
    await until("its end", () => existsSync(join(lab.jobFolder(ONE), "run", "end.json")));
  });
  await until("the verdict", () => lab.events(ONE).at(-1) === "job_done");
  await until("a free slot", () => lab.statuses.at(-1) === "available");
  await lab.nextLife();
  equal(lab.events(ONE).filter((type) => type === "job_done").length, 1);
});

test("a job whose trainer and supervisor are gone is lost, once", TRAINS, async (lab) => {
  const client = await lab.client();
  await client.run(ONE);
  await until("three words", () => lab.events(ONE).length === 4);
  await lab.nextLife(() => lab.kill(ONE));
  await until("the verdict", () => lab.statuses.at(-1) === "available");
  await lab.nextLife();
  const again = await lab.client(AGAIN);
  again.follow(ONE, 4);
  match((await again.next("job_lost")).reason, /supervisor process was killed/);
  equal(lab.events(ONE).filter((type) => type === "job_lost").length, 1);
  again.endJob("job_cancel", ONE);
  match((await again.next("job_refused")).reason, /was lost/);
});

test("a recovered job can be cancelled and stopped like any other", TRAINS, async (lab) => {
  for (
    const [job, type, verdict] of [
      [ONE, "job_cancel", "job_cancelled"],
      [TWO, "job_stop", "job_done"],
    ] as const
  ) {
    const client = await lab.client();
    await client.run(job);
    await until("three words", () => lab.events(job).length === 4);
    await lab.nextLife();
    const again = await lab.client(AGAIN);
    again.endJob(type, job);
    await again.next(verdict, job);
    equal(lab.statuses.at(-1), "available");
  }
});

test("torn and missing writes from before a restart are repaired", TRAINS, async (lab) => {
  const client = await lab.client();
  await client.reserve(TWO);
  await client.next("job_lease");
  await until("its folder", () => existsSync(join(lab.jobFolder(TWO), "config", "config.yaml")));
  const leftOver = await Deno.readTextFile(join(lab.jobFolder(TWO), "job.json"));
  client.end.say({ type: "job_release", job_id: TWO });
  await until("its end", () => !existsSync(lab.jobFolder(TWO)));
  await client.run(ONE);
  await until("three words", () => lab.events(ONE).length === 4);
  const log = join(lab.jobFolder(ONE), "events.jsonl");
  await lab.nextLife(async () => {
    await Deno.writeTextFile(log, '{"type":"job_log","jo', { append: true });
    await Deno.mkdir(lab.jobFolder(TWO));
    await Deno.writeTextFile(join(lab.jobFolder(TWO), "job.json"), leftOver);
  });
  equal(existsSync(lab.jobFolder(TWO)), false, "A lease leaves a folder behind");
  await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
  await until("the verdict", () => lab.events(ONE).at(-1) === "job_done");
  const lines = (await Deno.readTextFile(log)).trimEnd().split("\n");
  // Output and losses come from two files, so the last of each may be in either order.
  const events = lab.events(ONE);
  equal(events.slice(-3).includes("job_metric"), true);
  await lab.nextLife(() => Deno.writeTextFile(log, `${lines.slice(0, -1).join("\n")}\n`));
  deepEqual(lab.events(ONE), events);
  deepEqual(lab.warnings, []);
});

test("a job that a newer version started is recovered by an older one", TRAINS, async (lab) => {
  const client = await lab.client();
  await client.run(ONE);
  await until("three words", () => lab.events(ONE).length === 4);
  await lab.nextLife(() => addToSpec(lab, '"warm_up": 3'));
  equal(lab.statuses.at(-1), "busy");
  await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
  await until("the verdict", () => lab.events(ONE).at(-1) === "job_done");
});
