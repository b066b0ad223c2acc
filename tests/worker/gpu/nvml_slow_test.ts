/** Tests NVML through FFI, against a stub library. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import type { GpuReading } from "../../../lib/worker/gpu/gpu.ts";
import { NEEDS_RESET } from "../../../lib/worker/gpu/gpu.ts";
import { openNvml } from "../../../lib/worker/gpu/nvml.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { HANG_MS } from "../../suites/system/harness/condition.ts";
import { stubLibrary, withVariables } from "./stub_driver.ts";

/** Declares a test that gets the stub library, configured by `variables`. */
function test(
  what: string,
  variables: Readonly<Record<string, string>>,
  body: (library: string) => Promise<void>,
): void {
  Deno.test({
    name: `NVML: ${what}`,
    ignore: lacks("cc"),
    fn: () =>
      withFolder(async (folder) => {
        const library = await stubLibrary(folder);
        await withVariables(variables, () => body(library));
      }),
  });
}

async function open(library: string, answerMsMax = 5_000) {
  const opening = await openNvml({ libraries: [library], answerMsMax });
  if (opening.state === "absent") throw new Error(opening.why);
  return opening.source;
}

async function list(library: string): Promise<GpuReading[]> {
  const source = await open(library);
  try {
    return await source.list();
  } finally {
    await source.close();
  }
}

test(
  "it reports all fields, and omits those that a GPU does not support",
  { COUNT: "2", USED_MB: "1200", PID: "11", OTHER_PID: "12" },
  async (library) => {
    const memory = { memoryTotalMb: 24_564, memoryUsedMb: 1_200, memoryFreeMb: 23_364 };
    const versions = { driverVersion: "550.54.15", cudaVersion: "12.4" };
    deepEqual(await list(library), [
      {
        state: "well",
        index: 0,
        uuid: "GPU-aaaa-0",
        minor: 3,
        model: "NVIDIA RTX A5000",
        utilizationPercent: 35,
        processes: [{ pid: 11, memoryMb: 2 }, { pid: 12, memoryMb: 2 }],
        ...memory,
        ...versions,
      },
      {
        state: "well",
        index: 1,
        uuid: "GPU-bbbb-1",
        minor: 2,
        model: "Tesla T4",
        utilizationPercent: undefined,
        processes: [],
        ...memory,
        ...versions,
      },
    ]);
  },
);

test(
  "the driver's reserve is not used memory, unless the driver is too old to tell them apart",
  { COUNT: "1", USED_MB: "1200", RESERVED_MB: "450" },
  (library) =>
    withFolder(async (folder) => {
      const readings = await Promise.all(
        [library, await stubLibrary(folder, { isOld: true })].map(list),
      );
      deepEqual(
        readings.flat().map((gpu) => gpu.state === "well" && [gpu.memoryUsedMb, gpu.memoryFreeMb]),
        [[1_200, 22_914], [1_650, 22_914]],
      );
    }),
);

test("one GPU is asked again by its UUID, until it is gone", { COUNT: "2" }, async (library) => {
  const source = await open(library);
  const gpu = { index: 1, uuid: "GPU-bbbb-1" };
  const before = await source.read(gpu);
  equal(before.state === "well" && before.memoryUsedMb, 0);
  await withVariables({ USED_MB: "9000" }, async () => {
    const after = await source.read(gpu);
    equal(after.state === "well" && after.memoryUsedMb, 9_000);
  });
  await withVariables({ COUNT: "1" }, async () => {
    deepEqual(await source.read(gpu), {
      state: "failed",
      ...gpu,
      reason: "The GPU is no longer detected",
      isDead: true,
    });
  });
  await source.close();
});

test(
  "lost and inaccessible GPUs are reported, and the others are still listed",
  { COUNT: "3", LOST: "1", CLOSED: "2" },
  async (library) => {
    const told = (await list(library)).map((gpu) => gpu.state === "failed" ? gpu.reason : gpu.uuid);
    deepEqual(told, [
      "NVML cannot read the index: GPU is lost (code 15)",
      "NVML cannot find a GPU: Insufficient Permissions (code 4)",
      "GPU-cccc-2",
    ]);
  },
);

