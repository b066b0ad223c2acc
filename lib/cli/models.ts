/** The `models` command: lists, publishes, downloads and withdraws models. */

import { dirname } from "node:path";
import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { argument, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import type { PublicModel } from "../api/contract.ts";
import type { Room } from "../api/room.ts";
import { Failure } from "../base/failure.ts";
import { count } from "../text/amount.ts";
import { UsageError } from "../base/usage_error.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { ConfigError } from "../settings/setting.ts";
import { defineCommand } from "./command/command.ts";
import { localJobsOf } from "./job/job_option.ts";
import { planSettings } from "./job/job_planning.ts";
import { withRoom } from "./job/job_session.ts";
import { clientOptions, reportOptions } from "./option/client_option.ts";
import { wordValue } from "./option/typed_value.ts";
import { EXIT, WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";
import { modelJson, modelTableLines } from "./view/model_table.ts";

const parser = merge(
  object("Models", {
    action: optional(
      argument(wordValue(["list", "publish", "get", "withdraw"], { metavar: "ACTION" }), {
        description:
          message`list (the default): show the models. publish: share one with the room. get: download a published model. withdraw: delete a published model from the workers`,
      }),
    ),
    models: multiple(argument(path({ metavar: "FOLDER|NAME" }), {
      description:
        message`For publish: latest, a run name, a job, or the folders of a model or pair. For get and withdraw: a published name`,
    })),
    name: optional(option("--as", string({ metavar: "NAME" }), {
      description: message`With publish: the name, which always means these files from then on`,
    })),
    output: optional(option("--output", path({ metavar: "FOLDER", type: "directory" }), {
      description: message`With get: a new folder (default: models/NAME in the project)`,
    })),
    project: optional(
      option("--project", path({ metavar: "FOLDER", type: "directory", mustExist: true }), {
        description: message`The project's folder (default: the one that you are in)`,
      }),
    ),
    local: toggle("--local", message`List only the project's models, without asking the room`),
    ...reportOptions,
  }),
  clientOptions,
);

type Flags = InferValue<typeof parser>;

export const modelsCommand = defineCommand({
  examples: [
    "sleap-rtc models",
    "sleap-rtc models publish latest --as flies-v1",
    "sleap-rtc models publish centroid-run centered-run --as flies-v2",
    "sleap-rtc models get flies-v1",
    "sleap-rtc models withdraw flies-v1",
  ],
  exits: ["badInput", ...WORKER_EXITS],
  parser,
  async run(flags, io) {
    const { action = "list", models, name, local, project, output } = flags;
    const misplaced = name !== undefined && action !== "publish" && "--as" ||
      output !== undefined && action !== "get" && "--output" ||
      local && action !== "list" && "--local" ||
      project !== undefined && action === "withdraw" && "--project" ||
      models.length > 0 && action === "list" && "a model";
    if (misplaced) {
      throw new UsageError(`\`models ${action}\` does not take ${misplaced}. Remove it.`);
    }
    await { list, publish, get, withdraw }[action](flags, io);
    return EXIT.ok;
  },
});

async function list(flags: Flags, io: Io): Promise<void> {
  const { project = ".", json } = flags;
  const models = flags.local
    ? await (await localJobsOf(io)).modelRows(project)
    : await withRoom(flags, io, (room) => askRoom(room, project, io)).catch((error: unknown) => {
      if (!json && (error instanceof Failure || error instanceof ConfigError)) {
        io.err("The room cannot be asked. Add --local to list only this project's models.");
      }
      throw error;
    });
  if (json) return io.out(jsonText({ models: models.map(modelJson) }));
  for (const line of modelTableLines(models, io)) io.out(line);
}

async function askRoom(room: Room, project: string, io: Io): Promise<PublicModel[]> {
  const models = await room.models({ project });
  if (models.some(({ published }) => published)) return models;
  await room.publishedModels().catch((error: unknown) => {
    if (!(error instanceof Failure)) throw error;
    io.err(cleanText(`Published models are not listed. ${error.message}`));
  });
  return models;
}

async function publish(flags: Flags, io: Io): Promise<void> {
  const { models, name, project = "." } = flags;
  if (models.length === 0 || name === undefined) {
    throw new UsageError(
      "Give a model and its new name, as in `models publish latest --as flies-v1`.",
    );
  }
  const settings = await planSettings(flags, io);
  const model = await withRoom(
    flags,
    io,
    (room) => room.publishModel(models, { as: name, project }),
    settings,
  );
  const workers = count(model.published?.copies ?? 0, "worker");
  report(
    model,
    flags,
    io,
    `Published ${name} on ${workers}. Everyone in the room can use --model ${name}.`,
  );
}

async function get(flags: Flags, io: Io): Promise<void> {
  const name = publishedName(flags);
  const { output, project } = flags;
  const model = await withRoom(flags, io, (room) => room.getModel(name, { output, project }));
  report(model, flags, io, `${model.name} is saved in ${dirname(model.folders[0] ?? "")}`);
}

function publishedName({ action, models: [name, ...others] }: Flags): string {
  if (name !== undefined && others.length === 0) return name;
  throw new UsageError(`Name one published model, as in \`models ${action} flies-v1\`.`);
}

async function withdraw(flags: Flags, io: Io): Promise<void> {
  const name = publishedName(flags);
  const model = await withRoom(flags, io, (room) => room.withdrawModel(name));
  report(model, flags, io, `Withdrew ${model.name}. Only the same files can get that name again.`);
}

function report(model: PublicModel, { json }: Flags, io: Io, text: string): void {
  io.out(json ? jsonText({ model: modelJson(model) }) : cleanText(text));
}
