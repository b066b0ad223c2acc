/** Tests what a GPU watch reports and logs, and how it stops, with a scripted driver. */

import { deepEqual, equal } from "node:assert/strict";
import { userInfo } from "node:os";
import { join } from "node:path";
import type { LogLevel } from "../../../lib/base/log.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import type { Gpu, GpuReading, GpuSource } from "../../../lib/worker/gpu/gpu.ts";
import { GpuWatch } from "../../../lib/worker/gpu/gpu_watch.ts";
import type { GpuStatus } from "../../../lib/worker/gpu/gpu_properties.ts";
import { isSharedThroughMps } from "../../../lib/worker/gpu/mps.ts";
import { until, withFolder } from "../../support/condition.ts";

const GPU: Gpu = {
  state: "well",
  index: 0,
  uuid: "GPU-aaaa-0",
  model: "NVIDIA RTX A5000",
  driverVersion: "550.54.15",
  cudaVersion: "12.4",
  memoryTotalMb: 20_000,
  memoryUsedMb: 500,
  memoryFreeMb: 19_500,
  utilizationPercent: 0,
  processes: [],
};

/** A driver with a configurable reading that counts its polls. */
class Driver implements GpuSource {
  readonly way = "NVML";
  answer: () => Promise<GpuReading> = () => Promise.resolve(GPU);
  looks = 0;

  list(): Promise<GpuReading[]> {
    return Promise.resolve([GPU]);
  }

