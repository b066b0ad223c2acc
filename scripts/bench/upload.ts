/**
 * Times `track` from the command to the trainer's start in several networks, and compares it with
 * croc. Needs root.
 */

import { cpus } from "node:os";
import { join, resolve } from "node:path";
import { MINUTE_MS } from "../../lib/base/time.ts";
import { Lab } from "../../lib/demo/lab/lab.ts";
import { digestFile } from "../../lib/files/transfer/file_digest.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import { eventually } from "../../tests/suites/system/harness/condition.ts";
import {
  LAPTOP_PLACE,
  Topology,
  topologyNameSchema,
  whyNoTopology,
} from "../../tests/suites/system/harness/network/topology.ts";
import { endsWith, Stage } from "../../tests/suites/system/harness/stage.ts";
import { Workload } from "../../tests/suites/system/harness/workload.ts";
import type { Bench, Measurement } from "./bench.ts";
import { sendByCroc, type UploadCost } from "./lab/croc.ts";
import { processorMs } from "./lab/processor_time.ts";
import { bytesOf, makeFile } from "./transfer.ts";

const LIMIT_MS = 30 * MINUTE_MS;

/** Each round has a new worker, so nothing is cached. The trainer is a stand-in. */
export const bench: Bench = {
  summary: "Upload rate from the command to the trainer's start, beside croc",
  rounds: 1,
  options: {
    networks: {
      value: "NAME[=SIZE],…",
      summary: `Any of ${topologyNameSchema.options.join(", ")} (default: all)`,
    },
    size: { value: "SIZE", summary: "Size of the video (default: 500MB)" },
    bin: { value: "PATH", summary: "An installed program (default: the sources)" },
    croc: { value: "PATH", summary: "The croc program (default: no comparison)" },
  },
  async *run({ rounds, options }) {
    const networks = (options.get("networks")?.split(",") ?? topologyNameSchema.options)
      .map((network) => {
        const [name, size = options.get("size") ?? "500MB"] = network.split("=");
        return { name: topologyNameSchema.parse(name), bytes: bytesOf(size) };
      });
    const [bin, croc] = [options.get("bin"), options.get("croc")].map((path) =>
      path && resolve(path)
    );
    const why = await whyNoTopology();
    if (why !== undefined) throw new Error(why);
    const hasSha = /\b(sha_ni|sha2)\b/.test(await Deno.readTextFile("/proc/cpuinfo"));
    yield { cpu: cpus()[0]?.model ?? "unknown", cores: cpus().length, sha_instructions: hasSha };
    for (const { name, bytes } of networks) {
      await using site = await Topology.open(name);
      yield {
        network: name,
        mb: bytes / 1e6,
        ...await compare(site, bytes, { rounds, bin, croc }),
      };
    }
  },
};

async function compare(
  site: Topology,
  bytes: number,
  { rounds, bin, croc }: { rounds: number; bin: string | undefined; croc: string | undefined },
): Promise<Measurement> {
  return await inFolder(async (folder) => {
    const video = join(folder, "noise.mp4");
    await makeFile(video, bytes, "noise");
    // The stand-in copies the start of the video into its results, as text.
    using file = await Deno.open(video, { write: true });
    await file.write(new TextEncoder().encode("frames".repeat(8)));
    const ours: Awaited<ReturnType<typeof track>>[] = [];
    const theirs: UploadCost[] = [];
    const hashingMs: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const since = performance.now();
      await digestFile(video);
      hashingMs.push(performance.now() - since);
      ours.push(await inFolder((folder) => track(video, { bin, site, folder })));
      if (croc === undefined) continue;
      theirs.push(await inFolder((folder) => sendByCroc(video, { bin: croc, site, folder })));
    }
    const ms = (costs: readonly UploadCost[]) => median(costs.map(({ ms }) => ms));
    const perGb = (allMs: readonly number[]) => rounded(median(allMs) / bytes * 1e6);
    const figures = (prefix: string, costs: readonly UploadCost[]) => ({
      [`${prefix}mb_per_s`]: rounded(bytes / 1e3 / ms(costs)),
      [`${prefix}cpu_s_per_gb`]: perGb(costs.map(({ cpuMs }) => cpuMs)),
      [`${prefix}server_cpu_s_per_gb`]: perGb(costs.map(({ serverCpuMs }) => serverCpuMs)),
    });
    return {
      paths: ours.at(-1)?.paths ?? "",
      sha256_mb_per_s: rounded(bytes / 1e3 / median(hashingMs)),
      ...figures("", ours),
      later_cpu_s_per_gb: perGb(ours.map(({ laterCpuMs }) => laterCpuMs)),
      ...(croc && { ...figures("croc_", theirs), ratio: rounded(ms(theirs) / ms(ours)) }),
    };
  });
}

async function track(
  video: string,
  { bin, site, folder }: { bin: string | undefined; site: Topology; folder: string },
) {
  await using stack = new AsyncDisposableStack();
  const lab = stack.adopt(await Lab.open(folder, "auto", bin, { site }), (lab) => lab.close());
  const workload = await Workload.create(new Stage(folder, lab), { trainings: 0, videos: 0 });
  const [worker] = await lab.addWorkers([
    { name: "gpu", gpuMemoryMb: 8_000, trainer: workload.trainer },
  ]);
  if (worker === undefined) throw new Error("The worker did not start");
  const home = { SLEAP_RTC_HOME: join(folder, "laptop") };
  const onLaptop = (...args: string[]) => lab.start([...args, "--json"], home, LAPTOP_PLACE);
  // Creates the laptop's keys and compiles the code, as any earlier command would have.
  await endsWith(onLaptop("discover"), 0, MINUTE_MS);
  const workerMs = () => processorMs(worker.program.pid);
  const before = { worker: workerMs(), server: processorMs(lab.server.pid), at: Date.now() };
  const command = onLaptop("track", video, "--model", "model", "--output", "predictions");
  await command.line(({ event }) => event === "started", "the job's start", LIMIT_MS);
  const startedAt = await eventually("the trainer", () => workload.timesMs("started")[0], LIMIT_MS);
  const workerAtStartMs = workerMs();
  const cpuMs = processorMs(command.pid) + workerAtStartMs - before.worker;
  const serverCpuMs = processorMs(lab.server.pid) - before.server;
  await workload.release();
  await endsWith(command, 0, LIMIT_MS);
  const links = command.lines.filter(({ event }) => event === "linked");
  return {
    ms: startedAt - before.at,
    cpuMs,
    serverCpuMs,
    laterCpuMs: await settledMs(workerMs) - workerAtStartMs,
    paths: links.map(({ rtc }) => rtc).join(">"),
  };
}

/** Returns a process's CPU time once it has stopped working, for example on its cache. */
async function settledMs(cpuMs: () => number): Promise<number> {
  for (;;) {
    const before = cpuMs();
    await new Promise((resolve) => setTimeout(resolve, 300));
    if (cpuMs() - before <= 10) return before;
  }
}

async function inFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
  try {
    return await use(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}
