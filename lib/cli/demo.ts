/** The `demo` command: runs a small lab on this computer for a few seconds. */

import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { path } from "@optique/run/valueparser";
import { defineCommand } from "./command/command.ts";
import { rtcOption } from "./option/rtc_option.ts";
import { EXIT } from "./terminal/exit_code.ts";
import { UsageError } from "../base/usage_error.ts";
import { shellWord } from "../os/shell_word.ts";
import { toggle } from "./terminal/toggle.ts";

const parser = object({
  file: optional(argument(path({ metavar: "FILE" }), {
    description: message`Your own training package (default: a generated sample)`,
  })),
  sample: optional(option("--sample", path({ metavar: "FILE" }), {
    description: message`Only write the sample package, so that you can try the train command`,
  })),
  rtc: rtcOption,
  verbose: toggle(["-v", "--verbose"], message`Also show each epoch and the trainer's output`),
  json: toggle("--json", message`Print one JSON object; progress goes to standard error`),
});

export const demoCommand = defineCommand({
  examples: [
    "sleap-rtc demo",
    "sleap-rtc demo labels.pkg.slp --rtc werift",
    "sleap-rtc demo --json | jq .mesh_ms",
    "sleap-rtc demo --sample animal.pkg.slp",
  ],
  exits: ["jobFailed", "badInput", "noWorker", "workerLost", "protocol", "terminated"],
  parser,
  async run({ file, sample, rtc = "auto", verbose, json }, io) {
    if (sample !== undefined) {
      if (file !== undefined) {
        throw new UsageError("FILE and --sample cannot be used together. Remove one of them.");
      }
      const { writeSample } = await import("./demo/sample.ts");
      await writeSample(sample);
      if (json) io.out(JSON.stringify({ ok: true, file: sample }));
      else {
        const train = `sleap-rtc train ${shellWord(sample)} --runner demo`;
        io.out(`Wrote ${sample}. Next: ${train}`);
      }
      return EXIT.ok;
    }
    const { showDemo } = await import("./demo/demonstration.ts");
    const report = await showDemo({ file, rtc, verbose, json }, io);
    if (json) io.out(JSON.stringify(report));
    return EXIT.ok;
  },
});
