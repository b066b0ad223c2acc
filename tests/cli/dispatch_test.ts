/** Tests command selection, help, usage errors, and the refusal of secrets on the command line. */

import { extractOptionNames } from "@optique/core/usage";
import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { ADVANCED_OPTIONS, COMMON_OPTIONS } from "../../lib/cli/command/help_page.ts";
import { chooseCommand, COMMAND_ALIASES, COMMANDS } from "../../lib/cli/command_list.ts";
import { completionCommand } from "../../lib/cli/completion.ts";
import { enter } from "../../lib/cli/dispatch.ts";
import { fakeIo } from "./fake_io.ts";

Deno.test("options may come before the command", () => {
  const cases: [string[], string | undefined, string[]][] = [
    [["discover", "--json"], "discover", ["--json"]],
    [["--json", "discover"], "discover", ["--json"]],
    [["--server", "http://x:1", "discover", "-v"], "discover", ["--server", "http://x:1", "-v"]],
    [["train", "worker"], "train", ["worker"]],
    [["file.slp", "train"], undefined, ["file.slp", "train"]],
    [["--", "train"], undefined, ["--", "train"]],
    [[], undefined, []],
  ];
  for (const [args, name, rest] of cases) {
    const choice = chooseCommand(args);
    equal(choice.entry?.name, name, args.join(" "));
    equal(choice.rest.join(), rest.join());
  }
});

Deno.test("the default overview and a command's -h fit on a screen", async () => {
  const specified = ["signal", "create-room", "worker", "extend-room", "cleanup-cognito"];
  const commands = ["track", "export", "dashboard", "invite", ...specified];
  const overview = [...commands.map((name) => new RegExp(`^ {2}${name} `, "m")), /help --all/];
  const cases = [
    ...["--help", "-h", "help"].map((word) => [[word], overview] as const),
    ...Object.entries(COMMON_OPTIONS).map(([name, flags]) =>
      [[name, "-h"], [...flags, `${name} --help`].map((text) => new RegExp(text))] as const
    ),
  ];
  for (const [args, patterns] of cases) {
    const io = fakeIo({ columns: 80 });
    equal(await enter(args, io), 0);
    const rows = io.outLines.reduce((sum, line) => sum + (Math.ceil(line.length / 80) || 1), 0);
    ok(rows <= 40, `${args.join(" ")} takes ${rows} rows`);
    for (const pattern of patterns) match(io.outLines.join("\n"), pattern);
  }
});

Deno.test("the complete overview names every command that is not hidden", async () => {
  for (const args of [["--help", "--all"], ["--all", "-h"], ["help", "--all"]]) {
    const io = fakeIo();
    equal(await enter(args, io), 0);
    const text = io.outLines.join("\n");
    for (const { name, isHidden } of COMMANDS) {
      equal(text.includes(`\n  ${name} `), !isHidden, name);
    }
    equal(io.errLines.length, 0);
  }
});

Deno.test("every command has help with a purpose, examples and exit codes", async () => {
  for (const { name, purpose } of COMMANDS.filter((entry) => entry.name !== "completion")) {
    const io = fakeIo();
    equal(await enter([name, "--help"], io), 0, name);
    const text = io.outLines.join("\n");
    ok(text.startsWith(purpose), `${name} says its purpose as the overview does`);
    match(text, new RegExp(`Usage: sleap-rtc ${name}`));
    match(text, /\nExamples:\n {2}\S/);
    match(text, /\nExit codes:\n {4}0 {2}done\n(.*\n)* {4}2 {2}invalid arguments/);
  }
});

async function helpOf(...words: readonly string[]): Promise<string> {
  const io = fakeIo({ columns: 80 });
  equal(await enter([...words, "--help"], io), 0, words.join(" "));
  return io.outLines.join("\n");
}

Deno.test("help lists arguments and common options first, and each option once", async () => {
  for (const [name, flags] of Object.entries(COMMON_OPTIONS)) {
    const [head = "", ...sections] = (await helpOf(name)).split("\n\n");
    const [first = ""] = sections.filter((section) => !section.startsWith("Arguments:"));
    match(head, /^.*\nUsage: .*$/);
    match(first, /^Common options:/);
    deepEqual(first.match(/(?<=^ {2})--[\w-]+/gm), flags);
    const all = sections.join("\n").match(/(?<=^ {2})--[\w-]+/gm) ?? [];
    equal(new Set(all).size, all.length, name);
  }
});

function listedFlags(help: string): string[] {
  return help.match(/(?<=^ {2}(?:-\w, )?)--[\w-]+/gm) ?? [];
}

