/**
 * Runs the bundle on Deno's Windows build under Wine, in one room with Linux: `deno task try-windows`.
 * The steps share one prefix and one server, because both are slow to set up.
 */

import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import { withLabelsFile } from "../../../lib/sleap/labels/slp/labels_file.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { eventually, LONG_HANG_MS } from "../system/harness/condition.ts";
import { processTable } from "../system/harness/process_table.ts";
import { Stage } from "../system/harness/stage.ts";
import { discover, trained } from "../system/harness/training_outcome.ts";
import { exits, WINDOWS_TRAINER, WindowsLab } from "./windows_lab.ts";

const CONFIG = "model_config: { backbone_config: unet, head_configs: centroid }\n";
const VIDEO = await Deno.readFile(fixture("flies.mp4"));
const LABELS = await Deno.readFile(fixture("flies.slp"));
const PROJECT = "C:\\Mäuse 2026";
const SHARE = "\\\\nas\\lab";

const jobListSchema = z.object({
  jobs: z.array(z.object({ job_id: z.string(), ours: z.boolean(), state: z.string() })),
});

Deno.test("Windows under Wine", async (t) => {
  await using cleanup = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-wine-" });
  cleanup.defer(() => Deno.remove(folder, { recursive: true }));
  const windows = await WindowsLab.open(folder, cleanup);

  await t.step("the demo runs with native WebRTC", async () => {
    const { text } = await exits(windows.start(["demo", "--rtc", "native"]));
    assert.match(text.stdout, /Everything worked/);
  });
  await t.step("a service names its account, and logs its output", async () => {
    const { text } = await exits(windows.start(["service", "install", "signal", "--print"]));
    assert.match(text.stdout, /<UserId>[^<\\]+\\[^<\\]+<[^]*service-host --log-file/);
    const log = "C:\\service logs\\signal.log";
    await exits(windows.start(["service-host", "--log-file", log, "--", "signal", "--prot"]), 2);
    assert.match(await Deno.readTextFile(windows.path(log)), /--prot[^]*exited with code 2/);
  });
  await t.step("a saved invite is private", async () => {
    const file = "C:\\lab.invite";
    await exits(windows.start(["invite", "--for", "ann", "--output", file]));
    // Wine keeps an access list as the file's mode, in which the group stands for the user too.
    assert.equal(((await Deno.stat(windows.path(file))).mode ?? 0o777) & 0o007, 0);
  });
  await t.step("a child may close its output at any moment", async () => {
    const { text } = await exits(await windows.startBriefChildren(30));
    assert.equal(Number(text.stdout), 30 * 400);
  });
  await t.step("a Windows client with a Linux worker", (t) => windowsClient(t, windows));
  await t.step("a Linux client with a Windows worker", (t) => windowsWorker(t, windows));
});

async function windowsClient(t: Deno.TestContext, windows: WindowsLab): Promise<void> {
  const trainer = [
    ...["--runner", "demo", "--runner", "sleap-nn", "--sleap-nn", windows.linuxTrainer],
    ...["--sandbox", "off", "--untried"],
  ];
  const [worker] = await windows.lab.addWorkers([{ name: "linux", gpuMemoryMb: 8_000, trainer }]);
  await using _worker = { [Symbol.asyncDispose]: async () => void await worker?.program.end() };
  const run = (cwd: string, ...args: string[]) => exits(windows.start([...args, "--json"], cwd));
  const read = (path: string) => Deno.readFile(windows.path(path));
  for (const place of [PROJECT, SHARE]) {
    await windows.write(`${place}\\flies.slp`, LABELS);
    await windows.write(`${place}\\flies.mp4`, VIDEO);
    await windows.write(`${place}\\config.yaml`, CONFIG);
  }

  await t.step(
    "tracks a batch named by wildcards, in a folder with a space and an umlaut",
    async () => {
      for (const name of ["a", "b"]) {
        await windows.write(`${PROJECT}\\day 1\\Käfig ${name}.mp4`, `video ${name}`);
        await windows.write(`${PROJECT}\\models\\${name}\\best.ckpt`, `model ${name}`);
        await windows.write(
          `${PROJECT}\\models\\${name}\\training_config.yaml`,
          "model_config: {}",
        );
      }
      await windows.write(`${PROJECT}\\day 1\\other.avi`, "another video");
      await run(PROJECT, "track", "day 1\\*.mp4", "--model", "models/*");
      const folder = windows.path(`${PROJECT}\\day 1\\predictions`);
      const names = readdirSync(folder).filter((name) => name.endsWith(".slp")).sort();
      assert.deepEqual(names, ["Käfig a.predictions.slp", "Käfig b.predictions.slp"]);
      const inputs = await Promise.all(
        names.map((name) =>
          withLabelsFile(join(folder, name), "r", (file) => file.attrs["inputs"]?.value)
        ),
      );
      assert.deepEqual(inputs, ["video a, model a, model b", "video b, model a, model b"]);
    },
  );

  await t.step("trains from a network share, and saves to it", async () => {
    const files = [`${SHARE}\\flies.slp`, "--config", `${SHARE}\\config.yaml`];
    await run("C:", "train", ...files, "--output", `${SHARE}\\model`);
    assert.deepEqual(await read(`${SHARE}\\model\\best.ckpt`), VIDEO);
  });

  await t.step("saves a model and predictions at the root of a drive", async () => {
    const sample = { frames: 4, seed: 1, width: 32, height: 32 };
    await writeSamplePackage(windows.path("E:\\animal.pkg.slp"), sample);
    const client = await run("E:", "train", "animal.pkg.slp", "--runner", "demo", "--predict");
    const { folder, files } = trained(client.text);
    assert.equal(folder, "E:\\");
    const folders = new Set(files.map(({ path }) => path.split("/")[0]));
    assert.deepEqual(folders, new Set(["models", "predictions"]));
    for (const { path, bytes, sha256 } of files) {
      assert.deepEqual(await digestFile(join(windows.path("E:"), path)), { bytes, sha256 });
    }
  });

  await t.step(
    "detaches, lists the job, and downloads it in the background and again",
    async () => {
      const release = await windows.hold();
      const training = ["flies.slp", "--config", "config.yaml", "--run-name", "held"];
      const options = ["--output", "later", "--detach", "--json"];
      const client = windows.start(["train", ...training, ...options], PROJECT);
      const id = String((await event(client, "detached"))["job_id"]);
      // Not `exits`: Wine gives the background process the Linux stderr, so that pipe stays open.
      assert.equal((await client.status).code, 0);
      const stateOfJob = async () => {
        const { jobs } = jobListSchema.parse(JSON.parse((await run(PROJECT, "jobs")).text.stdout));
        return jobs.find(({ job_id, ours }) => job_id === id && ours)?.state;
      };
      await eventually(
        "a running job",
        async () => await stateOfJob() === "running" || undefined,
        LONG_HANG_MS,
      );
      await release();
      const record = windows.path(`${PROJECT}\\later\\provenance.json`);
      await eventually("the download", () => existsSync(record) || undefined, LONG_HANG_MS);
      assert.deepEqual(await read(`${PROJECT}\\later\\best.ckpt`), VIDEO);
      await run(PROJECT, "results", id, "--output", "again");
      assert.deepEqual(await read(`${PROJECT}\\again\\best.ckpt`), VIDEO);
    },
  );
}

