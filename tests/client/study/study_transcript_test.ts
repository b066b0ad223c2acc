/** Plays the short sequences in `tests/fixtures/transcript`, and compares what each export says and leaves. */

import { globSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { shownPath } from "../../../lib/os/shown_path.ts";
import { borrowResultReader } from "../../../lib/sleap/labels/result_reader.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { checkTranscript } from "../../suites/sim/story/transcript.ts";
import { withFolder } from "../../support/condition.ts";
import { keyOf } from "./sequence/study_referee.ts";
import { studyIn, StudyWorld } from "./sequence/study_world.ts";
import { tableIn } from "./study_scene.ts";

const NAMES = globSync("study_*.txt", { cwd: fixture("transcript") })
  .map((file) => basename(file, ".txt")).sort();

/** Returns the output of a command, as if it was run in the study's folder. */
async function outputOf(world: StudyWorld, command: string): Promise<string[]> {
  const report = command === "" || command.startsWith("#") ? undefined : await world.run(command);
  if (report === undefined) return [];
  const [root, disks] = [world.root, world.disks].map((top) =>
    shownPath(top).replaceAll("\\", "/")
  );
  const { warnings, problems } = report instanceof Error
    ? { warnings: [], problems: [report.message] }
    : report;
  const said = [...warnings.map((line) => `Warning: ${line}`), ...problems]
    .map((line) =>
      line.replaceAll("\\", "/").replaceAll(`${root}/`, "").replaceAll(`${disks}/`, "")
        .replace(/export \S*study'? /, "export ").replace(/--use \S*study'?$/, "--use .")
    );
  const tables = world.files(".csv").filter((path) =>
    /(^|\/)tables(-old)?\//.test(world.nameOf(path))
  )
    .map((path) => `${world.nameOf(path)}: ${keyOf(tableIn(path))}`);
  return [...said, problems.length > 0 ? "-> refuses" : "-> succeeds", ...tables];
}

Deno.test("the transcripts of studies", async (t) => {
  await using _reader = borrowResultReader();
  for (const name of NAMES) {
    await t.step(name, () =>
      withFolder(async (folder) => {
        const world = new StudyWorld(studyIn(folder), folder);
        world.laptop.hasRoom = true;
        const commands = readFileSync(fixture(`transcript/${name}.txt`), "utf8").trimEnd().split(
          "\n",
        )
          .filter((line) => !line.startsWith(" "));
        let text = "";
        for (const command of commands) {
          text += `${[command, ...await outputOf(world, command)].join("\n    ")}\n`;
        }
        checkTranscript(name, { text });
      }));
  }
});
