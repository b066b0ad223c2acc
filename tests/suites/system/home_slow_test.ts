/**
 * Tests downloaded results with real processes: their location, video paths, `--open`, and full
 * disks.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { Program } from "../../../lib/demo/lab/program.ts";
import { MODEL_NAME } from "../../../lib/demo/model/output_folder.ts";
import { listVideos } from "../../../lib/sleap/labels/slp/video_list.ts";
import { lacks } from "../../requirements.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { BIN } from "./harness/tested_program.ts";

const DEMO = ["--runner", "demo", "--epochs", "2"];

async function names(folder: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).toSorted();
}

/** Writes a package with a project file beside it. */
async function project(stage: Stage): Promise<string> {
  const file = await stage.package();
  await Deno.copyFile(file, join(stage.folder, "mice.slp"));
  return file;
}

Deno.test("e2e: two trainings with the same name both save a model beside the project", () =>
  onStage("auto", async (stage) => {
    await stage.worker("gpu");
    const file = await project(stage);
    // Both get the same name, as if two people had started them in the same second.
    // Identical commands would share one job.
    const same = ["train", file, "--runner", "demo", "--run-name", "same"];
    const both = ["2", "3"].map((epochs) => stage.lab.start([...same, "--epochs", epochs]));
    await Promise.all(both.map((training) => endsWith(training, 0, HANG_MS)));
    const [first = "", second = "", ...others] = await names(join(stage.folder, "models"));
    assert.deepEqual(others, []);
    assert.equal(first, "same.demo.n=4");
    assert.match(second, /^same\.demo\.n=4\.job-/);
    for (const name of [first, second]) {
      assert.ok((await names(join(stage.folder, "models", name))).includes(MODEL_NAME));
    }
  }));

Deno.test({
  name: "e2e: predictions are saved beside the project, name the local video, and open in SLEAP",
  // The stand-in for SLEAP is a script.
  ignore: Deno.build.os === "windows",
  fn: () =>
    onStage("auto", async (stage) => {
      await stage.worker("gpu");
      const file = await project(stage);
      await endsWith(stage.train(file, DEMO), 0, HANG_MS);
      const tracking = ["track", file, "--runner", "demo", "--model", stage.results];
      const { stdout, stderr } = await endsWith(stage.lab.start(tracking), 0, HANG_MS);
      const [name = "", ...others] = await names(join(stage.folder, "predictions"));
      assert.deepEqual(others, [`${name}.provenance.json`]);
      assert.match(name, /^animal\.pkg\.slp\.\d{6}_\d{6}\.predictions\.slp$/);
      const predictions = join(stage.folder, "predictions", name);
      assert.deepEqual((await listVideos(predictions)).map(({ files }) => files), [[file]]);
      assert.ok(stderr.includes(`sleap label ${join("predictions", name)}`), stderr);

      const opened = join(stage.folder, "opened");
      const bin = join(stage.folder, "bin");
      await Deno.mkdir(bin);
      const script = `#!/bin/sh\necho "$@" > '${opened}.new' && mv '${opened}.new' '${opened}'\n`;
      await Deno.writeTextFile(join(bin, "sleap"), script, { mode: 0o700 });
      const [job = ""] = /job-[a-z0-9]+/.exec(stdout) ?? [];
      const env = { PATH: `${bin}:${Deno.env.get("PATH")}` };
      await endsWith(stage.lab.start(["results", job, "--open"], env), 0, HANG_MS);
      const said = await eventually("SLEAP to be started", () => {
        try {
          return Deno.readTextFileSync(opened);
        } catch (error) {
          if (error instanceof Deno.errors.NotFound) return undefined;
          throw error;
        }
      }, HANG_MS);
      assert.equal(said, `label ${predictions}\n`);
    }),
});

/** Mounts a disk at `folder`, in a namespace that ends with `script`, which runs the program. */
const onDisk = (folder: string, size: string, script = 'exec "$@"') => [
  ...["unshare", "--map-root-user", "--mount", "sh", "-c"],
  `mount -t tmpfs -o size=${size} tmpfs '${folder}' && ${script}`,
  "sh",
];

Deno.test({
  name: "e2e: a model that does not fit on the local disk stays on the worker until there is space",
  ignore: lacks("user namespaces"),
  fn: () =>
    onStage("auto", async (stage) => {
      await stage.worker("gpu");
      const file = await stage.package();
      const disk = join(stage.folder, "disk");
      await Deno.mkdir(disk);
      const output = join(disk, "results");
      const training = new Program({
        args: ["train", file, ...DEMO, "--output", output],
        within: onDisk(disk, "16k"),
        env: stage.lab.environment,
        cwd: stage.folder,
        bin: BIN,
      });
      const { stderr } = await endsWith(training, 2, HANG_MS);
      assert.match(stderr, /Only \d+ kB of disk space is free/);
      const [, job = ""] = /free some space and run `sleap-rtc results (job-\w+)`/.exec(stderr) ??
        [];
      assert.doesNotMatch(stderr, /try again|submit the job again|train again/i);
      // Outside the namespace, the disk is not mounted.
      const unmounted = await endsWith(stage.lab.start(["results", job]), 2, HANG_MS);
      assert.match(unmounted.stderr, /disk is no longer mounted/);
      assert.deepEqual(await names(disk), []);
      const download = new Program({
        args: ["results", job],
        within: onDisk(disk, "1m", 'touch disk/other && "$@" && ls disk/results'),
        env: stage.lab.environment,
        cwd: stage.folder,
        bin: BIN,
      });
      assert.ok((await endsWith(download, 0, HANG_MS)).stdout.split("\n").includes(MODEL_NAME));
    }),
});