  read(): Promise<GpuReading> {
    this.looks++;
    return this.answer();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /** Sets the reading, and resolves once a complete poll has seen it. */
  async says(answer: () => Promise<GpuReading>): Promise<void> {
    this.answer = answer;
    const enough = this.looks + 2;
    await until("two looks", () => this.looks >= enough);
  }
}

async function watched(
  body: (driver: Driver, told: GpuStatus[], notices: [LogLevel, string][]) => Promise<void>,
): Promise<void> {
  const driver = new Driver();
  const told: GpuStatus[] = [];
  const notices: [LogLevel, string][] = [];
  const watch = await GpuWatch.begin({ source: driver, gpu: GPU }, {
    clock: systemClock,
    log: { write: (level, message) => void notices.push([level, message]) },
    own: () => [Deno.pid],
    isBusy: () => false,
    onChange: (status) => void told.push(status),
    onOutage: () => {},
    lookMs: 2,
    lookUp: () => Promise.resolve(undefined),
  });
  try {
    await body(driver, told, notices);
  } finally {
    await watch[Symbol.asyncDispose]();
  }
  const { looks } = driver;
  await new Promise((resolve) => setTimeout(resolve, 10));
  equal(driver.looks, looks, "Nobody looks after the end");
}

Deno.test("GPU watch: changes in memory and foreign use are reported once", () =>
  watched(async (driver, told, notices) => {
    await driver.says(() => Promise.resolve(GPU));
    deepEqual(told, []);
    const busy = { ...GPU, memoryUsedMb: 9_000, memoryFreeMb: 11_000, isDesktopListed: true };
    await driver.says(() => Promise.resolve(busy));
    await driver.says(() =>
      Promise.resolve({ ...busy, processes: [{ pid: 4_000_000, memoryMb: 8_500 }] })
    );
    deepEqual(told, [
      { memoryUsedMb: 9_000, memoryFreeMb: 11_000, fault: null },
      {
        memoryUsedMb: 9_000,
        memoryFreeMb: 11_000,
        others: { name: "unidentified programs", memoryMb: 8_500 },
        fault: null,
      },
    ]);
    deepEqual(notices, []);
  }));

Deno.test("GPU watch: each loss and recovery of a GPU is reported and logged once", () =>
  watched(async (driver, told, notices) => {
    const { index, uuid } = GPU;
    await driver.says(() =>
      Promise.resolve({ state: "failed", index, uuid, reason: "GPU is lost" })
    );
    await driver.says(() => Promise.resolve(GPU));
    await driver.says(() => Promise.reject(new Error("Expected an answer, got none")));
    deepEqual(told.map(({ fault }) => fault), [
      "GPU is lost",
      null,
      "Expected an answer, got none",
    ]);
    deepEqual(notices, [
      ["error", "The GPU cannot be read: GPU is lost"],
      ["info", "The GPU can be read again"],
      ["error", "The GPU cannot be read: Expected an answer, got none"],
    ]);
  }));

Deno.test("GPU watch: a job that ends while the driver answers is not another program", async () => {
  const driver = new Driver();
  let isBusy = true;
  const told: GpuStatus[] = [];
  driver.answer = () => {
    const reading = isBusy ? { ...GPU, memoryUsedMb: 19_000 } : GPU;
    isBusy = false;
    return Promise.resolve(reading);
  };
  await using _watch = await GpuWatch.begin({ source: driver, gpu: GPU }, {
    clock: systemClock,
    log: { write: () => {} },
    own: () => [Deno.pid],
    isBusy: () => isBusy,
    onChange: (status) => void told.push(status),
    onOutage: () => {},
    lookMs: 2,
  });
  await until("two updates", () => told.length === 2);
  deepEqual(told.map(({ memoryUsedMb, others }) => [memoryUsedMb, others]), [
    [19_000, undefined],
    [500, undefined],
  ]);
});

Deno.test({
  name: "GPU watch: a colleague's program is named, and our kept model's memory counts as free",
  ignore: Deno.build.os !== "linux",
  async fn() {
    const start = () => new Deno.Command("sleep", { args: ["600"] }).spawn();
    await using kept = start();
    await using colleague = start();
    const processes = [{ pid: kept.pid, memoryMb: 7_000 }, { pid: colleague.pid, memoryMb: 9_000 }];
    const gpu = { ...GPU, memoryUsedMb: 16_500, memoryFreeMb: 3_500, processes };
    await using watch = await GpuWatch.begin({ source: new Driver(), gpu }, {
      clock: systemClock,
      log: { write: () => {} },
      own: () => [kept.pid],
      isBusy: () => true,
      onChange: () => {},
      onOutage: () => {},
    });
    deepEqual(watch.status, {
      memoryUsedMb: 16_500,
      memoryFreeMb: 10_500,
      others: { name: `${userInfo().username}'s sleep`, memoryMb: 9_000 },
      fault: null,
    });
  },
});

Deno.test({
  name: "GPU watch: in exclusive mode, any other program but a reachable MPS server locks the GPU",
  ignore: Deno.build.os !== "linux",
  fn: () =>
    withFolder(async (folder) => {
      const start = (program: string) => new Deno.Command(program, { args: ["600"] }).spawn();
      await Deno.symlink("/bin/sleep", join(folder, "nvidia-cuda-mps-server"));
      await using server = start(join(folder, "nvidia-cuda-mps-server"));
      await using colleague = start("sleep");
      const isLocked = async (pid: number, variables?: Record<string, string>) => {
        const gpu = { ...GPU, isExclusive: true, processes: [{ pid, memoryMb: 28 }] };
        await using watch = await GpuWatch.begin({ source: new Driver(), gpu }, {
          clock: systemClock,
          log: { write: () => {} },
          own: () => [],
          isBusy: () => false,
          canShare: variables && ((all) => isSharedThroughMps(all, (name) => variables[name])),
          onChange: () => {},
          onOutage: () => {},
        });
        return watch.status.isLockedByOthers === true;
      };
      const hiddenPid = 4_000_000;
      equal(await isLocked(server.pid, {}), false);
      equal(await isLocked(hiddenPid, { CUDA_MPS_PIPE_DIRECTORY: "/mps" }), false);
      equal(await isLocked(server.pid), true);
      equal(await isLocked(colleague.pid, {}), true);
      equal(await isLocked(hiddenPid, {}), true);
    }),
});

Deno.test("GPU watch: one good reading ends an outage", async () => {
  const driver = new Driver();
  const dead = { state: "failed", index: 0, uuid: GPU.uuid, reason: "lost", isDead: true } as const;
  const readings = [dead, dead, GPU, dead];
  driver.answer = () => Promise.resolve(readings.shift() ?? GPU);
  const deadPolls: number[] = [];
  await using _watch = await GpuWatch.begin({ source: driver, gpu: GPU }, {
    clock: systemClock,
    log: { write: () => {} },
    own: () => [Deno.pid],
    isBusy: () => false,
    onChange: () => {},
    onOutage: (outage) => void deadPolls.push(outage.deadPolls),
    lookMs: 2,
  });
  await until("all readings", () => driver.looks > 4);
  deepEqual(deadPolls, [1, 2, 1]);
});

Deno.test("GPU watch: stopping waits for the poll in progress", async () => {
  const driver = new Driver();
  const answer = Promise.withResolvers<GpuReading>();
  driver.answer = () => answer.promise;
  const told: GpuStatus[] = [];
  const watch = await GpuWatch.begin({ source: driver, gpu: GPU }, {
    clock: systemClock,
    log: { write: () => {} },
    own: () => [Deno.pid],
    isBusy: () => false,
    onChange: (status) => void told.push(status),
    onOutage: () => {},
    lookMs: 1,
  });
  await until("a look", () => driver.looks === 1);
  let isOver = false;
  const stopped = watch[Symbol.asyncDispose]().then(() => void (isOver = true));
  await Promise.resolve();
  equal(isOver, false);
  answer.resolve({ ...GPU, memoryUsedMb: 20_000 });
  await stopped;
  deepEqual([driver.looks, told], [1, []]);
});