Deno.test("train and track leave their advanced options to help --all", async () => {
  for (const name of ["train", "track"]) {
    const usual = await helpOf(name);
    const complete = await helpOf("--all", name);
    const omitted = new Set(listedFlags(complete)).difference(new Set(listedFlags(usual)));
    deepEqual(omitted, new Set(ADVANCED_OPTIONS[name]));
    for (const flag of omitted) doesNotMatch(usual, new RegExp(`${flag}(?![\\w-])`));
    doesNotMatch(usual, /--rtc|--legacy|--token-file|--secret-file|--model-digest|--export/);
    ok(usual.includes(`Run \`sleap-rtc help --all ${name}\``));
    for (const args of [["help", "--all", name], ["help", name, "--all"], [name, "-h", "--all"]]) {
      const io = fakeIo({ columns: 80 });
      equal(await enter(args, io), 0);
      equal(io.outLines.join("\n"), complete, args.join(" "));
    }
  }
  match(await helpOf("track"), /run `sleap-rtc export`/);
});

Deno.test("the complete help of a command lists all its options", async () => {
  for (const { name, load } of COMMANDS.filter((entry) => entry.name !== "completion")) {
    const flags = [...extractOptionNames((await load()).parser.usage)];
    const listed = listedFlags(await helpOf(name, "--all"));
    deepEqual(flags.filter((flag) => flag.startsWith("--") && !listed.includes(flag)), [], name);
  }
});

