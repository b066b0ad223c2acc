/** Tests that a model's W&B key stays on its owner's computer, and that the model stays the same one. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { join } from "node:path";
import { describeFolder } from "../../../lib/files/transfer/file_digest.ts";
import { hasDigest } from "../../../lib/keeper/input_check.ts";
import { writeZip } from "../../../lib/legacy/zip_file.ts";
import { jobSpecSchema } from "../../../lib/protocol/job/job_spec.ts";
import type { Manifest } from "../../../lib/protocol/job/manifest.ts";
import { describeInputs, type JobRequest } from "../../../lib/remote/run/job_request.ts";
import { describeRequest, RequestComparison } from "../../../lib/remote/run/request_info.ts";
import { withFolder } from "../../support/condition.ts";
import { begin, noise, write } from "./transfer_scene.ts";

const KEY = "feedface".repeat(5);
const CONFIG_PATH = "models/1/initial_config.yaml";
const CONFIG = `# für Mäuse\ntrainer_config:\n  wandb:\n    api_key: ${KEY}\n    project: mice\n`;

async function trackingIn(folder: string): Promise<JobRequest> {
  await write(folder, { "a.mp4": noise(2_000), [CONFIG_PATH]: new TextEncoder().encode(CONFIG) });
  return {
    spec: jobSpecSchema.parse({ kind: "track", runner: "demo", package: "a.mp4", run_name: "a" }),
    packagePath: join(folder, "a.mp4"),
    others: [{ path: CONFIG_PATH, local: join(folder, CONFIG_PATH) }],
    outputFolder: join(folder, "out"),
    reattachMs: 0,
  };
}

function received(manifest: Manifest, from: string): Promise<string> {
  return withFolder(async (to) => {
    const { sender, receiver, ends } = await begin(manifest, { from, to });
    await Promise.all([sender.done, receiver.done]);
    ends.client.link.close("The test is over");
    await sender.closed;
    return await Deno.readTextFile(join(to, "files", CONFIG_PATH));
  });
}

Deno.test("a configuration is uploaded without its key, and the user's file keeps it", () =>
  withFolder(async (folder) => {
    const manifest = await describeInputs(await trackingIn(folder));
    equal(await received(manifest, folder), CONFIG.replace(KEY, " ".repeat(KEY.length)));
    const local = join(folder, CONFIG_PATH);
    equal(await Deno.readTextFile(local), CONFIG);
    const [, entry] = manifest.files;
    ok(entry && await hasDigest(local, entry, new AbortController().signal));
  }));

Deno.test("a job that an earlier release has signed still gets the files that it names", () =>
  withFolder(async (folder) => {
    await trackingIn(folder);
    equal(await received(await describeFolder(folder), folder), CONFIG);
  }));

Deno.test("a model with a key is recorded as earlier releases did, so a batch resumes", () =>
  withFolder(async (folder) => {
    const request = await trackingIn(folder);
    const recorded = await describeRequest(request, await describeInputs(request));
    const [, stored] = (await describeFolder(folder)).files;
    deepEqual(recorded.models.files.map(({ sha256 }) => sha256), [stored?.sha256]);
    equal(await new RequestComparison().difference(recorded, request), undefined);
  }));

Deno.test("a package for the Python original's worker has no key", () =>
  withFolder(async (folder) => {
    const { others = [] } = await trackingIn(folder);
    await writeZip(join(folder, "job.zip"), others);
    const archive = await Deno.readTextFile(join(folder, "job.zip"));
    deepEqual([archive.includes("project: mice"), archive.includes(KEY)], [true, false]);
  }));
