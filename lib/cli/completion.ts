/** The `completion` command: prints a shell script that completes commands, options and names. */

import { bash, fish, nu, pwsh, zsh } from "@optique/core/completion";
import { object, or } from "@optique/core/constructs";
import { runParser } from "@optique/core/facade";
import { text } from "@optique/core/message";
import { type Suggestion, suggestSync } from "@optique/core/parser";
import { command } from "@optique/core/primitives";
import type { Command, CommandEntry, CommandTitle } from "./command/command.ts";
import { nameKindOf } from "./option/name_value.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";

const NAME = "completion";

/**
 * `sleap-rtc completion bash|zsh|fish|nu|pwsh`. The script calls the same command with the words
 * typed so far, so its arguments have no fixed parser.
 *
 * @param commands All commands. Hidden ones are not completed.
 */
export function completionCommand(commands: readonly CommandEntry[]): Command {
  return {
    parser: object({}),
    async execute(args: readonly string[], io: Io, title: CommandTitle): Promise<number> {
      let exitCode: number = EXIT.ok;
      const loaded = commands.filter(({ name, isHidden }) => !isHidden && name !== NAME)
        .map(async ({ name, purpose, load }) => {
          // Options matter only for the command that was typed, so the others stay unloaded.
          const parser = args.includes(name) ? (await load()).parser : object({});
          return command(name, parser, { brief: [text(purpose)] });
        });
      const parser = or(...await Promise.all(loaded));
      const [shellName, first, ...rest] = args;
      const shell = [bash, zsh, fish, nu, pwsh].find(({ name }) => name === shellName);
      if (shell !== undefined && first !== undefined) {
        const suggestions = await withNames(suggestSync(parser, [first, ...rest]), args, io);
        if (suggestions.length > 0) io.out([...shell.encodeSuggestions(suggestions)].join(""));
        return EXIT.ok;
      }
      runParser(parser, "sleap-rtc", [NAME, ...args], {
        completion: { command: true, onShow: () => void (exitCode = EXIT.ok) },
        help: { option: { names: ["--help", "-h"] }, onShow: () => void (exitCode = EXIT.ok) },
        brief: [text(title.purpose)],
        aboveError: "none",
        colors: io.isColored,
        stdout: io.out,
        stderr: io.err,
        onError: () => void (exitCode = EXIT.usage),
      });
      return exitCode;
    },
  };
}

/** Replaces the parser's job and worker placeholders in `suggestions` with real names. */
async function withNames(
  suggestions: readonly Suggestion[],
  words: readonly string[],
  io: Io,
): Promise<Suggestion[]> {
  const ordinary = suggestions.filter((suggestion) => nameKindOf(suggestion) === undefined);
  const kind = suggestions.map(nameKindOf).find((kind) => kind !== undefined);
  const [, option = "", typed = ""] = /^(--[\w-]+=)?(.*)/.exec(words.at(-1) ?? "") ?? [];
  if (kind === undefined || typed.startsWith("-")) return ordinary;
  const { knownNames } = await import("./job/known_names.ts");
  const names = [...await knownNames(kind, words, io)].filter(([name]) => name.startsWith(typed));
  return [
    ...names.map(([name, state]): Suggestion => ({
      kind: "literal",
      text: option + name,
      description: [text(state)],
    })),
    ...ordinary,
  ];
}
