/** The `timeline` command: merges the workers' event logs in time order. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import { argument, option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { mergeTimelines } from "../mesh/timeline/merge.ts";
import { jsonText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { parseTimeOrDuration } from "./option/time_value.ts";
import { requireValue } from "./option/typed_value.ts";
import { recordOptions } from "./record/ledger_access.ts";
import { gatherTimelines } from "./record/timeline_source.ts";
import { clockNotes, timelineLines } from "./record/timeline_view.ts";
import { EXIT, WORKER_EXITS } from "./terminal/exit_code.ts";
import { toggle } from "./terminal/toggle.ts";

const parser = merge(
  object("Timeline", {
    files: multiple(argument(path({ metavar: "FILE", type: "file" }), {
      description:
        message`Support bundles or timeline files to merge, instead of contacting the room`,
    })),
    merge: toggle(
      "--merge",
      message`Merge the timelines of all workers in the room (default: this computer only)`,
    ),
    since: optional(option("--since", string({ metavar: "DURATION" }), {
      description: message`Only events from this recent period, such as 2h`,
    })),
  }),
  recordOptions,
);

export const timelineCommand = defineCommand({
  examples: [
    "sleap-rtc timeline",
    "sleap-rtc timeline --merge --since 2h",
    "sleap-rtc timeline --merge gpu-1.json gpu-2.json",
  ],
  exits: WORKER_EXITS,
  parser,
  async run(flags, io) {
    const sinceMs = flags.since === undefined
      ? -Infinity
      : requireValue("--since", parseTimeOrDuration(flags.since, Date.now(), "past"));
    const all = mergeTimelines(await gatherTimelines(flags, io));
    const entries = all.filter(({ at_ms }) => at_ms >= sinceMs);
    if (flags.json) io.out(jsonText({ entries }));
    else if (all.length === 0 && !flags.merge) {
      io.out(
        "No worker events are recorded on this computer. " +
          "Add --merge to get them from the room's workers.",
      );
    } else {
      for (const line of timelineLines(entries, io.isColored)) io.out(line);
      for (const note of clockNotes(entries)) io.err(note);
    }
    return EXIT.ok;
  },
});
