/** Tests what a scan finds and reports, also while parts of a share hang. */

import { deepEqual, equal, match } from "node:assert/strict";
import { basename, dirname, join } from "node:path";
import { FolderScanner } from "../../../lib/client/watch/folder_scanner.ts";
import { HangGuard } from "../../../lib/os/disk/hang_guard.ts";
import { until, withFolder } from "../../support/condition.ts";

/** Makes every call to the places with certain names hang. */
class HungShare extends HangGuard {
  readonly hung = new Set<string>();
  readonly #impatient = new HangGuard(1);

  override run<T>(place: string, call: () => Promise<T>): Promise<T> {
    if (!this.hung.has(basename(place))) return super.run(place, call);
    return this.#impatient.run(place, () => new Promise(() => {}));
  }
}

async function sceneIn(folder: string, recursive: boolean, names: readonly string[]) {
  const add = async (name: string) => {
    await Deno.mkdir(dirname(join(folder, name)), { recursive: true });
    await Deno.writeTextFile(join(folder, name), name);
  };
  for (const name of names) await add(name);
  const notes: string[] = [];
  const guard = new HungShare(60_000);
  const tell = (_: string, note: string) => void notes.push(note);
  const scanner = new FolderScanner(folder, { recursive, guard, tell });
  const scan = async () => (await scanner.scan()).map(([file]) => basename(file));
  return { add, notes, guard, scan };
}

Deno.test("a scan takes the folder's own videos, and a survey names the other recordings", () =>
  withFolder(async (folder) => {
    const frames = ["frames/1.png", "frames/2.png", "frames/3.png"];
    const names = ["a.mp4", "b.h264", "2026/03/c.mp4", "hung/d.mp4", ...frames];
    const { notes, guard, scan } = await sceneIn(folder, false, names);
    guard.hung.add("hung");
    deepEqual(await scan(), ["a.mp4"]);
    await until("the survey", () => notes.length > 0);
    match(
      notes.join("\n"),
      /c\.mp4\. Add --recursive.*\n.*b\.h264.*\n.*frames.*\n.*unreadable.*hung/,
    );
  }));

Deno.test("each recording that is left out is named once", () =>
  withFolder(async (folder) => {
    const { add, notes, scan } = await sceneIn(folder, true, ["day1/a.mp4", "day1/b.wmv"]);
    deepEqual(await scan(), ["a.mp4"]);
    await add("day2/c.wmv");
    await scan();
    await scan();
    deepEqual(notes.map((note) => [...new Set(note.match(/\w\.wmv/g))]), [["b.wmv"], ["c.wmv"]]);
  }));

Deno.test("a hung subfolder is skipped, and a hung share is waited for", () =>
  withFolder(async (folder) => {
    const days = ["1", "2", "3", "4"];
    const { notes, guard, scan } = await sceneIn(
      folder,
      true,
      days.map((day) => `${day}/${day}.mp4`),
    );
    guard.hung.add("1");
    deepEqual(await scan(), ["2.mp4", "3.mp4", "4.mp4"]);
    for (const day of days) guard.hung.add(day);
    deepEqual(await scan(), []);
    match(notes.at(-1) ?? "", /^Waiting for .* is not responding$/);
    guard.hung.clear();
    equal((await scan()).length, 4);
    match(notes.at(-1) ?? "", /can be read again/);
  }));
