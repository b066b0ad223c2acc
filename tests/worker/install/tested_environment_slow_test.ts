/**
 * Resolves the trainer's packages for each system with the real uv, as `trainer install` does there.
 * PyTorch's own index is not asked: each build stands for the release of PyTorch that it has.
 */

import { deepEqual, match, ok } from "node:assert/strict";
import {
  buildsFor,
  torchSources,
  WHEEL_SYSTEMS,
  type WheelSystem,
} from "../../../lib/worker/core/torch_build.ts";
import { systemCertificates } from "../../../lib/worker/install/package_index.ts";
import {
  prepareResolution,
  resolveArguments,
  TESTED_PYTHON,
  untestedVersions,
} from "../../../lib/worker/install/tested_environment.ts";
import { OLDEST_MACOS, TESTED_TRAINER } from "../../../lib/worker/install/trainer_plan.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { DOWNLOAD_VARIABLES } from "../../support/isolation.ts";
import { sized } from "../../support/test_size.ts";

/** The oldest systems that the manual names. */
const PLATFORMS: Readonly<Record<WheelSystem, string>> = {
  "linux-x86_64": "x86_64-manylinux_2_28",
  "linux-aarch64": "aarch64-manylinux_2_28",
  "windows-x86_64": "x86_64-pc-windows-msvc",
  "darwin-aarch64": "aarch64-apple-darwin",
};
/** The packages whose tested version has no wheel there, and that get an earlier one. */
const WITHOUT_WHEEL: Partial<Record<WheelSystem, readonly string[]>> = {
  "darwin-aarch64": ["opencv-python"],
};
/** The packages whose versions PyTorch decides. */
const OF_TORCH = /^(torch|torchvision|triton|cuda-.*|nvidia-.*) /;

interface Target {
  readonly system: WheelSystem;
  readonly torch: string;
  readonly macos?: number;
}

function namesOf(versions: readonly string[]): string[] {
  return versions.map((one) => one.replace(/ .*/, ""));
}

function torchesOf(system: WheelSystem): string[] {
  const sources = buildsFor(system).flatMap((build) => torchSources(system, build))
    .filter(({ requirement }) => !requirement.includes("+"));
  return [...new Set(sources.map(({ requirement }) => requirement))];
}

/** Returns the untested versions, or uv's error. */
function resolve(target: Target): Promise<string[] | string> {
  const { system, torch, macos = OLDEST_MACOS.version } = target;
  return withFolder(async (cwd) => {
    const resolution = await prepareResolution(cwd, [`sleap-nn[torch]==${TESTED_TRAINER}`, torch]);
    const options = ["--python-version", TESTED_PYTHON, "--python-platform", PLATFORMS[system]];
    const { success, stderr } = await new Deno.Command("uv", {
      args: resolveArguments(resolution, [...options, "--no-python-downloads"]),
      cwd,
      env: {
        ...DOWNLOAD_VARIABLES,
        ...systemCertificates(() => undefined),
        MACOSX_DEPLOYMENT_TARGET: `${macos}.0`,
      },
    }).output();
    return success ? await untestedVersions(resolution) : new TextDecoder().decode(stderr);
  });
}

Deno.test("the trainer's packages have wheels", { ignore: lacks("uv") }, async (test) => {
  for (const system of WHEEL_SYSTEMS) {
    for (const torch of torchesOf(system).slice(0, sized(1, Infinity))) {
      await test.step(`${system} gets the tested versions beside ${torch}`, async () => {
        const untested = await resolve({ system, torch });
        ok(Array.isArray(untested), String(untested));
        const isOtherTorch = untested.some((one) => one.startsWith("torch "));
        const others = untested.filter((one) => !(isOtherTorch && OF_TORCH.test(one)));
        deepEqual(namesOf(others), WITHOUT_WHEEL[system] ?? []);
      });
    }
  }
  const [torch = ""] = torchesOf("darwin-aarch64");
  await test.step("the macOS that is refused has no PyTorch", async () => {
    const error = await resolve({
      system: "darwin-aarch64",
      torch,
      macos: OLDEST_MACOS.version - 1,
    });
    match(String(error), /torch.* has no (usable )?wheels/);
  });
});
