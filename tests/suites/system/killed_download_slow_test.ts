/** Kills a command at each step of saving results, and checks that the next one finishes them. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { globSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import type { Program } from "../../../lib/demo/lab/program.ts";
import { lacks } from "../../requirements.ts";
import { fullSizeTest, IS_FULL, report } from "../../support/test_size.ts";
import { pairTrainer } from "../../web/pair_trainer.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { installPacedSleapNn, pacedModel, pythonOutput } from "./harness/paced_sleap_nn.ts";
import { trackerScene } from "./harness/slow_tracker.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

const file = (path: string) => fileURLToPath(new URL(path, import.meta.url));
const KILLED = [
  "run",
  "-qA",
  "--config",
  file("../../../deno.json"),
  file("harness/killed_saver.ts"),
];
/** Just after the first move. `--full` tries every step. */
const USUAL_STEP = 2;
const jobsSchema = z.array(z.looseObject({ job_id: z.string() }));

/** Lists the files, and whatever is hidden besides a watch's lock. A model's name contains the time. */
function contents(folder: string): string[] {
  const visible = globSync("**/*", { cwd: folder }).filter((path) =>
    statSync(join(folder, path)).isFile()
  );
  const hidden = globSync("**/.*", { cwd: folder }).filter((path) => !path.endsWith("watch.lock"));
  return [...visible, ...hidden].map((path) => path.replace(/\d{6}_\d{6}/, "TIME")).toSorted();
}

/** Runs one job for each step. `expected` are the files that the next command must leave. */
async function killAtEachStep(
  stage: Stage,
  args: readonly string[],
  expected: RegExp,
): Promise<void> {
  const isWatch = args.includes("--watch");
  let whole: string[] | undefined;
  for (let step = IS_FULL ? 1 : USUAL_STEP; IS_FULL || step === USUAL_STEP; step++) {
    const folder = await Deno.makeTempDir({ dir: stage.folder });
    const project = join(folder, "project");
    const env = { SLEAP_RTC_HOME: join(folder, "laptop"), TEST_KILLED_STEP: String(step) };
    const words = [...args, "--output", join(project, "out"), "--json"];
    const start = (...all: string[]) => stage.lab.start(all, env);
    const first = stage.lab.start([...KILLED, ...words], env, undefined, Deno.execPath());
    const isKilled = await endsKilled(first, isWatch);
    const { stdout } = await endsWith(start("jobs", "--json"), 0, HANG_MS);
    const [job] = jobsSchema.parse(JSON.parse(stdout).jobs);
    ok(job !== undefined);
    if (isKilled && isWatch) {
      const watch = start(...words);
      const isSaved = () => expected.test(contents(project).join(" ")) || undefined;
      await eventually(`the results after step ${step}`, isSaved, HANG_MS);
      watch.signal("SIGTERM");
      await watch.exited(HANG_MS);
    } else if (isKilled) await endsWith(start("follow", job.job_id, "--json"), 0, HANG_MS);
    const found = contents(project);
    ok(expected.test(found.join(" ")), `Step ${step}: ${found.join(" ")}`);
    deepEqual(found, whole ??= found, `Step ${step}`);
    const why = await endsWith(start("why", job.job_id, "--json"), 0, HANG_MS);
    equal(JSON.parse(why.stdout).downloaded, true, `Step ${step}`);
    ok(isKilled || step > USUAL_STEP, "The command was never killed");
    if (!isKilled) return report({ command: args[0], steps: step - 1 });
  }
}

/** Returns false if the command got past its last step. */
async function endsKilled(command: Program, isWatch: boolean): Promise<boolean> {
  const stopping = isWatch && command.line(({ event }) => event === "predicted", "a video", HANG_MS)
    .then(() => command.signal("SIGTERM"), () => {});
  const { signal } = await command.exited(HANG_MS);
  await stopping;
  return signal === "SIGKILL";
}

Deno.test("a killed download of a model or a pair is finished by `follow`", () =>
  onStage("auto", async (stage) => {
    const { trainer, configs } = await pairTrainer(stage);
    await stage.workers(["a", "b"].map((name) => ({ name, trainer })));
    const train = ["train", await stage.package(), ...configs.centroid];
    await killAtEachStep(stage, train, /^(out\/\S+ )*out\/\S*provenance.json( out\/\S+)*$/);
    const pair = [...train, ...configs.centered_instance];
    await killAtEachStep(stage, pair, /^(?!.*incomplete)(.*best.ckpt .*provenance.json ){2}/);
  }));

Deno.test("a killed download of a batch is finished by `follow`, and of a watch by the next", () =>
  onStage("auto", async (stage) => {
    const { trainer, model, videos } = await trackerScene(stage, ["a.mp4", "b.mp4"], 0);
    await stage.worker("a", [...trainer, "--untried"]);
    const track = ["track", join(stage.folder, "videos"), "--model", model];
    const saved = (stem: string) =>
      `out/${stem}.predictions.slp out/${stem}.predictions.slp.provenance.json`;
    await killAtEachStep(stage, track, new RegExp(`^${saved("a")} ${saved("b")}$`));
    await Deno.remove(videos[1] ?? "");
    await killAtEachStep(
      stage,
      [...track, "--watch", "--settle", "1"],
      new RegExp(`^${saved("a")}$`),
    );
  }));

fullSizeTest({
  name: "a killed download of merged shards is finished by `follow`",
  ignore: lacks("sleap-io"),
}, () =>
  onStage("auto", async (stage) => {
    const python = Deno.env.get("SLEAP_PYTHON") ?? "";
    const program = await installPacedSleapNn(stage.folder, python);
    await stage.worker("a", ["--runner", "sleap-nn", "--sleap-nn", program, "--untried"]);
    await pythonOutput(python, file("harness/animals.py"), "clips", stage.folder, "1", "20");
    const model = await pacedModel(stage.folder, 1e9);
    const track = ["track", join(stage.folder, "clip1.mp4"), "--model", model, "--shards", "2"];
    await killAtEachStep(
      stage,
      track,
      /^out\/predictions.slp out\/provenance.json out\/sleap-rtc-quality.json$/,
    );
  }));