async function windowsWorker(t: Deno.TestContext, windows: WindowsLab): Promise<void> {
  const { lab } = windows;
  const startWorker = async () => {
    const worker = windows.start([
      ...["worker", "--json", "--name", "windows", "--gpu-memory", "8000"],
      ...["--sleap-nn", WINDOWS_TRAINER, "--mount", "lab=E:\\Lab Daten", "--sandbox", "off"],
    ]);
    await event(worker, "ready");
    return worker;
  };
  const train = (labels: string, name: string, output: string, ...more: string[]) =>
    lab.start([
      ...["train", labels, "--json", "--config", "config.yaml"],
      ...["--run-name", name, "--output", output, ...more],
    ]);
  const available = () =>
    eventually("an available worker", async () => {
      const { workers } = await discover(new Stage(lab.folder, lab));
      return workers.find(({ peer_id, status }) =>
        peer_id.startsWith("windows") && status === "available"
      );
    }, LONG_HANG_MS);
  const modelIn = (output: string) => Deno.readFile(join(lab.folder, output, "best.ckpt"));
  await Deno.writeTextFile(join(lab.folder, "config.yaml"), CONFIG);
  await windows.write("E:\\Lab Daten\\flies.mp4", VIDEO);
  let worker = await startWorker();

  await t.step("trains on a video that is uploaded with the labels", async () => {
    await exits(train(fixture("flies.slp"), "sent", "sent"));
    assert.deepEqual(await modelIn("sent"), VIDEO);
  });

  await t.step("accepts direct connections over IPv4", async () => {
    const port = Number((await available()).metadata.properties["direct_port"]);
    using connection = await Deno.connect({ hostname: "127.0.0.1", port });
    assert.equal(connection.remoteAddr.port, port);
  });

  await t.step("reads labels and a video from a mount", async () => {
    await windows.write("E:\\Lab Daten\\flies.slp", LABELS);
    const mount = await Deno.realPath(windows.path("E:\\Lab Daten"));
    await exits(train(join(mount, "flies.slp"), "mounted", "mounted", "--mount", `lab=${mount}`));
    assert.deepEqual(await modelIn("mounted"), VIDEO);
  });

  const release = await windows.hold();

  await t.step("cancel ends the trainer and its child", async () => {
    const client = train(fixture("flies.slp"), "held", "cancelled");
    const id = await heldJob(client);
    assert.equal(trainersOf(id).length, 2);
    await exits(lab.start(["cancel", id]));
    await exits(client, 1);
    await eventually("no trainer", () => trainersOf(id).length === 0 || undefined, LONG_HANG_MS);
  });

  await t.step("a killed worker takes up its running job when it is restarted", async () => {
    await available();
    const client = train(fixture("flies.slp"), "held", "kept", "--reattach=300", "--no-failover");
    const id = await heldJob(client);
    const trainers = trainersOf(id);
    worker.signal("SIGKILL");
    await worker.status;
    worker = await startWorker();
    assert.deepEqual(trainersOf(id), trainers);
    await release();
    await exits(client);
    const losses = client.lines.filter(({ event }) => event === "epoch");
    assert.deepEqual(losses.map(({ train_loss }) => train_loss), [0.5, 0.25]);
    assert.deepEqual(await modelIn("kept"), VIDEO);
  });
}

function event(program: Program, name: string) {
  return program.line(({ event }) => event === name, `the event ${name}`, LONG_HANG_MS);
}

/** Returns the ID of the client's job, once its trainer waits to be released. */
async function heldJob(client: Program): Promise<string> {
  await client.line(({ text }) => /^Training on /.test(String(text)), "its video", LONG_HANG_MS);
  return String((await event(client, "started"))["job_id"]);
}

/** The Linux process IDs of a job's `sleap-nn.exe` and its child. */
function trainersOf(id: string): number[] {
  return processTable().filter(({ command }) =>
    command.includes(id) && command.includes("ckpt_dir")
  )
    .map(({ pid }) => pid);
}
