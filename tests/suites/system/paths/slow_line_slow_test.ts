/** Trains from a laptop whose line carries 32 kbit/s, behind a queue of two minutes. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { join } from "node:path";
import { needsRoot } from "../../../requirements.ts";
import { report, sized } from "../../../support/test_size.ts";
import { LONG_HANG_MS } from "../harness/condition.ts";
import { copyTrainer, copyTraining, noisyPackage, whyWrong } from "../harness/copy_trainer.ts";
import {
  LAPTOP_PLACE,
  TOPOLOGIES,
  Topology,
  type TopologyName,
} from "../harness/network/topology.ts";
import { endsWith, onStageAt } from "../harness/stage.ts";

/** Twice the time after which a silent transfer or link is given up. The results are as large. */
const PACKAGE_BYTES = 120_000;
const TRAIN_MS = 600_000;

for (const name of sized<readonly TopologyName[]>(["lan"], ["lan", "two-nats", "tcp-only"])) {
  const path = TOPOLOGIES[name];
  Deno.test(needsRoot(`slow line: a job over ${path} keeps its link`, "ip", "nft"), async () => {
    await using topology = await Topology.open(name);
    await topology.limitLaptop("rate 32kbit burst 2kb limit 500kb");
    await onStageAt(topology, async ({ folder, lab, results }) => {
      const trainer = await copyTrainer(folder);
      await lab.addWorkers([{ name: "gpu", gpuMemoryMb: 24_000, trainer }]);
      const file = join(folder, "animal.pkg.slp");
      await noisyPackage(file, PACKAGE_BYTES);
      const args = ["train", file, ...await copyTraining(folder), "--json", "--output", results];
      const startedAt = performance.now();
      const job = lab.start(args, { SLEAP_RTC_HOME: join(folder, "laptop") }, LAPTOP_PLACE);
      await endsWith(job, 0, TRAIN_MS);
      report({ train_ms: Math.round(performance.now() - startedAt) });
      deepEqual(job.lines.filter(({ event }) => event === "worker_lost"), []);
      const links = job.lines.filter(({ event }) => event === "linked");
      const paths = links.map(({ rtc }) => rtc === "native" || rtc === "werift" ? "webrtc" : rtc);
      ok(paths.includes(path), `The job used only ${paths}`);
      equal(await whyWrong(results, file), undefined);
    });
  });
}

Deno.test(needsRoot("doctor: a line that drops large packets", "ip", "nft"), async () => {
  await using topology = await Topology.open("lan");
  // A token bucket drops each packet that is larger than its burst.
  await topology.limitLaptop("rate 10mbit burst 1400 limit 100kb");
  await onStageAt(topology, async ({ folder, lab }) => {
    await lab.addWorkers([{ name: "gpu", gpuMemoryMb: 8_000 }]);
    const home = { SLEAP_RTC_HOME: join(folder, "laptop") };
    const doctor = lab.start(["doctor", "--json"], home, LAPTOP_PLACE);
    await endsWith(doctor, 4, LONG_HANG_MS);
    match(JSON.stringify(doctor.lines), /large packets to and from it are lost.*lower the MTU/);
  });
});
