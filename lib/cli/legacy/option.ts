/** Defines the `--legacy` option, with a description for each command. */

import { object } from "@optique/core/constructs";
import { text } from "@optique/core/message";
import { withDefault } from "@optique/core/modifiers";
import type { Parser } from "@optique/core/parser";
import { flag } from "@optique/core/primitives";
import type { Io } from "../terminal/io.ts";
import type { LegacyJobFlags } from "./job_command.ts";

const DESCRIPTIONS = {
  signal: "Allow legacy rooms, which admit the Python sleap-rtc and trust this server",
  create: "Create a legacy room, which admits the Python sleap-rtc and trusts the server",
  worker: "Join a legacy room, and take jobs from the Python sleap-rtc too",
  client: "Use a legacy room, including its Python workers",
};

export function legacyOption(
  command: keyof typeof DESCRIPTIONS,
): Parser<"sync", { readonly legacy: boolean }, unknown> {
  const description = [text(DESCRIPTIONS[command])];
  return object("Python sleap-rtc", {
    legacy: withDefault(flag("--legacy", { description }), false),
  });
}

/** Wraps the `run` of `train` or `track` so that `--legacy` goes through the adapter. */
export function withLegacy<Flags extends LegacyJobFlags & { readonly legacy: boolean }>(
  run: (flags: Flags, io: Io) => Promise<number>,
): (flags: Flags, io: Io) => Promise<number> {
  return async (flags, io) => {
    if (!flags.legacy) return await run(flags, io);
    return await (await import("./job_command.ts")).runLegacyJob(flags, io, run);
  };
}
