/** Tests the public API's results, with an in-process worker whose trainer is a script. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { join } from "node:path";
import type { FollowOptions } from "../../lib/client/follow/following.ts";
import { Room } from "../../lib/api/room.ts";
import type { JobSpec } from "../../lib/protocol/job/job_spec.ts";
import { temporaryIdentity } from "../../lib/settings/credentials.ts";
import { attachOptionsOf, fetchResults, submit } from "../remote/run/job_lab.ts";
import { test, WRITES } from "../remote/run/submission_scene.ts";
import { fixture } from "../fixtures/fixture.ts";

const TRAINER = `${WRITES}
cp '${fixture("sleap-nn-0.3.5/close-metrics.json")}' output/metrics.val.0.json
cp '${fixture("sleap-nn-0.3.5/single_instance-training_config.yaml")}' output/training_config.yaml`;

test("a download reports the model's metrics", TRAINER, async ({ signaling, request }) => {
  const identity = temporaryIdentity();
  const { jobId } = await submit(signaling, { ...request, identity });
  await using room = new Room(attachOptionsOf(signaling, request, identity));
  const { metrics: [metrics, ...others] } = await room.jobWithId(jobId).download();
  equal(others.length, 0);
  const figures = [metrics?.errorMedianPx, metrics?.errorP95Px, metrics?.map, metrics?.recall];
  deepEqual(figures.map((figure) => figure?.toFixed(2)), ["0.19", "0.25", "0.53", "1.00"]);
  deepEqual(
    metrics?.weakestParts.map(({ name, errorMedianPx }) => `${name} ${errorMedianPx.toFixed(2)}`),
    ["tail 0.25", "head 0.13"],
  );
});

const TRACKER = `cp '${fixture("predictions.slp")}' output/predictions.slp
mkdir output/videos
cp '${fixture("flies.mp4")}' output/videos/arena.mp4`;

test("a review uses results that another command has just saved", TRACKER, async (scene) => {
  const { signaling, request, request: { folder, packagePath, spec: { package: input } } } = scene;
  const identity = temporaryIdentity();
  const spec: JobSpec = {
    kind: "track",
    runner: "sleap-nn",
    package: input,
    run_name: "flies",
    models: ["models/1"],
  };
  const others = [{ path: "models/1/best.ckpt", local: packagePath }];
  const { jobId, folder: results } = await submit(signaling, {
    ...request,
    identity,
    spec,
    others,
  });
  const options = attachOptionsOf(signaling, request, identity);

  /** Runs `intrude` after the review has found no results, and before it downloads them. */
  const reviewAfter = async (intrude: () => Promise<unknown>) => {
    await Deno.remove(results, { recursive: true });
    await using room = new Room(options);
    const job = room.jobWithId(jobId);
    const follow = job.follow.bind(job);
    job.follow = (given: FollowOptions) => intrude().then(() => follow(given));
    return await job.review({ output: join(folder, "review.slp"), frames: 3 });
  };

  const unrelated = () => Deno.mkdir(join(results, "notes"), { recursive: true });
  await rejects(reviewAfter(unrelated), { kind: "no_place", message: /is not empty/ });
  const { frames } = await reviewAfter(() => fetchResults(jobId, results, options));
  equal(frames.length, 3);
});
