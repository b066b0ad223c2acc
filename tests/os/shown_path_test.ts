import { equal } from "node:assert/strict";
import { join, normalize, resolve } from "node:path";
import { pathFrom, shownPath } from "../../lib/os/shown_path.ts";

Deno.test("a path in or near the current folder is relative", () => {
  const cases = [
    ["/home/ann/lab/study", "."],
    ["/home/ann/lab/study/", "."],
    ["/home/ann/lab/study/day1/cage1.slp", "day1/cage1.slp"],
    ["/home/ann/lab/study/..notes", "..notes"],
    ["/home/ann/lab", ".."],
    ["/home/ann/lab/study2/a.slp", "../study2/a.slp"],
    ["/home/ann/models/first", "../../models/first"],
  ] as const;
  for (const [path, shown] of cases) {
    equal(pathFrom(resolve("/home/ann/lab/study"), resolve(path)), normalize(shown));
  }
});

Deno.test("a path far outside the current folder stays absolute", () => {
  const cases = [
    ["/home/ann/lab/study", "/home/bob/a.slp"],
    ["/home/ann", "/data/a.slp"],
    ["/", "/data/a.slp"],
  ] as const;
  for (const [folder, path] of cases) {
    equal(pathFrom(resolve(folder), resolve(path)), resolve(path));
  }
});

Deno.test("a name that would be read as an option or a home folder starts with a dot", () => {
  for (const name of ["-a.slp", "~a.slp"]) {
    equal(pathFrom(resolve("/home/ann"), resolve("/home/ann", name)), normalize("./") + name);
  }
});

Deno.test("shownPath starts from the current folder, and keeps a relative path", () => {
  equal(shownPath(Deno.cwd()), ".");
  equal(shownPath(resolve("day1", "a.slp")), join("day1", "a.slp"));
  equal(shownPath("day1/a.slp"), "day1/a.slp");
});

Deno.test("shownPath keeps the absolute path if the current folder is gone", {
  ignore: Deno.build.os === "windows",
}, () => {
  const before = Deno.cwd();
  const folder = Deno.makeTempDirSync();
  Deno.chdir(folder);
  try {
    Deno.removeSync(folder);
    equal(shownPath(join(folder, "a.slp")), join(folder, "a.slp"));
  } finally {
    Deno.chdir(before);
  }
});
