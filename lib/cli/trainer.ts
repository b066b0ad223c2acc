/** The `trainer` command: lists, installs and removes the sleap-nn versions in the data folder. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { argument, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { quote } from "../base/text.ts";
import { UsageError } from "../base/usage_error.ts";
import { isVisibleSync } from "../os/disk/existence.ts";
import { sleapNn } from "../sleap/runner/sleap_nn.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { loadConfig } from "../settings/config.ts";
import { TORCH_BUILDS } from "../worker/core/torch_build.ts";
import { planTrainer } from "../worker/install/trainer_plan.ts";
import { isTrainerInUse, TrainerStore } from "../worker/install/trainer_store.ts";
import { type ManagedTrainer, managedTrainers } from "../worker/trainer/managed_trainers.ts";
import { findProgram } from "../sleap/programs/trainer_search.ts";
import { installedPackage } from "../worker/trainer/trainer_version.ts";
import { defineCommand } from "./command/command.ts";
import { installedText, runInstallation } from "./option/trainer_offer.ts";
import { wordValue } from "./option/typed_value.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { jsonOption, toggle } from "./terminal/toggle.ts";
import { tableLines } from "./view/table.ts";

const parser = object("Trainer", {
  action: argument(wordValue(["list", "install", "remove"], { metavar: "ACTION" }), {
    description: message`List versions, install or repair one, or remove one`,
  }),
  version: optional(argument(string({ metavar: "VERSION" }), {
    description:
      message`Version of sleap-nn (default: install the newest tested one, or remove the only one)`,
  })),
  build: optional(option("--build", wordValue(TORCH_BUILDS, { metavar: "BUILD" }), {
    description: message`PyTorch build to install (default: chosen for this computer's GPUs)`,
  })),
  force: toggle("--force", message`Remove a version even if a running worker uses it`),
  json: jsonOption,
});

type Flags = InferValue<typeof parser>;

export const trainerCommand = defineCommand({
  examples: [
    "sleap-rtc trainer install",
    "sleap-rtc trainer install 0.3.5 --build cu126",
    "sleap-rtc trainer list --json",
    "sleap-rtc trainer remove 0.3.5",
  ],
  exits: ["terminated"],
  parser,
  async run(flags, io) {
    const { action, version, build, force } = flags;
    const misplaced = build !== undefined && action !== "install" && "--build" ||
      force && action !== "remove" && "--force" ||
      version !== undefined && action === "list" && "a version";
    if (misplaced) throw new UsageError(`\`trainer ${action}\` does not take ${misplaced}.`);
    await { list, install, remove }[action](flags, io);
    return EXIT.ok;
  },
});

async function list({ json }: Flags, io: Io): Promise<void> {
  const trainers = await Promise.all((await managedTrainers(io.env)).map(trainerJson));
  const named = (await loadConfig({}, io.env, io.err)).get("worker.sleap_nn")?.value;
  const path = named ?? (sleapNn.program && await findProgram(sleapNn.program, io.env));
  const other = path === undefined || trainers.some(({ program }) => program === path) ? null : {
    program: path,
    version: isVisibleSync(path) && (await installedPackage(path, "sleap-nn"))?.version || null,
  };
  if (json) return io.out(jsonText({ trainers, other }));
  const lines = trainers.length === 0
    ? ["sleap-rtc has not installed any sleap-nn here. Run `sleap-rtc trainer install`."]
    : tableLines(trainers, [
      { head: "VERSION", droppedAt: 0, cell: ({ version }) => version },
      { head: "BUILD", droppedAt: 0, cell: ({ build }) => build },
      { head: "IN USE", droppedAt: 0, cell: ({ in_use }) => in_use ? "yes" : "no" },
      { head: "PROGRAM", droppedAt: 0, cell: ({ program }) => program },
    ], { columns: Infinity, isColored: io.isColored });
  for (const line of lines) io.out(line);
  if (other === null) return;
  io.out(
    cleanText(`Installed separately: ${other.program} (${other.version ?? "unknown version"})`),
  );
}

async function install({ version, build, json }: Flags, io: Io): Promise<void> {
  const config = await loadConfig({}, io.env, io.err);
  const hasNoGpu = config.get("worker.gpu_memory_mb")?.value === 0;
  const plan = await planTrainer({ version, build, gpus: hasNoGpu ? "none" : [] }, io);
  const result = await runInstallation(plan, config, io);
  const { trainer, outcome } = result;
  if (json) return io.out(jsonText({ outcome, ...await trainerJson(trainer) }));
  io.out(installedText(result));
  if (outcome === "kept") return;
  io.out("Restart running workers to use it. Those with --sleap-nn or worker.sleap_nn ignore it.");
}

async function remove({ version, force, json }: Flags, io: Io): Promise<void> {
  using store = await TrainerStore.open({ env: io.env, report: io.err, signal: io.interruption() });
  const trainers = await managedTrainers(io.env);
  const [trainer, ...others] = trainers.filter((each) =>
    (version ?? each.version) === each.version
  );
  if (trainer === undefined || others.length > 0) {
    const problem = version === undefined
      ? "Name the version to remove"
      : `sleap-nn ${quote(version)} is not in the data folder`;
    const versions = trainers.map(({ version }) => version).join(", ") || "none";
    throw new UsageError(`${problem}. Installed versions: ${versions}.`);
  }
  const info = await trainerJson(trainer);
  await store.remove(trainer, force);
  if (json) return io.out(jsonText({ outcome: "removed", ...info }));
  const next = info.in_use ? " A running worker still offers it: restart that worker." : "";
  io.out(cleanText(`Removed sleap-nn ${trainer.version}.${next}`));
}

async function trainerJson(trainer: ManagedTrainer) {
  const { version, build, program, installedAt } = trainer;
  const in_use = await isTrainerInUse(trainer);
  return { version, build, program, installed_at_ms: Date.parse(installedAt), in_use };
}
