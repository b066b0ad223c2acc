/** Tests the dashboard's player, downloads and shared link in a real browser. */

import { deepEqual, doesNotMatch, equal, fail, match, notEqual, ok } from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import { writeSamplePackage } from "../../../lib/sleap/labels/sample/label_writer.ts";
import type { VideoMeasures } from "../../../lib/sleap/quality/quality_record.ts";
import { QUALITY_NAME } from "../../../lib/sleap/runner/result_files.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { posesOf, writeTables } from "../../sleap/labels/label_tables.ts";
import { unzip } from "../../web/unzip.ts";
import { CHROMIUM } from "./harness/browser.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { sparePort } from "./harness/daemon.ts";
import { startDashboard } from "./harness/dashboard.ts";
import { DrivenBrowser } from "./harness/driven_browser.ts";
import { poseTrainer } from "./harness/pose_trainer.ts";
import { startReverseProxy } from "./harness/reverse_proxy.ts";
import { slowTraining } from "./harness/slow_trainer.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";

const LONG_FRAMES = 50_000;
const LONG_TRACKS = 400;
const LONG_NAME = "cohort2.220516_093004.Camera0.open_field.both_flies.project.slp";
const HOSTILE = "<img src=x onerror=alert(1)>.mp4";

/** The second track has been renamed since, and the eighth is not in the predictions. */
const SWAPS: VideoMeasures["possible_swaps"] = {
  count: 4,
  frames: 17,
  places: [
    { kind: "contact", range: [20, 22], rank: 3, frame: 21, tracks: [{ index: 7, name: HOSTILE }] },
    {
      kind: "contact",
      range: [25, 26],
      rank: 2,
      frame: 25,
      tracks: [{ index: 0, name: "track_0" }],
    },
    { kind: "crossing", range: [50, 51], rank: 1, frame: 51, tracks: [{ index: 1, name: "male" }] },
  ],
};

/** The parts of the player that are hidden, or at least partly outside the window. */
const OUT_OF_VIEW = `[...document.querySelectorAll(".viewport, .visit, .swaps, .toolbar button")]
  .filter((part) => {
    const { left, width, top, bottom } = part.getBoundingClientRect();
    return [top + 2, bottom - 2].some((y) => !part.contains(document.elementFromPoint(left + width / 2, y)));
  }).map((part) => part.textContent)`;

/** The number that the bars of `dropped.mp4` spell on the canvas, and the frame of the skeletons. */
const ON_SCREEN = `(() => {
  const { data } = document.querySelector(".stage canvas").getContext("2d").getImageData(0, 2, 64, 1);
  const bits = [0, 1, 2, 3, 4, 5, 6, 7].map((bit) => (data[4 * (8 * bit + 4)] > 128) << bit);
  const label = document.querySelector(".stage svg").ariaLabel;
  return [bits.reduce((sum, bit) => sum + bit), Number(/\\d+/.exec(label))];
})()`;

/** The words in tables that are short, and yet spread over several lines. */
const BROKEN_WORDS = `[...document.querySelectorAll("th, td")].flatMap((cell) => {
  const [walker, broken] = [document.createTreeWalker(cell, NodeFilter.SHOW_TEXT), []];
  for (let node; node = walker.nextNode();) {
    for (const { 0: word, index } of node.data.matchAll(/\\w+/g)) {
      const range = new Range();
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      if (range.getClientRects().length > 1) broken.push(word);
    }
  }
  return broken;
})`;

/** Gives `long.mp4` one animal whose head has the frame's number as its x, in many short tracks. */
async function canLongVideo({ folder }: Stage): Promise<void> {
  const numbers = (length: number, value: (at: number) => number) =>
    Array.from({ length }, (_, at) => value(at));
  const { frames = {}, instances } = posesOf(Array.from({ length: LONG_FRAMES }, () => "p"));
  await Deno.mkdir(join(folder, "canned", "long.mp4"), { recursive: true });
  await writeTables(join(folder, "canned", "long.mp4", "predictions.slp"), {
    videos: [{
      filename: "long.mp4",
      backend: { filename: "long.mp4", shape: [LONG_FRAMES, 64, 64, 1] },
    }],
    tables: {
      frames,
      instances: {
        ...instances,
        frame_id: numbers(LONG_FRAMES, (at) => at),
        track: numbers(LONG_FRAMES, (at) => Math.floor(at * LONG_TRACKS / LONG_FRAMES)),
        skeleton: numbers(LONG_FRAMES, () => 0),
        point_id_start: numbers(LONG_FRAMES, (at) => 2 * at),
        point_id_end: numbers(LONG_FRAMES, (at) => 2 * at + 2),
      },
      pred_points: {
        x: numbers(2 * LONG_FRAMES, (at) => at % 2 ? 9 : at / 2),
        y: numbers(2 * LONG_FRAMES, () => 30),
        visible: numbers(2 * LONG_FRAMES, () => 1),
      },
    },
  });
}

