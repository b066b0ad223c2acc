/** Uses the public API after the documented example has run in this folder. Prints only if it fails. */

import assert from "node:assert/strict";
import { basename, join } from "node:path";
import { readProvenance } from "../../../../lib/results/provenance.ts";
import { ConfigError, connect, type Job, UsageError } from "../../../../mod.ts";
import { predictedPoints } from "./predicted_points.ts";

async function untilEpoch(job: Job): Promise<void> {
  for await (const event of job.events()) if (event.type === "epoch") return;
  assert.fail("The training has no epoch");
}

await assert.rejects(connect({ invite: "nonsense" }), ConfigError);
const room = await connect();
const demo = { runner: "demo" };
const [batch, training] = await room.jobs({ mine: true, states: ["succeeded"] });
assert.equal(batch?.tasks?.succeeded, 2);
assert.equal(training?.runName, "animal");
const { folder = "" } = await (await room.job("animal")).download();
assert.equal(folder, join(Deno.cwd(), "model"));

const misspelt = { ...demo, file: "a.pkg.slp", epoch: 3 };
await assert.rejects(room.train(misspelt), /Unknown option `epoch`/);
await assert.rejects(room.track({ ...demo, files: ["a.pkg.slp"], frames: "9-1" }), UsageError);
const both = { ...demo, files: ["a.pkg.slp"], models: [folder], after: training.id };
await assert.rejects(room.track(both), /cannot be combined/);

const long = await room.train({ ...demo, file: "large.pkg.slp", epochs: 10_000, runName: "süß" });
assert.deepEqual([long.handOver.tasks, long.handOver.safe], [1, 1]);
await untilEpoch(long);
assert.partialDeepStrictEqual(await long.status(), { state: "running", runName: "süß" });

const queued = await room.track({ ...demo, files: ["a.pkg.slp"], models: [folder] });
assert.equal((await queued.status()).state, "queued");
await queued.cancel();
await assert.rejects(queued.download(), { name: "Failure", kind: "job_cancelled" });

await Deno.writeTextFile("broken.pkg.slp", "not labels");
const files = ["broken.pkg.slp", "b.pkg.slp"];
const partial = await room.track({ ...demo, files, models: [folder], output: "partial" });
assert.deepEqual(partial.rejected.map(({ input }) => input), ["broken.pkg.slp"]);

await long.stop();
assert.ok((await long.download()).files.some((path) => path.endsWith("best_model.json")));
assert.ok((await Array.fromAsync(long.logs())).length > 0);
await assert.rejects(partial.download(), /No predictions for 1 of 2 videos/);
assert.partialDeepStrictEqual((await partial.status()).tasks, { succeeded: 1 });

// The example predicted with `after`, and the last batch with `models`.
const { files: [, awaited = ""], predictions } = await (await room.job(batch.id)).download();
const summary = { file: awaited, frames: 6, animalsPerFrame: 1, animalsPerFrameMax: 1, tracks: 0 };
assert.deepEqual(predictions[1], { ...summary, missingParts: [], warnings: [] });
const direct = join("partial", basename(awaited));
assert.deepEqual(await predictedPoints(awaited), await predictedPoints(direct));
assert.equal((await readProvenance(`${awaited}.provenance.json`))?.request.model_job, training.id);
const { id: publication } = await room.publishModel("animal", { as: "animal-v1" });
const listed = await room.models({ project: "." });
assert.deepEqual(listed.find(({ id }) => id === training.id)?.folders, [folder]);
assert.equal(listed.find(({ id }) => id === publication)?.published?.state, "available");
assert.equal((await room.getModel("animal-v1", { output: "recovered" })).id, publication);
assert.equal((await room.withdrawModel("animal-v1")).published?.state, "withdrawn");
const withdrawn = { ...demo, files: ["a.pkg.slp"], models: ["animal-v1"] };
await assert.rejects(room.track(withdrawn), /animal-v1 was withdrawn/);
const configs = await room.writeConfig({ file: "a.pkg.slp", folder: "configs", type: "topdown" });
assert.deepEqual(configs.map((file) => basename(file)), [
  "centroid.yaml",
  "centered_instance.yaml",
]);
const overlapping = await Promise.all(Array.from({ length: 20 }, async (_, at) => {
  const output = `overlapping_${at}`;
  const job = await room.track({ ...demo, files: ["a.pkg.slp"], models: [folder], output });
  return basename((await job.download()).folder ?? "");
}));
assert.deepEqual(overlapping, Array.from({ length: 20 }, (_, at) => `overlapping_${at}`));
await Deno.remove(folder, { recursive: true });
await assert.rejects(room.track({ ...both, models: [] }), /moved, changed or deleted/);

// Closing the room ends a wait, and with it this program.
const left = await room.train({ ...demo, file: "large.pkg.slp", epochs: 10_000 });
const waiting = assert.rejects(left.download(), /The room was closed/);
await untilEpoch(left);
await room.close();
await waiting;
await assert.rejects(room.jobs(), /The room was closed/);
for (const name of ["run", "ffi"] as const) {
  assert.equal((await Deno.permissions.query({ name })).state, "granted");
}
