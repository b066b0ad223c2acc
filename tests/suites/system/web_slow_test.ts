/**
 * Tests `dashboard` in a real browser against real processes. Screenshots go to `dist/screenshots`.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { PageResults } from "../../../lib/web/page/job_model.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { pairTrainer } from "../../web/pair_trainer.ts";
import { CHROMIUM } from "./harness/browser.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { startDashboard } from "./harness/dashboard.ts";
import { DrivenBrowser } from "./harness/driven_browser.ts";
import { poseTrainer, previewWidth } from "./harness/pose_trainer.ts";
import { holdTrainings, slowTrainer, slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { holdRuns } from "./harness/stand_in_sleap_nn.ts";

const HOSTILE = "<img src=x onerror=alert(1)>";

/**
 * Starts `dashboard` as a member without jobs. Returns it with the URL that it passes to its
 * browser.
 */
async function startTop({ folder, lab }: Stage) {
  const script = join(folder, "browser");
  const lines = '#!/bin/sh\necho "$1$SLEAP_RTC_INVITE" >"$0.new"; mv "$0.new" "$0.url"\n';
  await Deno.writeTextFile(script, lines, { mode: 0o755 });
  const top = lab.start(["dashboard"], { BROWSER: script, SLEAP_RTC_HOME: join(folder, "bob") });
  await eventually("a browser", () => existsSync(`${script}.url`) || undefined, HANG_MS);
  return { top, url: (await Deno.readTextFile(`${script}.url`)).trim() };
}

/** A trainer that does three epochs, and two more once the returned function is called. */
async function steppedTrainer(stage: Stage) {
  const trainer = await slowTrainer(stage);
  await holdRuns(stage.folder, "train", 5);
  return { trainer, goOn: await holdRuns(stage.folder, "train", 3) };
}

