/** Tests that a name which is not UTF-8 is reported as such, and stops no other video. */

import { deepEqual, equal, match } from "node:assert/strict";
import { basename, join } from "node:path";
import { FolderScanner } from "../../lib/client/watch/folder_scanner.ts";
import { UsageError } from "../../lib/base/usage_error.ts";
import { failureReportOf } from "../../lib/cli/command/failure_report.ts";
import { HangGuard } from "../../lib/os/disk/hang_guard.ts";
import { isMisnamed } from "../../lib/os/misnamed_file.ts";
import { namedFiles } from "../../lib/planning/named_files.ts";
import { withFolder } from "../support/condition.ts";

const LATIN_1 = "K\uFFFDfig.mp4";
/** Valid UTF-8, which a lossy copy has left. */
const REPLACED = "b\uFFFD.mp4";

/** Only Linux allows such names, and only another program can make them. */
function test(name: string, body: (folder: string) => Promise<void>): void {
  Deno.test(name, { ignore: Deno.build.os !== "linux" }, () =>
    withFolder(async (cwd) => {
      const script = `ae=$(printf '\\344'); mkdir "M$ae"; touch a.mp4 ${REPLACED} "K$ae"fig.mp4 ` +
        `"L$ae.slp" "N$ae.txt"; ls a.mp4 K*.mp4 >list.txt`;
      equal((await new Deno.Command("sh", { args: ["-c", script], cwd }).output()).code, 0);
      await body(cwd);
    }));
}

test("a batch keeps a misnamed video, which fails alone, and names other such paths", async (folder) => {
  const { files, notes } = await namedFiles([folder], { recursive: true });
  deepEqual(files.map((file) => [basename(file), isMisnamed(file)]), [
    ["a.mp4", false],
    [REPLACED, false],
    [LATIN_1, true],
  ]);
  match(notes.join(), /^Not tracking 2 paths in .*L\uFFFD\.slp.* not valid UTF-8/);
  equal((await namedFiles([folder])).files.length, 3);
});

test("a misnamed video may be in a list, or among the matches of a wildcard", async (folder) => {
  const paths = [LATIN_1, "a.mp4"].map((name) => join(folder, name));
  deepEqual((await namedFiles(paths)).files, paths);
  deepEqual((await namedFiles([join(folder, "list.txt")])).files.toSorted(), paths);
  equal(isMisnamed(join(folder, "M\uFFFD", "inner.mp4")), true);
  equal(isMisnamed(join(folder, "missing\uFFFD.mp4")), false);
});

test("a watch reports a misnamed video, and sees the others", async (folder) => {
  const notes: string[] = [];
  const tell = (_subject: string, note: string) => void notes.push(note);
  const scanner = new FolderScanner(folder, {
    recursive: true,
    guard: new HangGuard(60_000),
    tell,
  });
  deepEqual((await scanner.scan()).map(([file]) => basename(file)), ["a.mp4", REPLACED]);
  match(notes.join("\n"), /Not tracking \S+K\uFFFDfig\.mp4\. .* not valid UTF-8/);
});

Deno.test("any command names the cause if it cannot find such a path", async () => {
  const error = new UsageError("L\uFFFD.slp does not exist.", { kind: "bad_input" });
  match((await failureReportOf(error)).message, /does not exist\. A name .* not valid UTF-8/);
});
