/** Tests GPU detection through NVML, through `nvidia-smi`, and with neither. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { type GpuInventory, takeInventory } from "../../../lib/worker/gpu/inventory.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { smiAnswers, stubLibrary, stubSmi, withVariables } from "./stub_driver.ts";

const T4 = "0, GPU-smi, 470.1, 15360, 0, 15360, 0, Tesla T4";

/** An environment whose only PATH is `folder`. */
function environment(folder: string, more: Readonly<Record<string, string>> = {}) {
  const all: Readonly<Record<string, string>> = { PATH: folder, ...more };
  return { env: (name: string) => all[name], smiFolders: [], macProcessor: "" };
}

/** Summarizes an inventory, and closes its source. */
async function info(inventory: GpuInventory) {
  if (inventory.state === "apple") return { why: inventory.model };
  if (inventory.state !== "found") return { why: inventory.why.join("; ") };
  await inventory.source.close();
  const { source, gpus, visible, by, why } = inventory;
  return {
    way: source.way,
    gpus: gpus.map(({ index }) => index),
    visible: visible.map(({ index }) => index),
    by,
    why: why.join("; "),
  };
}

function test(what: string, body: (folder: string) => Promise<void>): void {
  const ignore = Deno.build.os === "windows";
  Deno.test({ name: `GPUs: ${what}`, ignore, fn: () => withFolder(body) });
}

function testWithLibrary(what: string, body: (folder: string, library: string) => Promise<void>) {
  Deno.test({
    name: `GPUs: ${what}`,
    ignore: lacks("cc"),
    fn: () => withFolder(async (folder) => await body(folder, await stubLibrary(folder))),
  });
}

test("a machine without a driver says what it lacks", async (folder) => {
  const libraries = [join(folder, "none.so")];
  const found = await info(await takeInventory({ libraries, ...environment(folder) }));
  match(found.why, /^NVML cannot be loaded: .*none\.so: .*; nvidia-smi was not found$/);
});

test("without NVML, nvidia-smi is used", async (folder) => {
  await stubSmi(folder, smiAnswers([T4]));
  const options = { libraries: [], ...environment(folder) };
  const found = await info(await takeInventory(options));
  deepEqual(found, {
    way: "nvidia-smi",
    gpus: [0],
    visible: [0],
    by: undefined,
    why: `NVML is not available on ${Deno.build.os}`,
  });
  const hidden = environment(folder, { CUDA_VISIBLE_DEVICES: "" });
  deepEqual(await info(await takeInventory({ libraries: [], ...hidden })), {
    ...found,
    visible: [],
    by: "CUDA_VISIBLE_DEVICES=",
  });
});

test("an empty list from nvidia-smi means that there is no GPU", async (folder) => {
  await stubSmi(folder, "echo 'No devices were found'; exit 6");
  const inventory = await takeInventory({ libraries: [], ...environment(folder) });
  equal(inventory.state, "none");
  match((await info(inventory)).why, /nvidia-smi found no GPU/);
});

test("an unresponsive driver is a failure, not a missing driver", async (folder) => {
  const options = { libraries: [], ...environment(folder) };
  const cases: [string, number, RegExp][] = [
    ["echo 'NVIDIA-SMI has failed'", 60_000, /Cannot read index,uuid/],
    ["sleep 600", 200, /did not respond within 0\.2 s/],
  ];
  for (const [script, coldAnswerMsMax, why] of cases) {
    await stubSmi(folder, script);
    const inventory = await takeInventory({ ...options, coldAnswerMsMax });
    equal(inventory.state, "failed");
    match(inventory.why.join("; "), why);
  }
});

testWithLibrary("NVML is preferred over nvidia-smi", async (folder, library) => {
  await stubSmi(folder, smiAnswers([T4]));
  await withVariables({ COUNT: "3" }, async () => {
    const options = environment(folder, { CUDA_VISIBLE_DEVICES: "GPU-cccc,0" });
    deepEqual(await info(await takeInventory({ libraries: [library], ...options })), {
      way: "NVML",
      gpus: [0, 1, 2],
      visible: [2, 0],
      by: "CUDA_VISIBLE_DEVICES=GPU-cccc,0",
      why: "",
    });
  });
});

testWithLibrary("a failing NVML falls back to nvidia-smi", async (folder, library) => {
  await stubSmi(folder, smiAnswers([T4]));
  const options = { libraries: [library], ...environment(folder) };
  await withVariables({ COUNT: "1", INIT: "4" }, async () => {
    const { way, why } = { way: "", ...await info(await takeInventory(options)) };
    equal(way, "nvidia-smi");
    match(why, /NVML cannot begin: Insufficient Permissions/);
  });
});

testWithLibrary("if both fail, both errors are reported", async (folder, library) => {
  await stubSmi(folder, "echo broken; exit 12");
  await withVariables({ COUNT: "1", INIT: "18" }, async () => {
    const options = { libraries: [library], ...environment(folder) };
    const inventory = await takeInventory(options);
    equal(inventory.state, "failed");
    match(inventory.why.join("; "), /NVML cannot begin: .*code 18.*exited with code 12: broken/);
  });
});
