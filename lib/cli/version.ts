/** The `version` command: prints the version and describes the platform. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { UsageError } from "../base/usage_error.ts";
import { meshBackendName, selectBackend } from "../net/link/webrtc/backend.ts";
import { sourceCommit } from "../os/source_commit.ts";
import { PROTOCOL_VERSION, SOFTWARE_VERSION } from "../protocol/name/version.ts";
import { ConfigError, loadConfig } from "../settings/config.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { runnerSetup } from "./setup/worker_setup.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { jsonOption, toggle } from "./terminal/toggle.ts";
import { gpuJson, gpuLines } from "./view/gpu_view.ts";

export const versionCommand = defineCommand({
  examples: ["sleap-rtc version", "sleap-rtc version --verbose", "sleap-rtc version --json"],
  exits: [],
  parser: object({
    verbose: toggle(
      ["-v", "--verbose"],
      message`Also list the NVIDIA GPUs and how they were detected`,
    ),
    json: jsonOption,
  }),
  async run({ json, verbose }, io) {
    const info = await programInfo();
    const trainer = await findTrainer(io);
    const gpus = verbose ? await describeGpus(io) : undefined;
    if (json) io.out(jsonText({ ...info, ...trainer, ...gpus?.fields }));
    else {
      io.out(`sleap-rtc ${info.version} (protocol ${info.protocol})`);
      io.out(`Commit    ${info.commit?.slice(0, 8) ?? "unknown"}`);
      io.out(`Deno      ${info.deno}, V8 ${info.v8}`);
      io.out(`Platform  ${info.platform}`);
      const reason = info.rtc_reason === "" ? "" : ` (${cleanText(info.rtc_reason)})`;
      io.out(`WebRTC    ${info.mesh_rtc} for the mesh, ${info.rtc} for files${reason}`);
      io.out(`Trainer   ${cleanText(trainerText(trainer))}`);
      for (const line of gpus?.lines ?? []) io.out(line);
    }
    return EXIT.ok;
  },
});

/** Returns the object that `version --verbose --json` prints. */
export async function versionJson(io: Io): Promise<Readonly<Record<string, unknown>>> {
  return { ...await programInfo(), ...await findTrainer(io), ...(await describeGpus(io)).fields };
}

async function programInfo() {
  const reasons: string[] = [];
  const backend = await selectBackend("auto", {
    write: (_level, _sentence, { why } = {}) => {
      if (typeof why === "string") reasons.push(why);
    },
  });
  await backend.dispose();
  return {
    version: SOFTWARE_VERSION,
    commit: await sourceCommit(),
    protocol: PROTOCOL_VERSION,
    deno: Deno.version.deno,
    v8: Deno.version.v8,
    platform: `${Deno.build.os} ${Deno.build.arch}`,
    rtc: backend.name,
    rtc_reason: reasons.join("; "),
    mesh_rtc: meshBackendName("auto"),
  };
}

/** The trainer that a worker on this computer would use. */
interface Trainer {
  readonly sleap_nn: string | null;
  /** Null if it cannot be determined without running the trainer. */
  readonly sleap_nn_version: string | null;
  /** Why none was found, and how to fix that. */
  readonly sleap_nn_reason: string;
}

/** Finds the trainer as `worker` does, without running it. */
async function findTrainer(io: Io): Promise<Trainer> {
  try {
    const setup = await runnerSetup(["sleap-nn"], await loadConfig({}, io.env), io.env);
    const found = setup.executables.programs["sleap-nn"];
    return {
      sleap_nn: found?.path ?? null,
      sleap_nn_version: found?.version ?? null,
      sleap_nn_reason: "",
    };
  } catch (error) {
    // Invalid settings must not prevent printing the version.
    if (!(error instanceof UsageError || error instanceof ConfigError)) throw error;
    return { sleap_nn: null, sleap_nn_version: null, sleap_nn_reason: error.message };
  }
}

function trainerText({ sleap_nn, sleap_nn_version }: Trainer): string {
  if (sleap_nn === null) return "not installed (only workers need sleap-nn)";
  return `sleap-nn${sleap_nn_version === null ? "" : ` ${sleap_nn_version}`}, ${sleap_nn}`;
}

async function describeGpus(io: Io) {
  const { takeInventory } = await import("../worker/gpu/inventory.ts");
  const inventory = await takeInventory({ env: io.env });
  if (inventory.state === "found") await inventory.source.close();
  return { fields: gpuJson(inventory), lines: gpuLines(inventory) };
}