/** Gives the project a user's labels that lack the shape of their video, as those of SLEAP 1.4 do. */
async function canOldLabels({ folder }: Stage): Promise<void> {
  const { frames = {}, instances } = posesOf(["u"]);
  await Deno.mkdir(join(folder, "canned", "project.slp"), { recursive: true });
  await writeTables(join(folder, "canned", "project.slp", "predictions.slp"), {
    videos: [{ backend: { filename: "videos/arena.mp4" } }],
    tables: {
      frames,
      instances: {
        ...instances,
        frame_id: [0],
        track: [-1],
        skeleton: [0],
        point_id_start: [0],
        point_id_end: [2],
      },
      points: { x: [20, 10], y: [30, 30], visible: [1, 1] },
    },
  });
}

/** Gives a video the measurements of a worker, with a blank picture in `ranges`. */
async function canQuality(
  { folder }: Stage,
  name: string,
  { score, ranges = [], swaps }: {
    score: number;
    ranges?: [number, number][];
    swaps?: typeof SWAPS;
  },
): Promise<void> {
  const none = { frames: 0, ranges: [] };
  const video: VideoMeasures = {
    name,
    index: 0,
    frames_expected: 100,
    frames_read: 100,
    stop: 100,
    is_file_cut: false,
    animals_per_frame: 2,
    animal_counts: [{ animals: 2, frames: 100, ranges: [[0, 99]] }],
    missing_points: 0,
    score_mean: score,
    score_p5: score,
    low_scores: none,
    body_px: 10,
    jumps: null,
    tracks: 0,
    track_breaks: null,
    possible_swaps: swaps,
    picture: {
      width: 64,
      height: 64,
      brightness: 100,
      sharpness: 1,
      frozen: none,
      blank: { frames: ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0), ranges },
    },
  };
  await Deno.mkdir(join(folder, "canned", name), { recursive: true });
  await Deno.writeTextFile(
    join(folder, "canned", name, QUALITY_NAME),
    JSON.stringify({ format: 1, videos: [video] }),
  );
}

async function inviteFor({ lab }: Stage, name: string): Promise<Record<string, string>> {
  const invite = lab.start(["invite", "--for", name, "--role", "user", "--json"]);
  return { SLEAP_RTC_INVITE: JSON.parse((await endsWith(invite, 0, HANG_MS)).stdout).invite };
}