Deno.test({
  name:
    "e2e: the dashboard updates live at every screen size, and survives losing the server and admin",
  ignore: CHROMIUM === undefined,
  fn: (test) =>
    onStage("auto", async (stage) => {
      await using browser = await DrivenBrowser.launch();
      const { page } = browser;
      const { trainer, goOn } = await steppedTrainer(stage);
      const [admin] = await stage.workers([{ name: "gpu-a" }, { name: "gpu-b", trainer }]);
      const file = await stage.package();
      const training = stage.train(file, await slowTraining(stage, 9, "mice"));
      await training.line(({ event }) => event === "started", "its start", HANG_MS);
      const { top, url } = await startTop(stage);
      const points = async () =>
        (await page.locator("polyline.train").getAttribute("points"))?.split(" ").length;

      await test.step("opened mid-training, the page has another person's whole curve, which grows", async () => {
        await page.goto(url);
        await browser.sees("Jobs", /mice.*Epoch 3 of 9/);
        equal(page.url(), `${new URL(url).origin}/`);
        equal(await points(), 3);
        await goOn();
        await browser.sees("Jobs", "Epoch 5 of 9");
        equal(await points(), 5);
        await browser.sees("GPU time", /\ds/);
        equal(await page.locator("#mesh").count(), 0);
      });

      const third = stage.lab.start([
        ...["worker", "--runner", "demo", "--name", "gpu-c"],
        ...["--gpu-memory", "8000", "--gpu-model", HOSTILE],
      ]);
      await test.step("a worker joins, and its markup stays text; a job waits", async () => {
        stage.lab.start(["train", file, "--json", ...await slowTraining(stage, 9, "flies")]);
        await browser.sees("Workers", HOSTILE);
        await browser.sees("Queue", "gpu-b is running mice");
        await browser.sees("Jobs", /queued.*Number 1 in the queue/);
        await browser.sees("Workers", "gpu-a admin worker");
      });

      const inspect = async (name: string) => {
        for (const screen of ["phone", "laptop", "wall"] as const) {
          await browser.use(screen);
          deepEqual(await browser.flaws(), [], screen);
          await browser.shoot(`${name}_${screen}`);
        }
      };
      const press = async (keys: string) => {
        for (const key of keys.split(" ")) await page.keyboard.press(key);
      };
      await test.step("axe finds no violation on a phone, a laptop or a dark wall screen", () =>
        inspect("overview"));

      await test.step("on a laptop, a long list of jobs does not push the queue down", async () => {
        await browser.use("laptop");
        const queueTop = async () => (await page.locator("#queue").boundingBox())?.y ?? NaN;
        const before = await queueTop();
        await page.evaluate("document.querySelector('#jobs').style.minHeight = '1500px'");
        ok(Math.abs(await queueTop() - before) < 100, `From ${before} to ${await queueTop()}`);
        await page.evaluate("document.querySelector('#jobs').style.minHeight = ''");
        await browser.use("wall");
      });

      await test.step("the keyboard reaches each epoch's loss", async () => {
        await press("Tab Tab Tab Tab Tab Tab Tab Tab Tab Home");
        const said = await page.locator(":focus").getAttribute("aria-valuetext");
        equal(said, "Epoch 1: training 0.9000, validation 0.9500");
        await page.getByRole("slider").hover();
        await browser.sees("Jobs", "train 0.8980");
      });

      await test.step("the second tab has the mesh and the timeline", async () => {
        await page.getByRole("link", { name: "Network" }).click();
        await browser.sees("Timeline", /gpu-c joined/);
        await browser.sees("Timeline", "started mice on gpu-b");
        await browser.sees("Mesh", /(\d ms · [\d.]+ k?B\/s.*){3}/);
        await inspect("network");
        await press("Tab Tab Tab Tab Tab Tab Tab Enter");
        await browser.sees("Mesh", /RTT.*gpu-agpu-b/);
        await press("Enter");
      });

      await test.step("with the server dead, the admin is killed and replaced on screen", async () => {
        equal(await page.getByRole("alert").textContent(), "");
        await stage.lab.killServer();
        await page.getByRole("alert").getByText("server is unreachable").waitFor();
        await page.locator(".brand .live").waitFor();
        admin?.program.signal("SIGKILL");
        await browser.sees("Timeline", /gpu-b was elected admin worker in [\d.]+s.*gpu-c joined/);
        await browser.sees("Timeline", "gpu-a stopped responding");
        await browser.shoot("admin_replaced");
      });

      await test.step("a worker that is left alone is shown as cut off", async () => {
        third.signal("SIGKILL");
        await browser.sees("Timeline", "Network split: gpu-b cannot reach");
        await page.getByRole("alert").getByText("disconnected from most").waitFor();
        await browser.shoot("partition");
      });

      deepEqual(browser.complaints, []);
      top.signal("SIGINT");
      const { stdout } = await endsWith(top, 0);
      match(stdout, /^http:\/\/127\.0\.0\.1:\d+\/#\w{26}\n$/);
      ok(!url.includes(stdout.trim().slice(-26)), "The token was on a command line");
      await page.getByRole("alert").getByText("has stopped").waitFor();
    }),
});

Deno.test({
  name: "e2e: a job's page shows its log and results, and acts only for the job's owner",
  ignore: CHROMIUM === undefined,
  fn: (test) =>
    onStage("auto", async (stage) => {
      const { lab, folder } = stage;
      await using browser = await DrivenBrowser.launch();
      const { page } = browser;
      page.on("dialog", (dialog) => dialog.type() === "confirm" ? dialog.accept() : undefined);
      const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
      const sees = (text: string | RegExp) => page.locator("#state", { hasText: text }).waitFor();
      const rerun = async () => {
        await click("Rerun");
        await page.getByRole("status").getByRole("link").click();
      };
      const inspect = async (name: string) => {
        for (const screen of ["phone", "laptop"] as const) {
          await browser.use(screen);
          await browser.shoot(`${name}_${screen}`);
          if (screen === "phone") deepEqual(await browser.flaws(), [], name);
        }
      };
      const seesPreview = (epoch: number) =>
        eventually("the image", async () => {
          const width = await page.evaluate("document.querySelector('#images img')?.naturalWidth");
          return width === previewWidth(epoch) || undefined;
        }, HANG_MS);
      await stage.worker("gpu", await poseTrainer(stage, { greeting: HOSTILE }));
      const release = await holdTrainings(stage);
      const training = stage.train(await stage.package(), await slowTraining(stage, 9, "mice"));
      const started = await training.line(({ event }) => event === "started", "its start", HANG_MS);
      const id = String(started["job_id"]);
      const { stdout } = await endsWith(
        lab.start(["invite", "--for", "bob", "--json"]),
        0,
        HANG_MS,
      );
      const bob = {
        SLEAP_RTC_INVITE: JSON.parse(stdout).invite,
        SLEAP_RTC_HOME: join(folder, "bob"),
      };
      const [own, wall, other] = await Promise.all([
        startDashboard(stage, []),
        startDashboard(stage, ["--read-only"]),
        startDashboard(stage, [], bob),
      ]);

      await test.step("a colleague sees only the curve, and a wall screen cannot act", async () => {
        for (
          const [dashboard, log] of [[other, "Only this job's owner"], [wall, HOSTILE]] as const
        ) {
          await page.goto(dashboard.at(`/jobs/${id}`));
          await browser.sees("Log", log);
          await page.locator("#curves canvas").waitFor();
          equal(await page.locator("#state button").count(), 0);
          equal(await dashboard.status("POST", `${id}/cancel`), 403);
        }
        for (const path of ["log", "previews", "previews/1/train/0"]) {
          equal(await other.status("GET", `${id}/${path}`), 403);
        }
      });

      await test.step("the list leads to the job, whose log is searched and chart zoomed", async () => {
        await page.goto(own.at("/"));
        await page.locator("#jobs").getByRole("link", { name: "mice" }).click();
        await sees(/running.*Epoch 9 of 9/);
        equal(new URL(page.url()).pathname, `/jobs/${id}`);
        await browser.sees("Log", "Epoch 8");
        await page.getByLabel("Search the log").fill("ONERROR");
        await browser.sees("Log", /1 of \d+ lines/);
        equal(await page.locator("#log pre").textContent(), HOSTILE);
        const plot = page.locator("#curves .u-over");
        const width = (await plot.boundingBox())?.width ?? 0;
        await plot.dragTo(plot, {
          sourcePosition: { x: 0.3 * width, y: 50 },
          targetPosition: { x: 0.7 * width, y: 50 },
        });
        await eventually(
          "the zoom",
          async () => (await page.getByLabel("From").inputValue()) === "3" || undefined,
          HANG_MS,
        );
        await plot.hover({ position: { x: 2, y: 50 } });
        await browser.sees("Loss", /Epoch3Training0\.898Validation0\.948/);
      });

      await test.step("while it runs, it has previews by epoch, the newest first", async () => {
        await seesPreview(2);
        await browser.sees("Preview images", "green dots are labels");
        await page.locator("#images input").fill("0");
        await seesPreview(1);
        for (const path of ["1/train/2", "1/test/0", "x/train/0"]) {
          equal(await own.status("GET", `${id}/previews/${path}`), 404);
        }
        await inspect("running");
      });

      await test.step("once stopped, it has metrics, the kept images and a configuration", async () => {
        await click("Stop");
        await endsWith(training, 0, HANG_MS);
        await browser.sees("Metrics", /Median error0\.19 px.*mAP0\.527.*tail 0\.25 px/);
        await browser.sees("Configuration", /epochs9.*sleap_nn_version: 0\.3\.5/s);
        await page.locator('#images img[src*="/images/0"]').waitFor();
        await seesPreview(1);
        equal(await other.status("GET", `${id}/images/0`), 404);
        await inspect("job");
      });

      await test.step("it is run again, cancelled, run again, downloaded and compared", async () => {
        await rerun();
        await sees(/running.*Epoch/);
        await click("Cancel");
        await sees("cancelled");
        await release();
        await rerun();
        await browser.sees("Metrics", /Median error0\.19 px/);
        await browser.sees("Configuration", /sleap_nn_version: 0\.3\.5/);
        ok(!existsSync(join(`${stage.results}-2`, "best.ckpt")));
        await click("Download");
        await sees(/Downloaded \d+ files to .*results-2/);
        ok(existsSync(join(`${stage.results}-2`, "best.ckpt")));
        await page.getByRole("heading", { level: 1 }).getByRole("link").click();
        const done = page.locator("#jobs :is(article, tr)", { hasText: "done" });
        await done.nth(1).waitFor();
        for (const index of [0, 1]) await done.nth(index).getByRole("checkbox").check();
        await inspect("jobs");
        await page.getByRole("link", { name: "Compare 2 jobs" }).click();
        await browser.sees("Metrics", /mAP.*mice.*0\.527.*mice.*0\.527/);
        await browser.sees("Comparison", /output.*results-2/);
        await browser.sees("Validation loss", `mice (${id})`);
        await inspect("comparison");
      });

      await test.step("Back keeps the ticks, and a link opens a fresh list", async () => {
        await page.goBack();
        await page.getByRole("link", { name: "Compare 2 jobs" }).waitFor();
        equal(await page.getByRole("checkbox", { checked: true }).count(), 2);
        await page.goForward();
        await page.getByRole("heading", { level: 1 }).getByRole("link").click();
        await browser.sees("Jobs", "mice");
        equal(await page.getByRole("checkbox", { checked: true }).count(), 0);
      });

      await test.step("the comparison has the epochs from before a resumed training", async () => {
        // The stand-in cannot resume, so its first four epochs are passed off as another training's.
        await page.route(/\/results\?/, async (route) => {
          const results: PageResults = await (await route.fetch()).json();
          const trainings = results.trainings.map(({ curve, ...rest }) => (
            { ...rest, curve: curve.slice(4), earlierCurve: curve.slice(0, 4) }
          ));
          await route.fulfill({ json: { ...results, trainings } });
        });
        await page.goto(own.at(`/compare?jobs=${id}`));
        await browser.sees(
          "Validation loss",
          "mice starts at epoch 5. The earlier losses are those",
        );
        await page.locator("#curves .u-over").hover({ position: { x: 2, y: 50 } });
        await browser.sees("Validation loss", /Epoch1mice0\.95/);
        await page.unrouteAll();
      });

      const openVideo = async (name: string) => {
        // The rows move once their quality is known.
        await browser.sees("Videos", "flagged");
        await page.getByRole("link", { name }).click();
      };
      await test.step("a batch lists its tasks, with a failure's cause and a video's poses", async () => {
        for (const name of ["flies.mp4", "broken.mp4"]) {
          await Deno.copyFile(fixture("flies.mp4"), join(folder, name));
        }
        const track = ["track", "flies.mp4", "broken.mp4", "--model", stage.results];
        await lab.start([...track, "--run-name", "day1"]).exited(HANG_MS);
        await page.goto(own.at("/"));
        await page.locator("#jobs").getByRole("link", { name: "day1" }).click();
        await sees(/day1.*failed.*Modelresults.*1\/2 done, 1 failed.*Rerun unfinished/);
        await page.getByRole("button", { name: "Show the log" }).click();
        await browser.sees("Log", "broken.mp4: Cannot read the video");
        await inspect("batch");
        await openVideo("broken.mp4");
        await page.locator(".cause", { hasText: "Cannot read the video" }).waitFor();
        await page.goBack();
        await openVideo("flies.mp4");
        await browser.sees("Predictions", "Frame 0 of 100, 3 animals");
        await browser.sees(
          "Predictions",
          "The video has 8 frames, but the predictions are for 100",
        );
      });

      deepEqual(browser.complaints, []);

      // The failed video makes the download answer 409, which Chromium logs as an error.
      await test.step("a second computer downloads the batch, and shows its poses", async () => {
        const desk = await startDashboard(stage, [], { SLEAP_RTC_HOME: join(folder, "desk") });
        await page.goto(desk.at(new URL(page.url()).pathname));
        await page.locator("#state").getByRole("link").click();
        await click("Download");
        await sees("No predictions for 1 of 2 videos");
        await openVideo("flies.mp4");
        await browser.sees("Predictions", "Frame 0 of 100, 3 animals");
        await sees(/Results\//);
      });
    }),
});

Deno.test({
  name: "e2e: each model of a pair or sweep is on the card, the job's page and the comparison",
  ignore: CHROMIUM === undefined,
  fn: (test) =>
    onStage("auto", async (stage) => {
      await using browser = await DrivenBrowser.launch();
      const { page } = browser;
      const { trainer, configs, hold } = await pairTrainer(stage);
      const workers = await stage.workers([{ name: "gpu-a", trainer }, { name: "gpu-b", trainer }]);
      const labels = await stage.package();
      const train = async (name: string, ...args: string[]) => {
        const program = stage.lab.start(["train", labels, "--json", "--run-name", name, ...args]);
        const line = await program.line(({ job_id }) => job_id !== undefined, "its ID", HANG_MS);
        return { program, id: String(line["job_id"]) };
      };
      const pair = [...configs.centroid, ...configs.centered_instance];
      const card = (name: string) => page.getByRole("article", { name });
      const seesCard = (name: string, text: RegExp) =>
        card(name).filter({ hasText: text }).waitFor();
      const counts = (selector: string, count: number) =>
        eventually(
          `${count} of ${selector}`,
          async () => await page.locator(selector).count() === count || undefined,
          HANG_MS,
        );
      const seesPreviews = (models: number) =>
        eventually("the previews", async () => {
          const loaded = await page.evaluate(
            "[...document.querySelectorAll('#images img')].filter((one) => one.naturalWidth).length",
          );
          return loaded === 2 * models || undefined;
        }, HANG_MS);
      const inspect = async (name: string) => {
        for (const screen of ["phone", "laptop"] as const) {
          await browser.use(screen);
          await browser.shoot(`${name}_${screen}`);
          if (screen === "phone") deepEqual(await browser.flaws(), [], name);
        }
      };
      const bothMetrics = /centroidMedian error0\.19 px.*centered_instanceMedian error0\.19 px/;
      const endCentroid = await hold("centroid");
      const endPose = await hold("centered_instance");
      const split = await train("split", ...pair, "--output", stage.results);
      let own = await startDashboard(stage, []);

      await test.step("a pair on two workers has a row, a curve and previews for each", async () => {
        await page.goto(own.at("/"));
        await seesCard(
          "split",
          /centroidrunningEpoch 3 of 4 on (gpu-.).*centered_instancerunningEpoch 3 of 6 on (?!\1)gpu-/,
        );
        await counts("polyline.train", 2);
        await inspect("pair_card");
        await page.locator("#jobs").getByRole("link", { name: "split" }).click();
        await browser.sees("Models", /gpu-.Epoch 3 of 40\.4500.*gpu-.Epoch 3 of 60\.8500/);
        await counts("#curves canvas", 2);
        await seesPreviews(2);
      });

      await test.step("each has metrics once it is done, and the job has one folder", async () => {
        await endCentroid();
        await browser.sees("Models", /centroiddone.*Epoch 4 of 4.*centered_instancerunning/);
        await browser.sees("Metrics", /centroidMedian error0\.19 px/);
        await endPose();
        await endsWith(split.program, 0, HANG_MS);
        await browser.sees("Metrics", bothMetrics);
        await browser.sees("Save to this device", /centroid.*best\.ckpt.*centered_instance/);
        await page.locator("#state").getByText(stage.results, { exact: true }).waitFor();
        await inspect("pair");
      });

      const endSecond = await hold("centered_instance");
      const serial = await train("serial", ...pair, "--sequential");
      await test.step("opened late, a pair on one worker still has its first curve", async () => {
        await page.goto(own.at("/"));
        await seesCard("serial", /centered_instancerunningEpoch 3/);
        own = await startDashboard(stage, []);
        await page.goto(own.at("/"));
        await seesCard("serial", /centroiddoneEpoch 4.*val 0\.4000.*runningEpoch 3.*val 0\.8500/);
        await page.locator("#jobs").getByRole("link", { name: "serial" }).click();
        await counts("#curves canvas", 2);
        await seesPreviews(2);
        await endSecond();
        await endsWith(serial.program, 0, HANG_MS);
        await browser.sees("Metrics", bothMetrics);
        await browser.sees("Models", /centroiddone.*0\.4000centered_instancedone.*0\.7000/);
      });

      await test.step("without a download, another computer has each model's curve and metrics", async () => {
        const desk = await startDashboard(stage, [], {
          SLEAP_RTC_HOME: join(stage.folder, "desk"),
        });
        for (const { id } of [split, serial]) {
          await page.goto(desk.at(`/jobs/${id}`));
          await browser.sees("Metrics", bothMetrics);
          await browser.sees("Models", /centroiddone.*0\.4000centered_instancedone.*0\.7000/);
          await counts("#curves canvas", 2);
        }
      });

      await test.step("a sweep is compared with both pairs", async () => {
        const swept = [...configs.centroid, "--sweep", "epochs=2,3,5", "--detach"];
        const sweep = await train("sweep", ...swept);
        await page.goto(own.at("/"));
        await seesCard("sweep", /=2doneEpoch 2 of 2.*=3doneEpoch 3 of 3.*=5doneEpoch 5 of 5/);
        await inspect("model_cards");
        await page.goto(own.at(`/compare?jobs=${split.id},${serial.id},${sweep.id}`));
        await browser.sees("Models", /split: centroiddonegpu-.Epoch 4 of 40\.4000/);
        await browser.sees("Models", /sweep: epochs=5donegpu-.Epoch 5 of 50\.3500/);
        await browser.sees("Metrics", /(: [\w=]+0\.19 px0\.25 px0\.527.*){7}/);
        await browser.sees("Comparison", `Results${stage.results}`);
        await browser.sees("Validation loss", /split: centroid.*serial: centered.*sweep: epochs=5/);
        await seesPreviews(7);
        await inspect("model_comparison");
      });

      const endSweep = await hold("centroid");
      const held = await train("held", ...configs.centroid, "--sweep", "epochs=4,5,6");
      await test.step("a colleague sees a sweep's waiting model as a task, and not as a video", async () => {
        const invite = await endsWith(stage.lab.start(["invite", "--for", "bob", "--json"]), 0);
        const colleague = await startDashboard(stage, [], {
          SLEAP_RTC_INVITE: JSON.parse(invite.stdout).invite,
          SLEAP_RTC_HOME: join(stage.folder, "bob"),
        });
        await page.goto(colleague.at(`/jobs/${held.id}`));
        await browser.sees("Models", /(running.*Epoch 3.*){2}/);
        await browser.sees("Tasks", /Task \dqueued/);
      });

      const modelLink = (state: string) =>
        page.locator("#models tr", { hasText: state }).getByRole("link").first();
      await test.step("a model that is cancelled in the queue is no longer awaited", async () => {
        await page.goto(own.at(`/jobs/${held.id}`));
        await browser.sees("Models", /(running.*Epoch 3.*){2}/);
        await modelLink("queued").click();
        await browser.sees("Log", "has not started yet");
        page.once("dialog", (dialog) => dialog.accept());
        await page.getByRole("button", { name: "Cancel" }).click();
        await browser.sees("Log", "never ran");
      });

      await test.step("a job on a frozen worker has not ended, and can be cancelled", async () => {
        await page.goBack();
        await modelLink("gpu-b").click();
        await page.getByRole("button", { name: "Stop" }).waitFor();
        // An image that is still on its way from that worker would fail.
        await seesPreviews(1);
        const frozen = workers[1]?.program;
        frozen?.signal("SIGSTOP");
        const hasText = /gpu-b cannot be reached(?!.*(Stop|Rerun)).*Cancel/;
        await page.locator("#state", { hasText }).waitFor().finally(() =>
          frozen?.signal("SIGCONT")
        );
      });
      await endSweep();
      await held.program.exited(HANG_MS);

      deepEqual(browser.complaints, []);
    }),
});
