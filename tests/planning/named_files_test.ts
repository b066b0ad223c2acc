/** Tests expanding files, folders and lists on the command line into inputs. */

import { deepEqual, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { homedir } from "node:os";
import { join, relative } from "node:path";
import { namedFiles } from "../../lib/planning/named_files.ts";
import { withFolder } from "../support/condition.ts";
import { isUsageError, samplePackage } from "./request_scene.ts";

Deno.test("several files, a folder of videos or a list make a batch, and anything else is one input", () =>
  withFolder(async (folder) => {
    const at = (...names: string[]) => join(folder, ...names);
    for (const name of ["day", "project", "empty"]) await Deno.mkdir(at(name));
    const written = [
      "day/trial10.mp4",
      "day/trial2.MP4",
      "day/._trial2.MP4",
      "day/notes.md",
      "project/labels.slp",
      "project/fly.mp4",
      "one.mp4",
    ];
    for (const name of written) await Deno.writeTextFile(at(name), "");
    await Deno.writeTextFile(at("list.txt"), `# Monday\r\nday/trial2.MP4\n\n${at("one.mp4")}\n`);
    await Deno.writeTextFile(at("blank.txt"), "# nothing\n");
    await Deno.writeTextFile(at("wrong.txt"), "day/trial3.mp4\n");
    const two = at("day", "trial2.MP4");
    const ten = at("day", "trial10.mp4");
    const cases: [string[], string[], boolean][] = [
      [[at("one.mp4")], [at("one.mp4")], true],
      [[at("none.mp4")], [at("none.mp4")], true],
      [[at("project")], [at("project")], true],
      [[at("empty")], [at("empty")], true],
      [[at("day")], [two, ten], false],
      [[at("list.txt")], [two, at("one.mp4")], false],
      [[at("one.mp4"), at("day"), two], [at("one.mp4"), two, ten], false],
    ];
    for (const [named, files, isOne] of cases) {
      deepEqual(await namedFiles(named), { files, isOne, notes: [] });
    }
    await rejects(namedFiles([two, at("none.mp4")]), isUsageError(3, /none\.mp4 does not exist/));
    await rejects(namedFiles([at("wrong.txt")]), isUsageError(3, /wrong\.txt names .*trial3\.mp4/));
    await rejects(namedFiles([at("blank.txt")]), isUsageError(3, /names no videos/));
  }));

Deno.test("a list names the same videos however it was saved", () =>
  withFolder(async (folder) => {
    const files = ["Käfig 1.mp4", "#3.mp4"].map((name) => join(folder, name));
    for (const file of files) await Deno.writeTextFile(file, "");
    const plain = "Käfig 1.mp4\r\n#3.mp4\r\n";
    const lists: [string, string, ("utf16le" | "latin1")?][] = [
      ["utf16.txt", `\ufeff${plain}`, "utf16le"],
      ["ansi.TXT", plain, "latin1"],
      ["quotes.txt", `"${files[0]}"  # Monday\n# Tuesday\n“#3.mp4”`],
      ["shell.txt", `Käfig\\ 1.mp4\n~/${relative(homedir(), folder)}/#3.mp4`],
      ["plain.csv", plain],
      ["table.csv", 'note,video\n"a, b",Käfig 1.mp4\n,#3.mp4\n,\n'],
      ["excel.csv", "sep=;\nvideo;weight\nKäfig 1.mp4;1,5\n#3.mp4;2"],
      ["table.tsv", "1\tKäfig 1.mp4\n2\t#3.mp4"],
    ];
    for (const [name, text, encoding] of lists) {
      await Deno.writeFile(join(folder, name), Buffer.from(text, encoding));
      deepEqual(
        (await namedFiles([join(folder, name)])).files.map((file) => join(file)),
        files,
        name,
      );
    }
    await using cleanup = new AsyncDisposableStack();
    for (const place of [folder, "."]) await Deno.writeTextFile(join(place, "twin.mp4"), "");
    cleanup.defer(() => Deno.remove("twin.mp4"));
    for (
      const [name, text, message] of [
        ["long.txt", "a.mp4\n".repeat(690_000), /690000 lines/],
        ["wide.txt", "a".repeat(1e6), /too long/],
        ["two.csv", "a.mp4,b.mp4", /2 columns/],
        ["first.csv", "gone.mp4\n#3.mp4", /gone\.mp4/],
        ["titled.csv", "Study 1\nvideo,day\ngone.mp4,1", /names "gone\.mp4", which does not exist/],
        ["open.csv", '"a.mp4', /not a valid table/],
        ["namesake.txt", "twin.mp4", /could be .* or /],
      ] as const
    ) {
      await Deno.writeTextFile(join(folder, name), text);
      await rejects(namedFiles([join(folder, name)]), isUsageError(3, message));
    }
  }));

Deno.test("predictions and unrelated labels do not hide a folder's videos", () =>
  withFolder(async (folder) => {
    for (const name of ["a.mp4", "b.mp4", "a.mp4.slp", "b.predictions.slp"]) {
      await Deno.writeTextFile(join(folder, name), "");
    }
    await samplePackage(folder);
    deepEqual((await namedFiles([folder])).files, [join(folder, "a.mp4"), join(folder, "b.mp4")]);
    deepEqual((await namedFiles([folder], { needsLabels: true })).files, [folder]);
  }));