Deno.test({
  name: "e2e: the dashboard plays and saves results, and shares what its invite may see",
  ignore: CHROMIUM === undefined,
  fn: (test) =>
    onStage("auto", async (stage) => {
      const { lab, folder } = stage;
      await using browser = await DrivenBrowser.launch();
      const { page } = browser;
      const click = (name: string) => page.getByRole("button", { name, exact: true }).click();
      const open = (name: string) => page.getByRole("link", { name, exact: true }).click();
      const holds = (condition: string) =>
        eventually(condition, async () =>
          await page.evaluate(condition) === true || undefined, HANG_MS);
      const seesFrame = (frame: number) =>
        holds(`String(${ON_SCREEN}) === "${frame},${frame}"`);
      const goTo = async (frame: number) => {
        await page.getByLabel("Go to frame").fill(String(frame));
        await page.keyboard.press("Enter");
      };
      const stopsAt = async (frame: number) => {
        await page.getByRole("button", { name: "Play", exact: true }).waitFor();
        await seesFrame(frame);
      };
      const save = async (name: string | RegExp) => {
        const [download] = await Promise.all([
          page.waitForEvent("download"),
          page.locator("#files").getByRole("link", { name }).click(),
        ]);
        return {
          name: download.suggestedFilename(),
          bytes: await Deno.readFile(await download.path()),
        };
      };
      const boxOf = async (selector: string) => {
        const box = await page.locator(selector).first().boundingBox();
        ok(box, selector);
        return { ...box, middle: [box.x + box.width / 2, box.y + box.height / 2] as const };
      };
      const seesZoom = (zoom: number) =>
        eventually(`a zoom of ${zoom}`, async () => {
          const picture = await boxOf(".stage");
          const screen = await boxOf(".viewport");
          const shown = Math.max(picture.width / screen.width, picture.height / screen.height);
          return Math.abs(shown - zoom) < 0.02 || undefined;
        }, HANG_MS);
      const inspect = async (name: string) => {
        for (const screen of ["phone", "laptop"] as const) {
          await browser.use(screen);
          await browser.shoot(`${name}_${screen}`);
          if (screen === "phone") {
            deepEqual(await browser.flaws(), [], name);
          }
        }
      };

      await stage.worker("gpu", await poseTrainer(stage));
      await canLongVideo(stage);
      await canQuality(stage, "clean.mp4", { score: 0.8, swaps: SWAPS });
      await canQuality(stage, "onerror", { score: 0.9, ranges: [[60, 79], [10, 14]] });
      await Deno.writeTextFile(join(folder, "canned", "clean.mp4", "predictions.csv"), "x,y\n");
      await canOldLabels(stage);
      await Deno.mkdir(join(folder, "videos"));
      await Deno.copyFile(fixture("dropped.mp4"), join(folder, "videos", "arena.mp4"));
      await Deno.copyFile(fixture("predictions.slp"), join(folder, LONG_NAME));
      const videos = {
        "clean.mp4": "dropped.mp4",
        [HOSTILE]: "dropped.mp4",
        "long.mp4": "undecodable.mp4",
        "broken.mp4": "flies.mp4",
      };
      for (const [name, source] of Object.entries(videos)) {
        await Deno.copyFile(fixture(source), join(folder, name));
      }
      const ann = await inviteFor(stage, "ann");
      for (const [seed, name] of ["mon.pkg.slp", "tue.pkg.slp"].entries()) {
        await writeSamplePackage(join(folder, name), { frames: 4, seed, width: 32, height: 32 });
      }
      const train = ["train", "mon.pkg.slp", "tue.pkg.slp", "--output", stage.results];
      await endsWith(
        lab.start([...train, ...await slowTraining(stage, 2, "mice")], ann),
        0,
        HANG_MS,
      );
      const track = [
        "track",
        ...Object.keys(videos),
        "--model",
        stage.results,
        "--run-name",
        "day1",
      ];
      await lab.start(track, ann).exited(HANG_MS);
      const labels = ["track", LONG_NAME, "--video-index", "0", "--model", stage.results];
      await endsWith(lab.start(labels, ann), 0, HANG_MS);
      const share = (env: Record<string, string>, port = sparePort()) =>
        startDashboard(stage, ["--share", "--host", "127.0.0.1", "--port", String(port)], env);
      const [own, remote] = await Promise.all([
        startDashboard(stage, [], ann),
        startDashboard(stage, [], { ...ann, SLEAP_RTC_HOME: join(folder, "server") }),
      ]);
      const publish = ["models", "publish", stage.results, "--as", "shared-v1"];
      await endsWith(lab.start(publish, ann), 0, HANG_MS);
      await page.goto(own.at("/"));
      await browser.sees("Models", /shared-v1.*published by ann, on 1 worker/);
      await browser.sees("Models", "this computer");
      await inspect("models");

      await test.step("a long name leaves the other words of the job table whole", async () => {
        await browser.sees("Jobs", "both_flies");
        for (const width of [1_920, 1_400, 1_280, 1_152, 800]) {
          await page.setViewportSize({ width, height: 900 });
          deepEqual(await page.evaluate(BROKEN_WORDS), [], `at ${width}`);
          const table = await boxOf("#jobs table");
          const panel = await boxOf("#jobs");
          ok(table.width < panel.width, `at ${width}`);
        }
        await browser.use("laptop");
      });

      await test.step("labels play with their video", async () => {
        await page.getByRole("link", { name: "both_flies" }).click();
        await browser.sees(
          "Predictions",
          /Frame 0 of 100, 1 animal.*User labels are shown in 1 frame/,
        );
        await goTo(42);
        await seesFrame(42);
        doesNotMatch(
          await page.locator("#predictions").innerText(),
          /Skeletons only|worker's copy/,
        );
        const saved = join(folder, "predictions");
        const name = [...Deno.readDirSync(saved)].find(({ name }) =>
          /both_flies.*\.slp$/.test(name)
        )?.name;
        const path = join(saved, name ?? fail("The predictions were not saved"));
        await Deno.copyFile(fixture("predictions.slp"), path);
        await page.reload();
        await browser.sees("Predictions", /Frame \d+ of/);
        doesNotMatch(await page.locator("#predictions").innerText(), /User labels|worker's copy/);
        await Deno.rename(path, `${path}.moved`);
        await page.reload();
        await browser.sees("Predictions", "the worker's copy, without your edits");
        await page.goBack();
      });

      await test.step("a flagged batch is flagged in the list of jobs", async () => {
        await page.getByLabel("Filter jobs").fill("flagged");
        await browser.sees("Jobs", /day1.*failed, flagged.*3\/4 done, 1 failed, 1 flagged/);
        equal(await page.locator("#jobs tbody tr").count(), 1);
      });

      await open("day1");
      await browser.sees("Videos", "long.mp4");
      const id = page.url().split("/").at(-1) ?? "";
      const batch = `/jobs/${id}`;

      await test.step("a batch is sorted by its flags, or by score", async () => {
        const names = () => page.locator("#tasks a").allTextContents();
        await browser.sees(
          "Videos",
          /1 of 2 flagged, 2 not measured.*blank.*no flags.*not measured/,
        );
        deepEqual(await names(), ["broken.mp4", HOSTILE, "clean.mp4", "long.mp4"]);
        await browser.sees("Videos", "Accuracy itself is not checked");
        await inspect("quality");
        await page.getByLabel("Order").selectOption("Lowest score first");
        await browser.sees("Videos", /Details\s*clean.mp4done0.800.*onerror.*done, flagged0.900/);
      });

      await test.step("picture and skeletons agree despite dropped frames and wide pixels", async () => {
        await open(HOSTILE);
        await page.getByRole("heading", { name: HOSTILE }).waitFor();
        await page.locator("#state").getByText("done, flagged").waitFor();
        await click("Frames 60–79");
        await seesFrame(60);
        equal(await page.locator(".flagged").count(), 2);
        await browser.sees("Quality", /blank.*Frames read100 of 100/);
        for (const frame of [29, 30, 70, 99, 0]) {
          await goTo(frame);
          await seesFrame(frame);
        }
        const { width = 0, height = 1 } = await page.locator(".stage").boundingBox() ?? {};
        equal(Math.round(30 * width / height), 40);
        await page.locator('.bones[d="M20.5,16L11.5,20"]').waitFor({ state: "attached" });
        doesNotMatch(await page.locator("#predictions").innerText(), /Skeletons only|line up/);
      });

      await test.step("the keyboard steps and plays, and every frame on screen has its own poses", async () => {
        await page.getByLabel("Timeline").focus();
        for (const key of ["End", "ArrowLeft", "ArrowLeft"]) await page.keyboard.press(key);
        await seesFrame(97);
        await page.getByLabel("Speed").selectOption("2");
        await page.getByLabel("Timeline").press("Home");
        await seesFrame(0);
        await page.evaluate(`globalThis.seen = [];
          new MutationObserver(() => document.querySelector("video").paused || seen.push(${ON_SCREEN}))
            .observe(document.querySelector(".stage svg"), { attributes: true })`);
        await page.keyboard.press("Space");
        await holds("document.querySelector('video').ended");
        await page.getByRole("button", { name: "Play", exact: true }).waitFor();
        const seen = z.array(z.array(z.number())).parse(await page.evaluate("seen"));
        notEqual(seen.length, 0);
        deepEqual(seen.filter(([picture, poses]) => picture !== poses), []);
        await goTo(41);
        await seesFrame(41);
        await inspect("player");
      });

      await test.step("the wheel, the mouse and the keys zoom and pan", async () => {
        await page.locator(".viewport").scrollIntoViewIfNeeded();
        const [x, y] = (await boxOf(".viewport")).middle;
        await page.mouse.move(x, y);
        for (let notch = 0; notch < 4; notch++) await page.mouse.wheel(0, -120);
        await seesZoom(4);
        const before = await boxOf(".stage");
        await page.mouse.down();
        await page.mouse.move(x + 60, y - 40, { steps: 3 });
        await page.mouse.up();
        const dragged = await boxOf(".stage");
        deepEqual([dragged.x - before.x, dragged.y - before.y].map(Math.round), [60, -40]);
        await page.keyboard.press("Shift+ArrowRight");
        ok((await boxOf(".stage")).x < dragged.x);
        for (const key of ["+", "+"]) await page.keyboard.press(key);
        await seesZoom(8);
        await page.keyboard.press("0");
        await seesZoom(1);
        await seesFrame(41);
      });

      await test.step("two fingers zoom, and one then pans", async () => {
        await browser.use("phone");
        await page.locator(".viewport").scrollIntoViewIfNeeded();
        const session = await page.context().newCDPSession(page);
        await session.send("Emulation.setTouchEmulationEnabled", { enabled: true });
        const [x, y] = (await boxOf(".viewport")).middle;
        const swipe = async (...moves: number[][]) => {
          for (const [index, offsets] of moves.entries()) {
            await session.send("Input.dispatchTouchEvent", {
              type: index === 0 ? "touchStart" : "touchMove",
              touchPoints: offsets.map((offset, id) => ({ id, x, y: y + offset })),
            });
          }
          await session.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [] });
        };
        await swipe([-20, 20], [-40, 40], [-60, 60]);
        await seesZoom(3);
        const before = await boxOf(".stage");
        await swipe([0], [25], [50]);
        equal(Math.round((await boxOf(".stage")).y - before.y), 50);
        await session.detach();
        await browser.use("laptop");
        await click("Fit");
      });

      await test.step("a clicked animal stays in view, and its track is named", async () => {
        await page.locator(".viewport").scrollIntoViewIfNeeded();
        await page.mouse.click(...(await boxOf(".stage g:nth-child(2) .bones")).middle);
        await browser.sees("Predictions", "Following track_1");
        for (let step = 0; step < 6; step++) await page.keyboard.press("+");
        for (const frame of [7, 59, 98]) {
          await goTo(frame);
          await seesFrame(frame);
          const [x, y] = (await boxOf(".stage g:nth-child(2) .bones")).middle;
          const { middle, height } = await boxOf(".viewport");
          ok(Math.hypot(x - middle[0], y - middle[1]) < 0.12 * height, `frame ${frame}`);
        }
        deepEqual(await page.locator(".stage .name").allTextContents(), ["track_0", "track_1"]);
        await click("track_2");
        await seesFrame(0);
        await page.keyboard.press("ArrowRight");
        await browser.sees("Predictions", "Following track_2, not in this frame");
        await page.keyboard.press("Escape");
        await page.locator(".following").waitFor({ state: "detached" });
      });

      await test.step("steps lead from one place to check to the next, also in full screen", async () => {
        await click("Full screen");
        await holds("document.fullscreenElement?.matches('.player.full')");
        await click("Next place");
        await stopsAt(22);
        await page.keyboard.press("n");
        await browser.sees("Predictions", /Flagged stretch 2 of 2: .*blank.*Frames 60–79/);
        await page.keyboard.press("p");
        await stopsAt(22);
        await page.keyboard.press("f");
        await holds("!document.fullscreenElement && !document.querySelector('.full')");
        // An iPhone has no full screen for a part of a page.
        await page.evaluate(
          "Object.defineProperty(document, 'fullscreenEnabled', { value: false }).title",
        );
        await page.keyboard.press("f");
        equal((await boxOf(".player.full")).width, page.viewportSize()?.width);
        await page.keyboard.press("Escape");
        await page.locator(".full").waitFor({ state: "detached" });
      });

      await test.step("a video is served in ranges, and files only by number", async () => {
        const task = new URL(page.url()).pathname.split("/").at(-1);
        const part = await own.request(`${task}/video`, { headers: { range: "bytes=4-7" } });
        deepEqual([part.status, await part.text()], [206, "ftyp"]);
        for (const path of ["files/99", "files/..%2Fconfig.yaml", "poses/x", "images/length"]) {
          equal(await own.status("GET", `${task}/${path}`), 404, path);
        }
        const { name, bytes } = await save(/predictions\.slp$/);
        match(name, /onerror.*predictions\.slp$/);
        deepEqual(
          bytes,
          await Deno.readFile(
            join(folder, "predictions", HOSTILE.replace(/mp4$/, "predictions.slp")),
          ),
        );
      });

      await test.step("a long video that cannot be decoded plays as skeletons, a window at a time", async () => {
        const windows: string[] = [];
        page.on(
          "request",
          (request) => windows.push(.../(?<=poses\/)\d+/.exec(request.url()) ?? []),
        );
        await page.goto(own.at(batch));
        await browser.sees("Videos", "1 of 2 flagged, 2 not measured");
        await open("long.mp4");
        await browser.sees("Predictions", "Skeletons only. This browser cannot decode the video");
        await goTo(LONG_FRAMES - 10);
        await page.locator(`.joints[d^="M${LONG_FRAMES - 10},30"]`).waitFor({ state: "attached" });
        await click("Play");
        await browser.sees("Predictions", `Frame ${LONG_FRAMES - 1} of ${LONG_FRAMES}, 1 animal`);
        deepEqual(windows.filter((number) => number !== "1"), ["0", "99"]);
      });

      await test.step("a reload during playback returns to the frame that was on screen", async () => {
        const frame = async () =>
          Number(/\d+/.exec(await page.locator(".toolbar output").innerText()));
        await goTo(1_000);
        await page.waitForURL(/frame=1000$/);
        await click("Play");
        await browser.sees("Predictions", /Frame 1(0[2-9]|[1-9]\d)\d of/);
        const seen = await frame();
        await page.reload();
        ok(await frame() >= seen, `From frame ${seen} back to ${await frame()}`);
        await goTo(LONG_FRAMES - 1);
      });

      await test.step("of hundreds of tracks, those of this frame or of a name can be listed", async () => {
        const listed = page.getByRole("list", { name: "Tracks" }).getByRole("button");
        await browser.sees("Predictions", `${LONG_TRACKS} tracks`);
        equal(await listed.count(), 50);
        await inspect("many_tracks");
        await page.getByLabel("Tracks to list").selectOption("In this frame");
        deepEqual(await listed.allTextContents(), [`Unnamed ${LONG_TRACKS}`]);
        await page.getByLabel("Tracks to list").selectOption("Earliest first");
        await page.getByLabel("Find a track").fill("named 201");
        await listed.click();
        await browser.sees("Predictions", `Frame ${LONG_FRAMES / 2} of`);
      });

      await test.step("the timeline zooms by keys, wheel and fingers, and pans", async () => {
        const shows = (frames: string) =>
          page.getByRole("img", { name: new RegExp(`^Showing frames ${frames}$`) }).waitFor();
        await goTo(30_000);
        for (let step = 0; step < 8; step++) await page.keyboard.press("z");
        await shows("29988 to 30012");
        await page.locator(".ruler").scrollIntoViewIfNeeded();
        const { middle: [x, y], width } = await boxOf(".ruler .strip");
        await page.mouse.click(x + width / 5, y);
        await browser.sees("Predictions", "Frame 30005 of");
        await page.mouse.down();
        await page.mouse.move(x - 0.3 * width, y, { steps: 3 });
        await page.mouse.up();
        await shows("30000 to 30025");
        await click("Show all frames");
        await page.mouse.move(x, y);
        for (let notch = 0; notch < 2; notch++) await page.mouse.wheel(0, -120);
        await shows("12... to 37...");
        const session = await page.context().newCDPSession(page);
        await session.send("Emulation.setTouchEmulationEnabled", { enabled: true });
        const [, fingerY] = (await boxOf(".scrubber")).middle;
        for (
          const [type, offsets] of [["touchStart", [-40, 40]], ["touchMove", [-80, 80]], [
            "touchEnd",
            [],
          ]] as const
        ) {
          const touchPoints = offsets.map((offset, id) => ({ id, x: x + offset, y: fingerY }));
          await session.send("Input.dispatchTouchEvent", { type, touchPoints });
        }
        await shows("18... to 31...");
        await session.detach();
        await browser.sees("Predictions", "Frame 30005 of");
      });

      await test.step("possible swaps are counted with their share of frames, but flag nothing", async () => {
        await page.goto(own.at(batch));
        await browser.sees(
          "Videos",
          /Places to check.*clean.mp4done0.800.*417%.*no flags.*not flags/,
        );
        await open("clean.mp4");
        await browser.sees(
          "Predictions",
          "4 places to check (17% of the frames), 3 of them listed",
        );
        await browser.sees("Quality", /no flags.*Accuracy itself is not checked/);
      });

      await test.step("one key plays a place slowly with its animals, and stops", async () => {
        const named = page.getByRole("list", { name: "Animals concerned" });
        await page.keyboard.press("n");
        await stopsAt(30);
        equal(await named.innerText(), HOSTILE);
        await page.keyboard.press("n");
        await browser.sees("Predictions", "Place 2 of 3: contact");
        for (const key of ["l", "n"]) await page.keyboard.press(key);
        await browser.sees("Predictions", /Place 1 of 3: crossing.*Frames 50–51, rank 1/);
        await stopsAt(59);
        ok(await page.evaluate("document.querySelector('video').playbackRate <= 0.5"));
        equal(await named.innerText(), "track_1");
        deepEqual(await page.locator(".zoomed .stage .name").allTextContents(), ["track_1"]);
        for (const drawn of [".trail", ".dimmed"]) equal(await page.locator(drawn).count(), 1);
        await click("51");
        await seesFrame(51);
        await page.keyboard.press("r");
        await stopsAt(59);
        await click("Fit");
        await inspect("place");
      });

      await test.step("a reload keeps the frame, the place and the order", async () => {
        await goTo(48);
        await page.keyboard.press("ArrowRight");
        await page.waitForURL(/\?frame=49&place=swap1$/);
        await page.reload();
        await browser.sees("Predictions", "Place 1 of 3: crossing");
        await seesFrame(49);
        await page.keyboard.press("n");
        await stopsAt(34);
        await page.goBack();
        equal(new URL(page.url()).pathname, batch);
      });

      await test.step("letters reach the player from another panel, but not from a text field", async () => {
        await browser.sees("Videos", "1 of 2 flagged, 2 not measured");
        await open("clean.mp4");
        await browser.sees("Predictions", "4 places to check");
        await page.getByLabel("Search the log").pressSequentially("no");
        equal(await page.getByLabel("Search the log").inputValue(), "no");
        await page.locator("#state .title").click();
        for (const key of ["ArrowRight", "Space"]) await page.keyboard.press(key);
        await stopsAt(0);
        await page.keyboard.press("n");
        await stopsAt(59);
        await page.keyboard.press("ArrowRight");
        await seesFrame(60);
      });

      await test.step("the player fits a laptop, and a phone that is held sideways", async () => {
        for (const size of [{ width: 1_440, height: 790 }, { width: 844, height: 390 }]) {
          await page.goto("about:blank");
          await page.setViewportSize(size);
          await page.goto(own.at(`${batch}t1?frame=51&place=swap1`));
          await browser.sees("Predictions", "Place 1 of 3");
          await seesFrame(51);
          for (const isFull of [false, true]) {
            deepEqual(await page.evaluate(OUT_OF_VIEW), [], `at ${size.width}`);
            ok((await boxOf(".viewport")).height > 0.55 * size.height);
            await page.keyboard.press("f");
            await page.locator(".full").waitFor({ state: isFull ? "detached" : "visible" });
          }
        }
        await browser.use("laptop");
      });

      await test.step("a downloaded video of a batch links to its exports", async () => {
        await page.goto(own.at(`${batch}t1`));
        const { name, bytes } = await save(/\.csv$/);
        deepEqual([name, new TextDecoder().decode(bytes)], ["clean.predictions.csv", "x,y\n"]);
      });

      await test.step("the player leads to the next video of the searched and sorted table", async () => {
        await page.goto(own.at(batch));
        await browser.sees("Videos", "1 of 2 flagged, 2 not measured");
        await page.getByLabel("Search videos").fill("done");
        for (let clicks = 0; clicks < 2; clicks++) await click("Input");
        deepEqual(await page.locator("#tasks a").allTextContents(), [
          "long.mp4",
          "clean.mp4",
          HOSTILE,
        ]);
        await open("long.mp4");
        await open("Next video");
        await browser.sees("Predictions", "clean.mp4");
      });

      await test.step("Back keeps the table's search and order", async () => {
        for (let steps = 0; steps < 2; steps++) await page.goBack();
        await browser.sees("Videos", /Details\s*long.mp4.*clean.mp4.*onerror/);
        equal(await page.getByLabel("Search videos").inputValue(), "done");
        equal(await page.locator("#tasks a").count(), 3);
      });

      await test.step("a dashboard on another computer plays and saves from the worker", async () => {
        await page.goto(remote.at(batch));
        await browser.sees("Videos", /1 of 2 flagged, 2 not measured.*blank/);
        const { name, bytes } = await save("All results");
        const files = await unzip(bytes);
        equal(name, "day1.zip");
        equal(files.get("not-included.txt"), "broken.mp4: it is failed\n");
        match(files.get("_img src=x onerror=alert(1)_.mp4/predictions.slp") ?? "", /^.HDF/);
        await open("clean.mp4");
        await browser.sees("Predictions", /Frame 0 of 100, 3 animals.*not on the computer/);
        await inspect("skeletons_only");
      });

      deepEqual(browser.complaints, []);

      await test.step("a seek during the loading of the video shows its own frame", async () => {
        for (const frame of [70, 29, 41, 99]) {
          await page.goto("about:blank");
          await page.goto(own.at(`${batch}t1`));
          await goTo(frame);
          await seesFrame(frame);
        }
      });

      await test.step("a shared page has none of its person's finished jobs, and cannot act", async () => {
        const other = await share(ann);
        await page.goto(other.at("/"));
        await browser.sees("Jobs", "No jobs");
        await browser.sees("Models", "shared-v1");
        equal(await page.locator("#trained tbody tr").count(), 1);
        for (
          const path of [
            "",
            "/log",
            "/results",
            "/archive",
            "/quality",
            "t1/video",
            "t1/poses/0",
            "t1/files/0",
          ]
        ) {
          equal(await other.status("GET", `${id}${path}`), 404, path);
        }
        equal(await other.status("POST", `${id}/download`), 405);
        await other.program.end();
      });

      await Deno.mkdir(join(folder, "larva"));
      for (const name of ["a.mp4", "b.mp4"]) {
        await Deno.copyFile(fixture("flies.mp4"), join(folder, "larva", name));
      }
      await endsWith(lab.start(["track", "larva", "--model", stage.results], ann), 0, HANG_MS);
      await test.step("a finished batch offers no rerun that would have to overwrite it", async () => {
        await page.goto(own.at("/"));
        await open("larva");
        await page.getByRole("button", { name: "Download" }).waitFor();
        deepEqual(await page.locator("#state button").allTextContents(), ["Download"]);
        await page.goBack();
        await page.locator("#jobs").getByRole("link", { name: "mice" }).click();
        await page.locator("#state", { hasText: "Inputmon.pkg.slp, tue.pkg.slp" }).waitFor();
      });

      await test.step("behind a proxy, the shared page outlasts a restart", async () => {
        const port = sparePort();
        const first = await share(ann, port);
        await using proxy = startReverseProxy(`http://127.0.0.1:${port}`);
        await page.goto(`${proxy.origin}/${new URL(first.at("/")).hash}`);
        await browser.sees("Models", "shared-v1");
        await Promise.all([
          page.waitForResponse((answer) => answer.status() === 502 && /events/.test(answer.url())),
          first.program.end(),
        ]);
        await page.getByRole("alert").getByText("keeps trying").waitFor();
        doesNotMatch(await page.locator("main").innerText(), /<html>/);
        const second = await share(ann, port);
        await page.locator(".brand .live").waitFor();
        await page.goto("about:blank");
        await second.program.end();
      });

      await test.step("the link lasts across a restart, until it is revoked", async () => {
        const link = async (flag: string) =>
          (await endsWith(lab.start(["dashboard", flag], ann), 0, HANG_MS)).stdout.trim();
        const before = new URL(await link("--link"));
        const shared = await share(ann);
        equal(new URL(shared.at("/")).hash, before.hash);
        await page.goto(shared.at("/"));
        await browser.sees("Models", "shared-v1");
        const after = await link("--revoke-link");
        notEqual(new URL(after).hash, before.hash);
        equal(await shared.status("GET", id), 401);
        await page.getByRole("alert").getByText("no longer valid").waitFor();
        ok(!await page.locator("#trained").isVisible());
        await page.goto(after);
        await browser.sees("Models", "shared-v1");
      });
    }),
});
