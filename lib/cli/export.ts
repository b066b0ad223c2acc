/** The `export` command: writes one current table for each recording of a study. */

import { merge, object } from "@optique/core/constructs";
import { message, text } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { EXPORT_FORMATS, exportChoices } from "../sleap/runner/prediction_export.ts";
import { defineCommand } from "./command/command.ts";
import { clientOptions, reportOptions } from "./option/client_option.ts";
import { wordValue } from "./option/typed_value.ts";
import { WORKER_EXITS } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";

const FORMAT_CHOICES = exportChoices().replace(/^./, (first) => first.toUpperCase());

const parser = merge(
  object("Tables", {
    study: optional(argument(path({ metavar: "STUDY" }), {
      description: message`Any folder of the study (default: the current one)`,
    })),
    formats: multiple(option("--format", wordValue(EXPORT_FORMATS, { metavar: "FORMAT" }), {
      description: [text(`${FORMAT_CHOICES}; may be repeated, and is remembered (default: csv)`)],
    })),
    maxTracks: optional(option("--max-tracks", integer({ min: 1, max: 10_000, metavar: "N" }), {
      description:
        message`Number of animals for the flags; is remembered (default: as each video was tracked)`,
    })),
    combined: toggle(
      "--combined",
      message`Also write one CSV table of all recordings, and keep it current`,
    ),
    use: multiple(option("--use", path({ metavar: "FILE|FOLDER" }), {
      description: message`Settle a conflict with this version, or these results; may be repeated`,
    })),
    drop: multiple(option("--drop", string({ metavar: "NAME" }), {
      description:
        message`Leave out a recording, file or folder that stops the export; may be repeated`,
    })),
    ...reportOptions,
  }),
  clientOptions,
);

export const exportStudyCommand = defineCommand({
  examples: [
    "sleap-rtc export",
    "sleap-rtc export --combined",
    "sleap-rtc export --format csv --format h5",
    "sleap-rtc export study --use study/second",
  ],
  exits: ["jobFailed", "badInput", ...WORKER_EXITS],
  parser,
  run: async (flags, io) => await (await import("./job/table_export.ts")).exportTables(flags, io),
});