Deno.test("help wraps between words, and states defaults in words", async () => {
  for (const { name } of COMMANDS.filter((entry) => entry.name !== "completion")) {
    const [options = ""] = (await helpOf(name, "--all")).split("\nExamples:");
    for (const line of options.split("\n").slice(2)) {
      ok(line.length <= 80 && !/^ *,|\["/.test(line), `${name}: ${line}`);
    }
  }
  match(await helpOf("train", "--all"), /retries\)\s+\(default:\s+10\)/);
});

Deno.test("an alias runs its command, unless the line has a command", async () => {
  for (const [alias, [name = ""]] of COMMAND_ALIASES) {
    const expected = await helpOf(name);
    equal(await helpOf(alias), expected);
    equal(await helpOf("--json", alias), expected);
  }
  equal(await helpOf("--name", "predict", "jobs"), await helpOf("jobs"));
  const io = fakeIo();
  equal(await enter(["predcit"], io), 2);
  match(io.errLines.join("\n"), /Did you mean `predict`\?/);
});

Deno.test("help COMMAND is COMMAND --help", async () => {
  for (const { name } of COMMANDS.filter((entry) => entry.name !== "completion")) {
    const asked = fakeIo();
    const flagged = fakeIo();
    equal(await enter(["help", name], asked), 0, name);
    equal(await enter([name, "--help"], flagged), 0, name);
    deepEqual(asked.outLines, flagged.outLines);
  }
  const io = fakeIo();
  equal(await enter(["help", "trian"], io), 2);
  match(io.errLines.join("\n"), /Unknown command `trian`\. Did you mean `train`\?/);
});

Deno.test("every command reports a usage error as JSON with --json", async () => {
  const lines = [
    ...COMMANDS.filter(({ name }) => name !== "completion").map(({ name }) => [name, "--wrong=1"]),
    ["trian"],
    ["train", "x.slp", "--epochs", "0"],
    ["drain", "--gpu", "first"],
    ["discover", "--token", "hunter2"],
  ];
  for (const args of lines) {
    const io = fakeIo();
    equal(await enter([...args, "--json"], io), 2, args.join(" "));
    equal(io.outLines.length, 1, args.join(" "));
    const { message, ...rest } = JSON.parse(io.outLines[0] ?? "");
    deepEqual(rest, { event: "error", ok: false, error: "mistake", exit_code: 2 });
    match(message, /^[`A-Z][^\n]{20,}$/);
    ok(!message.includes("hunter2"));
  }
});

Deno.test("a misspelled command or option gets a suggestion", async () => {
  const cases: [string[], RegExp][] = [
    [["trian"], /Unknown command `trian`\. Did you mean `train`\?/],
    [["--verison"], /Unknown command `--verison`\. Did you mean `--version`\?/],
    [["discvoer"], /Did you mean `discover`\?/],
    [["discover", "--stauts", "busy"], /"--stauts"[^]*`--status`/],
    [["train", "x.slp", "--epoch", "3"], /"--epoch"[^]*`--epochs`/],
    [["worker", "--gpu-memroy", "3"], /"--gpu-memroy"[^]*`--gpu-memory`/],
    [["signal", "--prot", "1"], /"--prot"[^]*`--port`/],
  ];
  for (const [args, message] of cases) {
    const io = fakeIo();
    equal(await enter(args, io), 2, args.join(" "));
    match(io.errLines.join("\n"), message);
    equal(io.outLines.length, 0, "data stays data");
  }
});

Deno.test("an invalid value's error names the option, the value and what is allowed", async () => {
  const cases: [string[], RegExp][] = [
    [["train", "x.slp", "--epochs", "0"], /--epochs.*"0" is too small\. Use at least 1\./],
    [["train", "x.slp", "--epochs", "ten"], /--epochs.*"ten" is not a whole number/],
    [["train", "x.slp", "--learning-rate", "fast"], /"fast" is not a number/],
    [["train", "x.slp", "--priority", "top"], /"top" is not valid\. The choices are .*"high"/],
    [["signal", "--port", "70000"], /is too large\. Use at most 65,?535/],
    [["train"], /Missing argument `FILE`/],
    [["room", "foo"], /"foo" is not valid\. The choices are "list", .*"forget"\./],
    [["signal", "--port", "9".repeat(30)], /"9{30}" has too many digits\.\n/],
    [["train", "x.slp", "--learning-rate", "0"], /--learning-rate.*greater than 0.*not "0"/],
    [["train", "x.slp", "--rtc", "fast"], /--rtc.*"fast".*"auto", "native", and "werift"/],
    [["signal", "--port", "http"], /--port.*"http" is not a whole number/],
    [
      ["create-room", "--server", "http://127.0.0.1:9", "--ttl", "soon"],
      /--ttl: "soon" is not a duration/,
    ],
    [["extend-room", "--by", "1s"], /--by: "1s" is too short. Give at least 1m/],
    [["discover", "--property", "cuda"], /--property: "cuda" is not a condition/],
  ];
  for (const [args, message] of cases) {
    const io = fakeIo({ env: { HOME: "." } });
    equal(await enter(args, io), 2, args.join(" "));
    match(io.errLines.join("\n"), message);
  }
});

Deno.test("secrets on the command line are refused and never echoed", async () => {
  const lines = [
    ["discover", "--token", "hunter2"],
    ["discover", "--token=hunter2"],
    ["worker", "--secret", "hunter2"],
    ["extend-room", "--invite=hunter2"],
    ["--invite", "hunter2", "train", "x.slp"],
    ["train", "sleap1.hunter2"],
    ["worker", "--room-id", "sleap1.hunter2"],
  ];
  for (const args of lines) {
    const io = fakeIo();
    equal(await enter(args, io), 2, args.join(" "));
    const said = [...io.errLines, ...io.outLines].join("\n");
    match(said, /can read command lines.*-file FILE/);
    ok(!said.includes("hunter2"), said);
  }
});

Deno.test("a missing command or room is reported with the next step", async () => {
  const empty = fakeIo();
  equal(await enter([], empty), 2);
  match(empty.errLines.join("\n"), /Usage: sleap-rtc COMMAND/);
  const roomless = fakeIo({ env: { SLEAP_RTC_HOME: "no-such-folder" } });
  equal(await enter(["discover", "--json"], roomless), 2);
  match(roomless.errLines.join("\n"), /Not in a room. Run `sleap-rtc join`/);
  match(roomless.outLines.join("\n"), /^\{"event":"error","ok":false,"error":"settings",.*:2\}$/);
});

Deno.test("completion writes a script and completes commands and options", async () => {
  const script = fakeIo();
  equal(await enter(["completion", "bash"], script), 0);
  match(script.outLines.join("\n"), /complete .*sleap-rtc/);
  const words = fakeIo();
  equal(await enter(["completion", "bash", "discover", "--sta"], words), 0);
  equal(words.outLines.join("\n").trim(), "--status");
});

Deno.test("completion loads only the command that was typed", async () => {
  const loaded: string[] = [];
  const completion = completionCommand(COMMANDS.map((entry) => ({
    ...entry,
    load: () => {
      loaded.push(entry.name);
      return entry.load();
    },
  })));
  const title = { name: "completion", purpose: "" };
  const io = fakeIo();
  await completion.execute(["bash", "disc"], io, title);
  await completion.execute(["bash", "discover", "--sta"], io, title);
  deepEqual(io.outLines.map((line) => line.trim()), ["discover", "--status"]);
  deepEqual(loaded, ["discover"]);
});
