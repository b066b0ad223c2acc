/** Trains from a laptop that reaches the lab through routers, firewalls and changing networks. */

import { equal, ok } from "node:assert/strict";
import { join } from "node:path";
import type { Line, Program } from "../../../../lib/demo/lab/program.ts";
import { needsRoot } from "../../../requirements.ts";
import { fullSizeTest, report, sized } from "../../../support/test_size.ts";
import { HANG_MS } from "../harness/condition.ts";
import { appendNoise } from "../harness/copy_trainer.ts";
import {
  LAPTOP_PLACE,
  TOPOLOGIES,
  Topology,
  type TopologyName,
  topologyNameSchema,
} from "../harness/network/topology.ts";
import { endsWith, onStageAt, type Stage } from "../harness/stage.ts";
import { diagnoseFromLaptop } from "./doctor.ts";

/** From the choice of a worker to the first link. */
const LINKED_MS_MAX = 3_000;
const LARGE_BYTES = 120e6;
const BEFORE_MOVE_BYTES = 20e6;
/** Only the blocks that were in flight may be sent again. */
const REPEATED_BYTES_MAX = 4 * 1024 * 1024;

function needs(name: string): ReturnType<typeof needsRoot> {
  return needsRoot(`paths: ${name}`, "ip", "nft", "cc");
}

/** Starts a worker, and a training from the laptop on a package padded by `paddingBytes`. */
async function train(stage: Stage, paddingBytes: number): Promise<Program> {
  await stage.lab.addWorkers([{ name: "gpu", gpuMemoryMb: 8_000 }]);
  const file = await stage.package();
  await appendNoise(file, paddingBytes);
  const args = ["train", file, "--json", "--runner", "demo", "--output", stage.results];
  return stage.lab.start(args, { SLEAP_RTC_HOME: join(stage.folder, "laptop") }, LAPTOP_PLACE);
}

for (const name of sized<readonly TopologyName[]>(["tcp-only"], topologyNameSchema.options)) {
  Deno.test(needs(`a job in ${name} uses ${TOPOLOGIES[name]}, and doctor says why`), async () => {
    await using topology = await Topology.open(name);
    await onStageAt(topology, async (stage) => {
      const job = await train(stage, 0);
      await endsWith(job, 0, HANG_MS);
      const links = job.lines.filter(({ event }) => event === "linked");
      const paths = links.map(({ rtc }) => rtc === "native" || rtc === "werift" ? "webrtc" : rtc);
      ok(paths.includes(TOPOLOGIES[name]), `The job used only ${paths}`);
      const linkedMs = Number(links[0]?.["took_ms"]);
      ok(linkedMs < LINKED_MS_MAX, `The first link took ${linkedMs} ms`);
      const rates = await diagnoseFromLaptop(name, stage.lab, topology.serverHost);
      report({ paths, linked_ms: linkedMs, ...rates });
    });
  });
}

Deno.test(needs("an upload resumes after the laptop changes its network"), async () => {
  await using topology = await Topology.open("wan");
  await onStageAt(topology, async (stage) => {
    const job = await train(stage, LARGE_BYTES);
    const isUnderWay = ({ event, bytes }: Line) =>
      event === "uploaded" && Number(bytes) > BEFORE_MOVE_BYTES;
    await job.line(isUnderWay, "the first part of the upload", HANG_MS);
    await topology.moveLaptop();
    const movedAt = performance.now();
    const sent = job.lines.findLast(({ event }) => event === "uploaded");
    const isResumed = ({ event, bytes_had }: Line) => event === "uploaded" && Number(bytes_had) > 0;
    const next = await job.line(isResumed, "the resumed upload", HANG_MS);
    const repeated = Number(sent?.["bytes"]) - Number(next["bytes_had"]);
    report({ resumed_ms: Math.round(performance.now() - movedAt), repeated_bytes: repeated });
    ok(repeated <= REPEATED_BYTES_MAX, `${repeated} bytes were sent again`);
    await endsWith(job, 0, HANG_MS);
  });
});

fullSizeTest(needs("a worker behind a firewall dials the laptop over TCP"), async () => {
  await using topology = await Topology.open("wan");
  await topology.firewallLab();
  await onStageAt(topology, async (stage) => {
    const job = await train(stage, LARGE_BYTES);
    await endsWith(job, 0, HANG_MS);
    const link = job.lines.findLast(({ event }) => event === "linked");
    equal(link?.["rtc"], "tls");
    report({ direct_after_ms: link["took_ms"] });
  });
});
