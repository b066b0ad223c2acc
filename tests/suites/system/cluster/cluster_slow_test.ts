/** Updates and breaks a cluster of three real servers while its rooms exchange messages. */

import { lacks } from "../../../requirements.ts";
import { sized } from "../../../support/test_size.ts";
import { ClusterLab } from "../harness/cluster_lab.ts";
import { assertHolds } from "../harness/finding.ts";
import { BIN } from "../harness/tested_program.ts";
import { type ClusterFault, loseServer } from "./lost_server.ts";
import { rollUnderLoad } from "./rolling_update.ts";

const NEEDS = { ignore: lacks("redis", "haproxy") };
const FAULTS: Readonly<Record<ClusterFault, string>> = {
  kill: "a server is killed",
  pause: "a server is paused past its lease",
  cut: "a server is cut off from Redis",
  redis: "Redis is killed",
};

for (const isByRoom of sized([false], [false, true])) {
  const balancing = isByRoom ? "by room" : "in turn";
  Deno.test(
    `cluster: a rolling update loses no message or peer, balanced ${balancing}`,
    NEEDS,
    async () => {
      await using lab = await ClusterLab.start({ bin: BIN, isByRoom });
      const load = { rooms: sized(5, 300), workers: 4, perSecond: sized(400, 1_000) };
      assertHolds(await rollUnderLoad(lab, load));
    },
  );
}

for (const fault of sized<ClusterFault[]>(["pause"], ["kill", "pause", "cut", "redis"])) {
  Deno.test(`cluster: each room has one admin after ${FAULTS[fault]}`, NEEDS, async () => {
    assertHolds(await loseServer(fault, BIN));
  });
}
