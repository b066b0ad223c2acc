/** Tests expanding wildcards in a command line, which Windows shells leave to the program. */

import { deepEqual, equal, throws } from "node:assert/strict";
import { win32 } from "node:path";
import { failureReportOf } from "../../../lib/cli/command/failure_report.ts";
import { COMMANDS } from "../../../lib/cli/command_list.ts";
import { expandPathArguments } from "../../../lib/cli/option/path_arguments.ts";
import { isSystemError, PLATFORM, PLATFORMS } from "../../../lib/os/platform/platform.ts";
import { expandPath, type WildcardDisk } from "../../../lib/os/platform/wildcards.ts";

const FOLDERS: Record<string, string[]> = {
  "c:\\work": ["day1", "day2", "models", "a.slp", "b.slp", "-x.avi"],
  "c:\\work\\day1": ["b.MP4", "a.mp4", "._a.mp4", "a.mp4.txt", "t[1].avi", "t1.avi"],
  "c:\\work\\day2": ["c.mp4", "Thumbs.db", "desktop.ini"],
  "c:\\work\\models": ["centroid", "centered"],
  "c:\\work\\models\\centroid": ["config.yaml"],
  "c:\\work\\models\\centered": [],
  "e:\\": ["e.mp4"],
  "\\\\nas\\lab\\": ["n.mp4"],
  "\\\\?\\unc\\nas\\lab": ["n.mp4"],
};
const disk: WildcardDisk = {
  names: (folder) => FOLDERS[win32.resolve("C:\\work", folder).toLowerCase()],
  home: () => "C:\\work",
};
const expand = (typed: string) => expandPath(typed, PLATFORMS.windows, disk);

for (
  const [typed, ...paths] of [
    ["day1\\*.mp4", "day1\\a.mp4", "day1\\b.MP4"],
    ["day?/*.mp4", "day1\\a.mp4", "day1\\b.MP4", "day2\\c.mp4"],
    [".\\DAY2\\*", ".\\DAY2\\c.mp4"],
    ["day1\\t[1].*", "day1\\t[1].avi"],
    ["day1\\.*", "day1\\._a.mp4"],
    ["models\\*\\config.yaml", "models\\centroid\\config.yaml"],
    ["*\\", "day1", "day2", "models"],
    ["E:\\*.mp4", "E:\\e.mp4"],
    ["C:a*", "C:a.slp"],
    ["\\\\nas\\lab\\*.mp4", "\\\\nas\\lab\\n.mp4"],
    ["//nas/lab/*.mp4", "//nas/lab/n.mp4"],
    ["\\\\?\\UNC\\nas\\lab\\*", "\\\\?\\UNC\\nas\\lab\\n.mp4"],
    ["\\\\?\\C:\\new.slp", "\\\\?\\C:\\new.slp"],
    ["~\\day2\\*", "C:\\work\\day2\\c.mp4"],
    ["~new.slp", "~new.slp"],
    ["day3\\*"],
  ] as const
) {
  Deno.test(`wildcards: ${typed} on Windows`, () => deepEqual(expand(typed), paths));
}

Deno.test("wildcards: a Unix shell has expanded them already", () => {
  for (const platform of [PLATFORMS.linux, PLATFORMS.darwin]) {
    deepEqual(expandPath("~/*.slp", platform, disk), ["~/*.slp"]);
  }
});

async function expanded(line: string): Promise<() => string> {
  const [name, ...args] = line.split(" ");
  const command = await COMMANDS.find((entry) => entry.name === name)?.load();
  return () => [name, ...expandPathArguments(args, command?.parser.usage ?? [], expand)].join(" ");
}

for (
  const [typed, meant] of [
    [
      "track day2\\* --model models\\* --tracking E:\\*",
      "track day2\\c.mp4 --model models\\centered --model models\\centroid --tracking E:\\e.mp4",
    ],
    [
      "track --model=models\\*d *.avi",
      "track --model=models\\centered --model=models\\centroid ./-x.avi",
    ],
    [
      "train *.slp --worker * --resume models\\*oid",
      "train a.slp b.slp --worker * --resume models\\centroid",
    ],
    ["run convert -- *.slp", "run convert -- a.slp b.slp"],
    ["join --invite-file -", "join --invite-file -"],
    ["cancel *", "cancel *"],
  ] as const
) {
  Deno.test(`wildcards: ${typed}`, async () => equal((await expanded(typed))(), meant));
}

Deno.test("wildcards: no match, or several for one path, is an error", async () => {
  throws(await expanded("track *.mov"), { message: /^Nothing matches \*\.mov/, kind: "bad_input" });
  throws(await expanded("train a.slp --output models\\*"), /matches 2 paths, but only one/);
  throws(await expanded("join *.slp"), /matches 2 paths, but only one/);
});

Deno.test("an invalid name on Windows is the user's mistake", async () => {
  const error = new Error("Invalid name. (os error 123): stat 'a|b.mp4'");
  equal(isSystemError(error, "bad_path", PLATFORMS.windows), true);
  equal((await failureReportOf(error)).kind, PLATFORM === PLATFORMS.windows ? "mistake" : "fault");
});
