/** Tests which clients a real, draining job service waits for, and for how long. */

import { equal, ok } from "node:assert/strict";
import { join } from "node:path";
import { FAR_FUTURE } from "../../../lib/base/time.ts";
import { drainSubject } from "../../../lib/worker/jobs/shutdown_policy.ts";
import { until } from "../../support/condition.ts";
import { jobServiceTests, ONE, OTHER, WAITS, WRITES } from "./job_service_scene.ts";

const test = jobServiceTests("job drain");

test(
  "a worker that drains ends the job and serves its client first",
  `${WAITS}; ${WRITES}`,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    let isDrained = false;
    const drained = lab.service.drain("The worker is to stop").then(() => isDrained = true);
    const notice = "[The worker is to stop]";
    await until(
      "the notice",
      () =>
        client.end.heard.some((word) =>
          word.type === "job_log" && word.text === notice && word.by_worker === true
        ),
    );
    await Deno.writeTextFile(join(lab.jobFolder(ONE), "go"), "");
    await client.next("job_done");
    await client.fetch(ONE, join(lab.folder, "home"));
    equal(isDrained, false);
    const { downloaders, until: deadline } = lab.service.drainStatus;
    equal(drainSubject([], downloaders), "laptop to download results");
    ok(deadline < FAR_FUTURE);
    client.end.link.close("The client is done");
    await drained;
  },
);

test(
  "a worker that drains does not wait forever for clients that do not go",
  WRITES,
  async (lab) => {
    const client = await lab.client();
    await client.run(ONE);
    await client.next("job_done");
    await lab.service.drain("The worker is to stop");
    equal(client.end.closedBecause, undefined);
  },
  { serveMs: 50 },
);

test("a draining worker does not wait for clients without a job", WRITES, async (lab) => {
  const watcher = await lab.client(OTHER);
  await lab.service.drain("The worker is to stop");
  equal(watcher.end.closedBecause, undefined);
});
