/** Tests the dashboard's page and ZIP for a study of several jobs, in a real browser. */

import { deepEqual, equal } from "node:assert/strict";
import { dirname, join } from "node:path";
import { QUALITY_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { write } from "../../client/study/study_scene.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { measured } from "../../sleap/quality/sample_measures.ts";
import { unzip } from "../../web/unzip.ts";
import { CHROMIUM } from "./harness/browser.ts";
import { type Dashboard, startDashboard } from "./harness/dashboard.ts";
import { DrivenBrowser } from "./harness/driven_browser.ts";
import { poseTrainer } from "./harness/pose_trainer.ts";
import { slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage } from "./harness/stage.ts";

const VIDEOS = ["wk1/a", "wk1/b", "wk2/c", "wk2/d", "wk3/secret"];

Deno.test({
  name: "e2e: a batch's page and ZIP cover its study, and say what they lack",
  ignore: CHROMIUM === undefined,
  fn: (test) =>
    onStage("auto", async (stage) => {
      const { lab, folder } = stage;
      await using browser = await DrivenBrowser.launch();
      const { page } = browser;
      const run = (args: string[], env = {}) => endsWith(lab.start(args, env), 0);
      const invite = async (name: string) => {
        const { stdout } = await run(["invite", "--for", name, "--role", "user", "--json"]);
        return { SLEAP_RTC_INVITE: String(JSON.parse(stdout).invite) };
      };
      const worker = await stage.worker("gpu", await poseTrainer(stage));
      const ann = await invite("ann");
      const bob = { ...await invite("bob"), SLEAP_RTC_HOME: join(folder, "bob") };
      await endsWith(stage.train(await stage.package(), await slowTraining(stage, 2, "m"), ann), 0);
      const movie = await Deno.readFile(fixture("flies.mp4"));
      for (const [at, video] of VIDEOS.entries()) {
        // Equal bytes would make them one recording. A `free` box changes no frame.
        const box = [0, 0, 0, 9, ...new TextEncoder().encode("free"), at];
        write(join(folder, "mice", `${video}.mp4`), Uint8Array.from([...movie, ...box]));
      }
      const { record } = measured("top.mp4");
      write(join(folder, "canned", "mp4", QUALITY_NAME), JSON.stringify({ format: 1, ...record }));
      const track = (week: string, env: Record<string, string>) =>
        run(["track", `mice/${week}`, "--model", stage.results, "--json"], env);
      for (const week of ["wk1", "wk2"]) await track(week, ann);
      await track("wk3", bob);
      await run(["export", "mice", "--combined"], ann);
      const own = await startDashboard(stage, [], ann);
      const openBatch = async (dashboard: Dashboard) => {
        await page.goto(dashboard.at("/"));
        await page.locator("#jobs").getByRole("link", { name: /wk1/ }).click();
        await browser.sees("Videos", "a.mp4");
        return page.url().split("/").at(-1) ?? "";
      };
      const zipOf = async (dashboard: Dashboard, id: string) =>
        await unzip(await (await dashboard.request(`${id}/archive`)).bytes());
      const tablesIn = (zip: ReadonlyMap<string, string>) =>
        [...zip.keys()].filter((name) => !name.endsWith(".slp")).sort();

      await test.step("the page lists every job's videos, and links to this person's", async () => {
        const id = await openBatch(own);
        await browser.sees("Videos", "0 of 5 flagged");
        await browser.shoot("study");
        const zip = await zipOf(own, id);
        deepEqual(
          [...zip.keys()].filter((name) => name.endsWith(".slp")).map(dirname).sort(),
          VIDEOS.map((video) => `${video}.mp4`),
        );
        deepEqual(tablesIn(zip), [
          "tables-combined.csv",
          "tables-index.csv",
          ...VIDEOS.map((video) => `tables/${video}.csv`),
        ]);
        equal(await page.locator("#tasks a").count(), 4);
        await page.getByRole("link", { name: "c.mp4" }).click();
        await browser.sees("Predictions", "Frame 0 of");
      });

      await test.step("the page names a table that the ZIP lacks", async () => {
        await Deno.remove(join(folder, "mice", "tables", "wk2", "d.csv"));
        await openBatch(own);
        await browser.sees("Save to this device", /leaves out:tables\/wk2\/d.csv: missing/);
        for (const screen of ["phone", "laptop"] as const) {
          await browser.use(screen);
          deepEqual(await browser.flaws(), [], screen);
          await browser.shoot(`study_incomplete_${screen}`);
        }
      });

      await test.step("without the results and their worker, the page offers no ZIP", async () => {
        await worker.program.end();
        for (const week of new Set(VIDEOS.map(dirname))) {
          await Deno.remove(join(folder, "mice", week, "predictions"), { recursive: true });
        }
        const id = await openBatch(own);
        await browser.sees("Save to this device", /No results can be downloaded now:.*\.mp4: /);
        equal(await page.locator("#files a").count(), 0);
        equal(await own.status("GET", `${id}/archive`), 409);
        await browser.shoot("study_without_results");
      });

      deepEqual(browser.complaints, []);
    }),
});
