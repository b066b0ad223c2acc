/**
 * Tests the choice of a PyTorch build. The expectations come from PyTorch's CUDA support matrix, and
 * from NVIDIA's minimum drivers: 525 for CUDA 12 and 580 for CUDA 13.
 */

import { deepEqual, equal, match } from "node:assert/strict";
import {
  chooseTorchBuild,
  installedBuild,
  torchSources,
  type WheelSystem,
} from "../../../lib/worker/core/torch_build.ts";

const DRIVERS = ["470.256.02", "525.60.13", "575.57.08", "580.65.06"];
const OLD = /driver 470 is too old.* 525 or newer/;
const NONE = /^No PyTorch build supports the .*CUDA_VISIBLE_DEVICES/;

function choose(system: WheelSystem, capabilities: string, driverVersion: string): string {
  const cards = capabilities.split(" ").filter((capability) => capability !== "")
    .map((capability) => ({ model: "card", capability, driverVersion }));
  const choice = chooseTorchBuild(system, cards);
  return choice.state === "chosen" ? choice.build : choice.reason;
}

function expect(chosen: string, wanted: string | RegExp): void {
  if (typeof wanted === "string") equal(chosen, wanted);
  else match(chosen, wanted);
}

/** The build for each of `DRIVERS`. */
const x64: [what: string, capabilities: string, builds: (string | RegExp)[]][] = [
  ["Kepler (K80)", "3.7", [NONE, NONE, NONE, NONE]],
  ["Maxwell (GTX 980)", "5.2", [OLD, "cu126", "cu126", "cu126"]],
  ["Pascal (P100)", "6.0", [OLD, "cu126", "cu126", "cu126"]],
  ["Pascal (GTX 1080)", "6.1", [OLD, "cu126", "cu126", "cu126"]],
  ["Volta (V100)", "7.0", [OLD, "cu128", "cu128", "cu128"]],
  ["Turing (T4)", "7.5", [OLD, "cu128", "cu128", "cu132"]],
  ["Ampere (A100)", "8.0", [OLD, "cu128", "cu128", "cu132"]],
  ["Ampere (RTX 3090)", "8.6", [OLD, "cu128", "cu128", "cu132"]],
  ["Ada (RTX 4090)", "8.9", [OLD, "cu128", "cu128", "cu132"]],
  ["Hopper (H100)", "9.0", [OLD, "cu128", "cu128", "cu132"]],
  ["Blackwell (B200)", "10.0", [OLD, "cu128", "cu128", "cu132"]],
  ["Blackwell (RTX 5090)", "12.0", [OLD, "cu128", "cu128", "cu132"]],
  ["an unknown architecture", "14.0", [NONE, NONE, NONE, NONE]],
  ["Ada beside Pascal", "8.9 6.1", [OLD, "cu126", "cu126", "cu126"]],
  ["Blackwell beside Volta", "12.0 7.0", [OLD, "cu128", "cu128", "cu128"]],
  ["Blackwell beside Pascal", "12.0 6.1", DRIVERS.map(() => /^No single .*12\.0.* and .*6\.1/)],
  ["no GPU", "", ["cpu", "cpu", "cpu", "cpu"]],
];
for (const [what, capabilities, builds] of x64) {
  Deno.test(`the PyTorch build for ${what}`, () => {
    for (const system of ["linux-x86_64", "windows-x86_64"] as const) {
      builds.forEach((build, at) => expect(choose(system, capabilities, DRIVERS[at] ?? ""), build));
    }
  });
}

const arm: [WheelSystem, capabilities: string, driver: string, build: string | RegExp][] = [
  ["linux-aarch64", "9.0", "550.54.15", "cu128"],
  ["linux-aarch64", "12.1", "580.95.05", "cu132"],
  ["linux-aarch64", "11.0", "580.00", "cu132"],
  ["linux-aarch64", "11.0", "575.00", /580 or newer/],
  ["linux-aarch64", "8.7", "540.4.0", /need JetPack 7\.2 .*--sleap-nn/],
  ["linux-aarch64", "8.7", "N/A", /need JetPack 7\.2/],
  ["linux-aarch64", "8.7", "595.78", "cu132"],
  ["linux-aarch64", "8.6", "550.54.15", "cu128"],
  ["linux-aarch64", "7.5", "580.95.05", NONE],
  ["linux-aarch64", "", "", "cpu"],
  ["darwin-aarch64", "", "", "mps"],
];
for (const [system, capabilities, driver, build] of arm) {
  Deno.test(`the PyTorch build on ${system} for "${capabilities}" and driver "${driver}"`, () =>
    expect(choose(system, capabilities, driver), build));
}

Deno.test("a CUDA build never has a source that could supply another build", () => {
  const sources = (...args: Parameters<typeof torchSources>) =>
    torchSources(...args).map(({ index, requirement }) => `${index} ${requirement}`);
  deepEqual(sources("linux-x86_64", "cu126"), [
    "pytorch torch==2.10.0",
    "machine torch==2.10.0+cu126",
  ]);
  deepEqual(sources("windows-x86_64", "cu126"), [
    "pytorch torch==2.10.0",
    "machine torch==2.10.0+cu126",
  ]);
  deepEqual(sources("darwin-aarch64", "mps"), ["machine torch==2.16.0"]);
  deepEqual(sources("windows-x86_64", "cpu"), ["machine torch==2.16.0"]);
  deepEqual(sources("linux-x86_64", "cpu"), ["pytorch torch==2.16.0", "machine torch==2.16.0"]);
  for (const system of ["windows-x86_64", "linux-aarch64"] as const) {
    deepEqual(sources(system, "cu128"), ["pytorch torch==2.10.0", "machine torch==2.10.0+cu128"]);
  }
});

Deno.test("the installed build is read from PyTorch's version file", () => {
  const file = (cuda: string) => `__all__ = ['cuda']\ncuda: Optional[str] = ${cuda}\nhip = '6.4'\n`;
  equal(installedBuild("linux-x86_64", file("'13.2'")), "cu132");
  equal(installedBuild("windows-x86_64", file("None")), "cpu");
  equal(installedBuild("darwin-aarch64", file("None")), "mps");
});
