/** Tests that `--resume` keeps predictions only if the command would produce the same ones. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { cp, open } from "node:fs/promises";
import { join } from "node:path";
import { EarlierPredictions } from "../../../lib/client/study/tracking/earlier_predictions.ts";
import { KnownPredictions } from "../../../lib/client/local/known_predictions.ts";
import { describeInputs, type JobRequest } from "../../../lib/remote/run/job_request.ts";
import { describeRequest, RequestComparison } from "../../../lib/remote/run/request_info.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { inspectPackage } from "../../../lib/sleap/labels/training_package.ts";
import { writePredictions } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { samplePackage } from "../../planning/request_scene.ts";
import { withFolder } from "../../support/condition.ts";

function requestIn(folder: string, options = {}): JobRequest {
  const job = {
    spec: {
      kind: "track",
      runner: "sleap-nn",
      package: "fly.pkg.slp",
      run_name: "fly",
      ...options,
    },
    packagePath: join(folder, "fly.pkg.slp"),
    others: [{ path: "models/1/best.ckpt", local: join(folder, "best.ckpt") }],
  };
  return {
    ...job,
    original: { ...job, sources: [join(folder, "mounted.mp4")] },
    outputFolder: folder,
    reattachMs: 0,
  };
}

Deno.test("earlier predictions are checked by content", (test) =>
  withFolder(async (folder) => {
    const day = join(folder, "day");
    const copy = join(folder, "copy");
    const predictions = join(folder, "p.slp");
    await Deno.mkdir(day);
    const labels = await samplePackage(day);
    await Deno.writeFile(join(day, "best.ckpt"), new Uint8Array(4e6));
    await Deno.writeTextFile(join(day, "mounted.mp4"), "frames");
    await cp(day, copy, { recursive: true });
    const points = (await inspectPackage(labels)).nodes.map(() => [9, 9] as const);
    await writePredictions(labels, predictions, [{ frame: 0, points }]);
    await using earlier = new EarlierPredictions(new KnownPredictions(folder));
    const request = requestIn(day);

    await test.step("without a record, another model may have made them", async () => {
      await rejects(
        earlier.verify(predictions, request),
        /no provenance record, so its model and options are unknown\. Put p\.slp\.provenance\.json back/,
      );
    });

    await Deno.writeTextFile(
      `${predictions}.provenance.json`,
      JSON.stringify({
        format: 1,
        job_id: "job-abcdefghijkl",
        worker: { id: "gpu" },
        request: await describeRequest(request, await describeInputs(request)),
        results: [{ path: "p.slp", ...await digestFile(predictions) }],
      }),
    );

    await test.step("a moved project and another batch size match, other options do not", async () => {
      equal(
        (await earlier.verify(predictions, requestIn(copy, { batch_size: 2 }))).isEdited,
        false,
      );
      await rejects(
        earlier.verify(predictions, requestIn(day, { frames: "1", options: { tracking: true } })),
        /different options \(frames, tracking\)/,
      );
    });

    await test.step("a worker must confirm the content of a video that only it has", async () => {
      const saved = { files: [{ path: "p.slp", ...await digestFile(predictions) }] };
      const verify = async (recorded: string | undefined, current: string | undefined) => {
        const videos = [{ files: ["/mnt/a.mp4"], isNeeded: true, local: undefined }];
        const original = { ...request, videos, workerVideosDigest: recorded };
        const remote = { ...request, original };
        const path = join(folder, "remote.slp");
        await Deno.copyFile(predictions, path);
        const facts = await describeRequest(remote, await describeInputs(remote));
        const record = { format: 1, job_id: "job-a", worker: { id: "" }, results: saved.files };
        await Deno.writeTextFile(
          `${path}.provenance.json`,
          JSON.stringify({ ...record, request: facts }),
        );
        return await earlier.verify(path, remote, () => Promise.resolve(current));
      };
      equal((await verify("one", "one")).isEdited, false);
      await rejects(verify("one", "two"), /different video on a worker's storage .*a\.mp4/);
      await rejects(verify("one", undefined), /no worker can read now/);
      for (const current of ["one", undefined]) {
        await rejects(verify(undefined, current), /no record of the content of \/mnt\/a\.mp4/);
      }
    });

    await test.step("a swapped folder is noticed, although its files have the same sizes and dates", async () => {
      const one = join(folder, "one");
      const other = join(folder, "other");
      for (const [place, text] of [[one, "cage 1"], [other, "cage 2"]] as const) {
        await cp(day, place, { recursive: true });
        await Deno.writeTextFile(join(place, "mounted.mp4"), text);
        await Deno.utime(join(place, "mounted.mp4"), 5, 5);
      }
      const given = requestIn(one);
      const recorded = {
        ...await describeRequest(given, await describeInputs(given)),
        submitted_at: "2999-01-01",
      };
      await Deno.rename(one, `${one}.old`);
      await Deno.rename(other, one);
      match(
        (await new RequestComparison().difference(recorded, given.original ?? given))?.words ?? "",
        /different video/,
      );
    });

    await test.step("weights that are replaced during a batch get no credit for its results", async () => {
      const batch = {
        ...requestIn(join(folder, "one")),
        digests: new Map(),
        modelDescriptions: new Map(),
      };
      const describe = async () => await describeRequest(batch, await describeInputs(batch));
      const first = await describe();
      await Deno.writeFile(join(folder, "one/best.ckpt"), new Uint8Array(4e6).fill(1));
      deepEqual((await describe()).models, first.models);
      // Version 0.3.0 recorded the old digest with the new fingerprint.
      batch.modelDescriptions.clear();
      match(
        (await new RequestComparison().difference(await describe(), batch.original ?? batch))
          ?.words ?? "",
        /different model/,
      );
    });

    await test.step("proofread predictions are kept, but another file in their place is not", async () => {
      await writePredictions(labels, predictions, [{ frame: 1, points }]);
      equal((await earlier.verify(predictions, request)).isEdited, true);
      await writePredictions(join(copy, "fly.pkg.slp"), predictions, [{ frame: 0, points }]);
      await rejects(earlier.verify(predictions, request), /refers to .*copy/);
    });

    await test.step("one changed byte is noticed, also between the samples", async () => {
      for (
        const [name, position, message] of [["best.ckpt", 100_000, /different model/], [
          "mounted.mp4",
          1,
          /different video/,
        ], ["fly.pkg.slp", 1, /different input/]] as const
      ) {
        await using file = await open(join(day, name), "r+");
        await file.write("x", position);
        await Deno.utime(join(day, name), 2, 2);
        await rejects(earlier.verify(predictions, request), message);
      }
    });
  }));
