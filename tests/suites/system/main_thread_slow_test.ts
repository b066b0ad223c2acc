/** Tests that a running worker or server waits for no disk but that of its own folder. */

import { deepEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { V8_FLAGS } from "../../../lib/base/v8_flags.ts";
import { Program } from "../../../lib/demo/lab/program.ts";
import { needsRoot } from "../../requirements.ts";
import { waitFor } from "./harness/condition.ts";
import { said } from "./harness/failover_scene.ts";
import { MainThreadWatch } from "./harness/main_thread.ts";
import { configFor } from "./harness/models.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { BIN } from "./harness/tested_program.ts";
import { withFolder } from "../../support/condition.ts";
import { fetchMetrics } from "../../support/server_metrics.ts";

/** Asserts that during `work` the main thread of `program` uses no folder but `folder`. Returns its calls there. */
async function staysWithin(
  program: Program,
  folder: string,
  work: () => Promise<void>,
): Promise<string[]> {
  await using watch = await MainThreadWatch.attach(program.pid);
  await work();
  deepEqual(await watch.callsOutside(folder), []);
  ok(await watch.hasSeenCalls(), "The watch has seen no call at all");
  return await watch.callsOutside();
}

/** Watches a worker that has a log file and a library path, as under Slurm, while another joins and `work` runs. */
async function watchWorker(
  stage: Stage,
  offers: readonly string[],
  work: () => Promise<void>,
): Promise<void> {
  const folder = join(stage.folder, "scratch");
  const log = join(stage.folder, "worker.log");
  const worker = new Program({
    within: ["sh", "-c", 'exec "$@" 2>"$0"', log],
    bin: BIN,
    args: [
      "worker",
      "--json",
      "--name",
      "watched",
      "--folder",
      folder,
      "--gpu-memory",
      "0",
      "--untried",
      ...offers,
    ],
    env: {
      ...stage.lab.environment,
      DENO_V8_FLAGS: V8_FLAGS,
      LD_LIBRARY_PATH: join(stage.folder, "modules"),
    },
    cwd: stage.folder,
  });
  try {
    await said(worker, "ready");
    const ownCalls = await staysWithin(worker, folder, async () => {
      await stage.lab.addWorkers([{ name: "late", gpuMemoryMb: 0 }]);
      await work();
      await waitFor("a job in the log", () => Deno.readTextFileSync(log).includes("job_ended"));
    });
    ok(ownCalls.length > 0, "The watch has seen no call in the worker's folder");
  } finally {
    await worker.end();
  }
}

async function succeeds(stage: Stage, ...args: string[]): Promise<void> {
  await endsWith(stage.lab.start(args), 0);
}

Deno.test(
  needsRoot(
    "main thread: a worker that trains in the sandbox, and keeps another's job",
    "strace",
    "bwrap",
  ),
  () =>
    onStage("auto", (stage) =>
      watchWorker(stage, ["--runner", "demo"], async () => {
        const train = ["train", await stage.package(), "--runner", "demo", "--epochs", "3"];
        await succeeds(stage, ...train, "--worker", "watched", "--output", "first");
        await succeeds(stage, ...train, "--worker", "late", "--output", "second");
        await stage.lab.restartServer();
        for (const command of ["status", "jobs", "history", "logs"]) await succeeds(stage, command);
      })),
);

Deno.test(
  needsRoot("main thread: a worker that tracks videos on a mount", "strace"),
  () =>
    onStage("auto", async (stage) => {
      const { model, trainer, videos } = await trackerScene(stage, ["a.mp4", "b.mp4"], 1);
      const mount = ["--mount", `lab=${join(stage.folder, "videos")}`];
      await watchWorker(
        stage,
        [...trainer, ...mount],
        () => succeeds(stage, "track", "--model", model, ...videos, ...mount),
      );
    }),
);

Deno.test(
  needsRoot("main thread: a worker with the real sleap-nn", "strace", "bwrap", "sleap-nn"),
  () =>
    onStage(
      "auto",
      (stage) =>
        watchWorker(stage, ["--sleap-nn", Deno.env.get("SLEAP_NN") ?? ""], async () => {
          const labels = await stage.package();
          const config = join(stage.folder, "small.yaml");
          await Deno.writeTextFile(config, configFor("single_instance", { epochs: 1, steps: 2 }));
          await succeeds(stage, "train", labels, "--config", config, "--output", "model");
          await succeeds(stage, "track", labels, "--model", "model");
        }),
    ),
);

Deno.test(
  needsRoot("main thread: the server", "strace"),
  () =>
    onStage(
      "auto",
      async (stage) => {
        await staysWithin(stage.lab.server, join(stage.folder, "server"), async () => {
          const { server } = stage.lab.room;
          await stage.workers([{ name: "first" }, { name: "second" }]);
          await succeeds(stage, "status");
          await succeeds(stage, "create-room", "--server", server);
          for (const path of ["/", "/health", "/ready"]) {
            await (await fetch(server + path)).bytes();
          }
          await fetchMetrics(server);
        });
      },
    ),
);

Deno.test(
  needsRoot("main thread: the watch reports a synchronous call, and no asynchronous one", "strace"),
  () =>
    withFolder(async (folder) => {
      const code = `
        Deno.addSignalListener("SIGUSR2", async () => {
          Deno.mkdirSync("${folder}/blocking");
          await Deno.mkdir("${folder}/pooled");
          console.log('{"event":"done"}');
        });
        console.log('{"event":"ready"}');
        setInterval(() => {}, 1000);`;
      const program = new Program({
        bin: Deno.execPath(),
        args: ["eval", code],
        env: {},
        cwd: folder,
      });
      try {
        await said(program, "ready");
        await using watch = await MainThreadWatch.attach(program.pid);
        program.signal("SIGUSR2");
        await said(program, "done");
        const paths = (await watch.callsOutside()).map((call) => call.split(" ")[1]);
        deepEqual(paths, [join(folder, "blocking")]);
      } finally {
        await program.end();
      }
    }),
);