test("a lost GPU is dead, and its neighbour is not", { COUNT: "2", LOST: "1" }, async (library) => {
  const source = await open(library);
  const lost = await source.read({ index: 0, uuid: "GPU-aaaa-0" });
  equal(lost.state === "failed" && lost.isDead, true);
  equal((await source.read({ index: 1, uuid: "GPU-bbbb-1" })).state, "well");
  await source.close();
});

test("a GPU that requires a reset has failed", { COUNT: "2", STATE_0: "16" }, async (library) => {
  const told = (await list(library)).map((gpu) => gpu.state === "failed" ? gpu.reason : gpu.uuid);
  deepEqual(told, [NEEDS_RESET.reason, "GPU-bbbb-1"]);
});

test("initialization fails without permission", { INIT: "4" }, async (library) => {
  await rejects(open(library), /NVML cannot begin: Insufficient Permissions \(code 4\)/);
});

test("a driver that is not loaded means that there is no GPU", { INIT: "9" }, async (library) => {
  const opening = await openNvml({ libraries: [library] });
  deepEqual(opening, {
    state: "absent",
    why: "NVML cannot begin: Driver Not Loaded (code 9)",
  });
});

test(
  "a hung driver times out, and is not called again until it returns",
  { COUNT: "1" },
  async (library) => {
    const source = await open(library, 50);
    await source.list();
    Deno.env.set("STUB_NVML_HANG_MS", "300");
    const hangs = /NVML did not [\w ]+ within 0\.05 s; the driver may be frozen/;
    await rejects(source.list(), hangs);
    await rejects(source.read({ index: 0, uuid: "GPU-aaaa-0" }), hangs);
    // Once the call returns, the source works again and can be closed.
    Deno.env.delete("STUB_NVML_HANG_MS");
    const deadline = performance.now() + HANG_MS;
    for (let answered = false; !answered;) {
      if (performance.now() > deadline) throw new Error("Expected the driver to recover");
      try {
        answered = (await source.list()).length === 1;
      } catch (error) {
        if (!(error instanceof Error) || !hangs.test(error.message)) throw error;
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
    }
    await source.close();
  },
);

test("only a lost GPU makes an optional query a fault", { COUNT: "1" }, async (library) => {
  const lost = "NVML cannot read the utilization: GPU is lost (code 15)";
  for (const code of ["3", "4", "7", "999", "15"]) {
    await withVariables({ OPTIONAL: code }, async () => {
      const [gpu] = await list(library);
      const info = gpu?.state === "well" ? [gpu.utilizationPercent, gpu.processes] : gpu?.reason;
      deepEqual(info, code === "15" ? lost : [undefined, undefined], code);
    });
  }
});

test("process records of both sizes are read", { COUNT: "1" }, async (library) => {
  for (const LONG_RECORDS of ["0", "1"]) {
    for (const count of [0, 1, 2, 3, 4, 1_024]) {
      const pids = Array.from({ length: count }, (_, position) => 5_000 + position);
      await withVariables({ LONG_RECORDS, COMPUTE_0: pids.join(" ") }, async () => {
        const [gpu] = await list(library);
        deepEqual(
          gpu?.state === "well" && gpu.processes,
          pids.map((pid) => ({ pid, memoryMb: 2 })),
        );
      });
    }
  }
});

Deno.test("NVML: a driver before 510 is read with its older functions", {
  ignore: lacks("cc"),
}, () =>
  withFolder(async (folder) => {
    const library = await stubLibrary(folder, { isOld: true });
    await withVariables({ COUNT: "1", PID: "11" }, async () => {
      const [gpu] = await list(library);
      deepEqual(gpu?.state === "well" && gpu.processes, [{ pid: 11, memoryMb: 2 }]);
    });
  }));

Deno.test("NVML: a missing or invalid library counts as absent", () =>
  withFolder(async (folder) => {
    const file = join(folder, "text.so");
    await Deno.writeTextFile(file, "no library");
    for (const library of [join(folder, "none.so"), file]) {
      const opening = await openNvml({ libraries: [library] });
      match(opening.state === "absent" ? opening.why : "", /NVML cannot be loaded: .*\.so: /);
    }
    equal((await openNvml({ libraries: [] })).state, "absent");
  }));
