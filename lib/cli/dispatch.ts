/** Dispatches a command line to its command, loading only that one. */

import { hideSecrets } from "../base/text.ts";
import { cleanText } from "../text/terminal_text.ts";
import type { CommandEntry } from "./command/command.ts";
import { printUsageErrorJson } from "./command/error_object.ts";
import { chooseCommand, COMMAND_ALIASES, COMMANDS, overviewLines } from "./command_list.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";

/** The programs that sleap-rtc can stand in for. The first two have subcommands. */
export const STAND_IN_NAMES: readonly string[] = [
  ...["sleap-nn", "sleap"],
  ...["sleap-track", "sleap-train", "sleap-nn-track", "sleap-nn-train"],
];

/**
 * Returns the argument implied by a symlink's name: `sleap-nn ARGS` is `sleap-rtc sleap-nn ARGS`.
 */
export function standInName(calledAs: string): string[] {
  const name = calledAs.toLowerCase().replace(/^.*[/\\]|\.exe$/g, "");
  return STAND_IN_NAMES.includes(name) ? [name] : [];
}

/** Runs the command that `args` name and returns its exit code. */
export async function enter(args: readonly string[], io: Io): Promise<number> {
  const [first = "", ...others] = args;
  if (STAND_IN_NAMES.includes(first)) {
    return await (await import("./drop_in.ts")).dropIn(first, others, io);
  }
  if (first === "--status-file") {
    const service = await (await import("./service/service_start.ts")).startService(args, io);
    return await enter(service.command, service.io);
  }
  const { entry, unknownWord, rest } = chooseCommand(args);
  if (entry !== undefined) return await start(entry, rest, io);
  // Only if the line has no command, so that `--name queue jobs` still means `jobs`.
  const alias = unknownWord ?? args.find((word) => COMMAND_ALIASES.has(word)) ?? "";
  const expansion = COMMAND_ALIASES.get(alias);
  const words = args.toSpliced(args.indexOf(alias), 1);
  if (expansion !== undefined) return await enter([...expansion, ...words], io);
  if (unknownWord === "help" && rest.length > 1) return await enter(helpLine(rest), io);
  if (unknownWord === "help" || (unknownWord === undefined && hasAny(rest, "--help", "-h"))) {
    for (const line of overviewLines(rest.includes("--all"))) io.out(line);
    return EXIT.ok;
  }
  if (unknownWord === undefined && hasAny(rest, "--version", "-V")) {
    const { SOFTWARE_VERSION } = await import("../protocol/name/version.ts");
    io.out(SOFTWARE_VERSION);
    return EXIT.ok;
  }
  const wrong = unknownWord ?? rest[0];
  if (wrong === undefined) {
    for (const line of overviewLines(false)) io.err(line);
    return EXIT.usage;
  }
  const { findSimilar } = await import("@optique/core/suggestion");
  const known = [
    ...COMMANDS.map(({ name }) => name),
    ...COMMAND_ALIASES.keys(),
    "--help",
    "--version",
  ];
  const [similar] = ["publish", "withdraw"].includes(wrong)
    ? [`models ${wrong}`]
    : findSimilar(wrong.slice(0, 80), known, { maxDistance: 3 });
  const hint = similar === undefined ? "" : ` Did you mean \`${similar}\`?`;
  const message = `Unknown command \`${cleanText(hideSecrets(wrong).slice(0, 80))}\`.${hint}`;
  printUsageErrorJson(message, args, io);
  io.err(`Error: ${message}`);
  io.err("See `sleap-rtc --help`");
  return EXIT.usage;
}

async function start(entry: CommandEntry, args: readonly string[], io: Io): Promise<number> {
  if (Deno.build.standalone) {
    (await import("../os/platform/open_file_limit.ts")).raiseOpenFileLimit();
  }
  const { prepareUserFiles } = await import("./setup/user_files.ts");
  // Hidden commands run in jobs, which do not inherit SLEAP_RTC_HOME.
  if (!entry.isHidden && !await prepareUserFiles(io)) return EXIT.usage;
  const command = await entry.load();
  if (!entry.keepsRights) await (await import("../os/permissions.ts")).dropPermissions();
  return await command.execute(args, io, entry);
}

/** Rewrites `help COMMAND` as `COMMAND --help`. */
function helpLine(words: readonly string[]): readonly string[] {
  return [...words.toSpliced(words.indexOf("help"), 1), "--help"];
}

function hasAny(words: readonly string[], ...wanted: readonly string[]): boolean {
  return words.some((word) => wanted.includes(word));
}
