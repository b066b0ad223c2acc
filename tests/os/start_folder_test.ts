/** Tests a process whose start folder is removed. Each case needs a process of its own. */

import { deepEqual, equal } from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { withFolder } from "../support/condition.ts";

const url = (path: string) => new URL(`../../${path}`, import.meta.url);

/** Runs `body` in `folder`, and returns what it prints as JSON. */
async function runIn(folder: string, body: string, env = {}): Promise<unknown> {
  const program = `
    import * as start from "${url("lib/os/start_folder.ts")}";
    import { ForeignLabels } from "${url("lib/sleap/labels/foreign_labels.ts")}";
    import { isModelName } from "${url("lib/planning/named_files.ts")}";
    const remove = () => Deno.removeSync(${JSON.stringify(folder)}, { recursive: true });
    const read = async () => {
      await using reader = new ForeignLabels();
      return await reader.listVideos(["/no/such.slp"]).catch((error) => error.name);
    };
    console.log(JSON.stringify(await (async () => { ${body} })()));`;
  await Deno.mkdir(folder);
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--config", fileURLToPath(url("deno.json")), program],
    cwd: folder,
    env,
  }).output();
  equal(code, 0, new TextDecoder().decode(stderr));
  return JSON.parse(new TextDecoder().decode(stdout));
}

const ignore = Deno.build.os === "windows";

Deno.test(
  "start folder: paths keep their meaning after the process has left it",
  { ignore },
  () =>
    withFolder(async (parent) => {
      const folder = join(await Deno.realPath(parent), "download");
      const body = `
      Deno.mkdirSync("mine");
      start.leaveStartFolder();
      const names = ["mine", "usr"].map(isModelName);
      const before = start.folderForPrograms();
      remove();
      return {
        names,
        programs: [before, start.folderForPrograms()],
        path: start.fromStartFolder("../videos"),
        home: Deno.env.get("SLEAP_RTC_HOME"),
        reader: await read(),
      };`;
      deepEqual(await runIn(folder, body, { SLEAP_RTC_HOME: "state" }), {
        names: [false, true],
        programs: [folder, "/"],
        path: join(folder, "..", "videos"),
        home: join(folder, "state"),
        reader: "LabelsDamaged",
      });
    }),
);

Deno.test(
  "start folder: a reader that cannot start does not blame the labels",
  { ignore },
  () =>
    withFolder(async (parent) => {
      equal(
        await runIn(join(parent, "download"), "remove(); return await read();"),
        "ReaderCrashed",
      );
    }),
);
