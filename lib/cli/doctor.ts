/** The `doctor` command: diagnoses the connection to a worker and suggests fixes. */

import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional } from "@optique/core/modifiers";
import { argument } from "@optique/core/primitives";
import { diagnose } from "../doctor/diagnosis.ts";
import type { Figures, Finding, Part } from "../doctor/finding.ts";
import { checkVirtualMemory } from "../doctor/memory_check.ts";
import { readProcFile } from "../os/platform/proc_file.ts";
import { cleanText, jsonText, paint, wrapText } from "../text/terminal_text.ts";
import { defineCommand } from "./command/command.ts";
import { withJobs } from "./job/job_setup.ts";
import { clientOptions } from "./option/client_option.ts";
import { nameValue } from "./option/name_value.ts";
import { rtcOption } from "./option/rtc_option.ts";
import { EXIT, exitCodeOf, WORKER_EXITS } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";

/** Width of the status label before each finding. */
const LABEL_COLUMNS = 9;

const STYLES = { ok: "green", warning: "yellow", error: "red" } as const;

const parser = merge(
  object("Check", {
    worker: optional(argument(nameValue("WORKER"), {
      description: message`Worker to test (default: any connected worker)`,
    })),
    rtc: rtcOption,
    json: toggle("--json", message`Print one JSON object per check`),
  }),
  clientOptions,
);

export const doctorCommand = defineCommand({
  examples: ["sleap-rtc doctor", "sleap-rtc doctor gpu-box", "sleap-rtc doctor --json"],
  exits: WORKER_EXITS,
  parser,
  async run(flags, io) {
    const show = (finding: Finding) =>
      flags.json ? io.out(jsonText(findingJson(finding))) : printFinding(finding, io);
    // First, because joining the room drops the permission to read /proc.
    const memory = checkVirtualMemory(await readProcFile("/proc/self/limits") ?? "");
    if (memory !== undefined) show(memory);
    return await withJobs(flags, io, async (options) => {
      let exitCode: number = EXIT.ok;
      for await (const finding of diagnose(options, flags.worker)) {
        show(finding);
        if (finding.result === "error" && exitCode === EXIT.ok) exitCode = exitCodeOf(finding.kind);
      }
      return exitCode;
    });
  },
});

function printFinding(finding: Finding, { out, columns, isColored }: Io): void {
  const width = Math.max(20, columns - LABEL_COLUMNS);
  const indent = " ".repeat(LABEL_COLUMNS);
  const [first = "", ...more] = wrapText(cleanText(finding.message), width);
  out(`${paint(finding.result.padEnd(LABEL_COLUMNS), STYLES[finding.result], isColored)}${first}`);
  for (const line of more) out(`${indent}${line}`);
  if (finding.result === "ok") return;
  for (const line of wrapText(cleanText(`Next: ${finding.next}`), width)) out(`${indent}${line}`);
}

/** A line of `doctor --json`. */
export interface FindingJson extends Figures {
  readonly part: Part;
  readonly result: Finding["result"];
  readonly says: string;
  readonly next?: string;
}

function findingJson(finding: Finding): FindingJson {
  const { part, result, message, figures } = finding;
  return {
    part,
    result,
    says: message,
    ...(finding.result === "ok" ? {} : { next: finding.next }),
    ...figures,
  };
}
