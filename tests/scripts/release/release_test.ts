/** Tests the contents of a release, using fake programs and addons. */

import { deepEqual, equal, match, rejects, throws } from "node:assert/strict";
import { join } from "node:path";
import { type Target, TARGETS } from "../../../scripts/compile/target.ts";
import { checkAddon } from "../../../scripts/release/addons_inside.ts";
import { releaseNotes } from "../../../scripts/release/notes.ts";
import { makeRelease } from "../../../scripts/release/release.ts";

const ROOT = join(import.meta.dirname ?? ".", "..", "..", "..");

/** Runs `run` with an empty folder, and an addon for each system in another. */
async function withAddons(
  run: (folder: string, addons: Map<Target, string>) => Promise<void>,
): Promise<void> {
  const folder = await Deno.makeTempDir();
  const addonFolder = await Deno.makeTempDir();
  try {
    const addons = new Map<Target, string>();
    for (const target of TARGETS) {
      const path = join(addonFolder, target.target);
      await Deno.writeTextFile(path, `The addon ${target.addon}.`);
      addons.set(target, path);
    }
    await run(folder, addons);
  } finally {
    await Deno.remove(folder, { recursive: true });
    await Deno.remove(addonFolder, { recursive: true });
  }
}

/** Stands in for `deno compile`: a file with the addons of `targets` inside. */
async function writeProgram(output: string, ...targets: readonly Target[]): Promise<void> {
  const addons = targets.map(({ addon }) => `The addon ${addon}.`);
  await Deno.writeTextFile(output, `A runtime. ${addons.join(" ")} A program.`);
}

Deno.test("a release has an archive for each system, and a digest for each file", () =>
  withAddons(async (folder, addons) => {
    const reported: string[] = [];
    await makeRelease(folder, {
      root: ROOT,
      repository: "https://example.org/lab/rtc",
      compile: async (target, output) => {
        await writeProgram(output, target);
        await Deno.writeTextFile(`${output}.NOTICES.txt`, `Notices for ${target.target}`);
        return [];
      },
      addons,
      report: (name) => void reported.push(name),
    });
    deepEqual(reported, [
      "sleap-rtc-linux-x64.tar.gz",
      "sleap-rtc-linux-arm64.tar.gz",
      "sleap-rtc-macos-x64.tar.gz",
      "sleap-rtc-macos-arm64.tar.gz",
      "sleap-rtc-windows-x64.tar.gz",
      "install.sh",
      "install.ps1",
      "sleap-rtc.cdx.json",
      "SHA256SUMS",
    ]);
    const args = ["-xzOf", "sleap-rtc-windows-x64.tar.gz", "NOTICES.txt"];
    const { stdout } = await new Deno.Command("tar", { args, cwd: folder }).output();
    equal(new TextDecoder().decode(stdout), "Notices for x86_64-pc-windows-msvc");
    const sums = await Deno.readTextFile(join(folder, "SHA256SUMS"));
    deepEqual([...sums.match(/(?<=^[0-9a-f]{64} {2}).*$/gm) ?? []], reported.slice(0, -1));
    const read = (name: string) => Deno.readTextFile(join(folder, name));
    match(await read("install.sh"), /from='https:\/\/example.org\/lab\/rtc\/releases'/);
    match(await read("install.ps1"), /From = 'https:\/\/example.org\/lab\/rtc\/releases'/);
    match(await read("sleap-rtc.cdx.json"), /"url": "https:\/\/example.org\/lab\/rtc"/);
  }));

Deno.test("release notes are the version's dated section, with absolute links", () => {
  const changelog = "# Log\n\n## 1.2.30 (2027-02-01)\n\nLater\n\n## 1.2.3 (2027-01-01)\n\n" +
    "### Check\n\n[a](a.md#b) [c](https://example.com/)\n\n## 1.2.2\n\nEarlier\n";
  const notes = (version: string) => releaseNotes(changelog, version, "https://example.org/v");
  deepEqual(notes("1.2.3").split("\n\n"), [
    "### Check",
    "[a](https://example.org/v/a.md#b) [c](https://example.com/)",
    "See [Upgrading](https://example.org/v/docs/upgrading.md) for required steps.\n",
  ]);
  for (const version of ["1.2.2", "2.0.0"]) throws(() => notes(version), /needs a section/);
});

Deno.test("a binary with the addon of another system, with two or none is refused", () =>
  withAddons(async (folder, addons) => {
    const file = join(folder, "sleap-rtc");
    const [own, other] = TARGETS;
    await writeProgram(file, own);
    equal(await checkAddon(file, own, addons), undefined);
    await rejects(checkAddon(file, other, addons), /linux-arm64-gnu alone .*, got .*linux-x64-gnu/);
    await writeProgram(file, own, other);
    await rejects(checkAddon(file, own, addons), /got .*linux-x64-gnu, .*linux-arm64-gnu$/);
    await writeProgram(file);
    await rejects(checkAddon(file, own, addons), /got no addon$/);
  }));
