/**
 * Runs the `console` blocks of the manual, and compares their output with what the pages show. Each
 * page with such a block needs a scene below, which prepares its files and computers. The pages about
 * real models share one scene, so that the tutorial's model is trained only once.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import { z } from "zod";
import type { Program } from "../../../lib/demo/lab/program.ts";
import {
  type ConsoleExample,
  consoleExamples,
  type Page,
  sectionOutput,
} from "../docs/markdown.ts";
import { PAGES, ROOT } from "../docs/pages.ts";
import { assertShown, isShown, MODEL_FIGURES, type Varying } from "../docs/shown_output.ts";
import { lacks } from "../../requirements.ts";
import { fullSizeTest } from "../../support/test_size.ts";
import { HANG_MS, LONG_HANG_MS, waitFor } from "./harness/condition.ts";
import { copyTrainer } from "./harness/copy_trainer.ts";
import { allowOtherComputers } from "./harness/sandbox_consent.ts";
import { slowTrainer } from "./harness/slow_trainer.ts";
import { endsWith } from "./harness/stage.ts";
import { standInSlurm } from "./harness/stand_in_slurm.ts";
import { printed, PRIVATE_ADDRESS, Terminals } from "./harness/terminals.ts";

/** What the manual calls the reader's current folder. */
const SHOWN_FOLDER = "/home/ann/project";
const KEEPS_RUNNING = /^sleap-rtc (up|signal|worker|pool)\b/;
const LOOPBACK = PRIVATE_ADDRESS.join(" ");
const DEMO_WORKER = "--runner demo --name gpu-1 --gpu-memory 24000 --no-direct";
const SAMPLE = "animal.pkg.slp";
const ANN = "--for ann --role user --output ann.invite";
/** These pages continue each other's project, in this order. */
const STUDY_PAGES = ["docs/first_model.md", "docs/tracking.md", "docs/training.md"];
const PROOFREADING_PAGE = "docs/proofreading.md";
const TABLES_PAGE = "docs/tables.md";

// The tutorial's models are so small that a second thread only competes with the other tests.
Deno.env.set("OMP_NUM_THREADS", "1");

const modelsSchema = z.object({
  models: z.array(
    z.object({ run_name: z.string().nullable(), error_median_px: z.number().nullable() }),
  ),
});

/** Types one documented command on the right computer, and returns its process. */
type Reader = (command: string) => Program | Promise<Program>;
/** Prepares a page's examples. `lab` owns the room, and `laptop` is a member's computer. */
type Scene = (lab: Terminals, laptop: Terminals) => Reader | Promise<Reader>;

const SCENES: Readonly<Record<string, Scene>> = {
  "CONTRIBUTING.md": async (lab) => {
    await printed(lab.type(`sleap-rtc up ${DEMO_WORKER} ${LOOPBACK}`), /Worker gpu-1 ready/);
    return (command) => lab.type(command);
  },
  "docs/files.md": async (lab, laptop) => {
    const trainer = await copyTrainer(lab.cwd);
    await startLab(lab, laptop, `${DEMO_WORKER} ${trainer.join(" ")} --untried`);
    for (const name of ["flies.slp", "flies.mp4"]) {
      await Deno.copyFile(join(ROOT, "tests/fixtures", name), join(laptop.cwd, name));
    }
    return (command) => laptop.type(command);
  },
  "docs/install.md": (_, laptop) => (command) => laptop.type(command),
  "docs/jobs.md": sampleScene,
  "docs/lab_setup.md": (lab, laptop) => async (command) => {
    if (command.startsWith("sleap-rtc up")) {
      return lab.typeOnTerminal(command.replace("--install-trainer", `${DEMO_WORKER} ${LOOPBACK}`));
    }
    if (!command.startsWith("sleap-rtc join")) return lab.type(command);
    await Deno.copyFile(join(lab.cwd, "ann.invite"), join(laptop.cwd, "ann.invite"));
    return laptop.type(command);
  },
  "docs/scripting.md": sampleScene,
  "docs/server_deployment.md": (lab) => {
    let address = "";
    return async (command) => {
      if (!KEEPS_RUNNING.test(command)) return lab.type(command.replace(/http:\S+:8080/, address));
      const server = lab.type(`${command} ${LOOPBACK}`);
      address = await printed(server, /http:\/\/127\.0\.0\.1:\d+/);
      return server;
    };
  },
  "docs/sharing.md": async (lab, laptop) => {
    await sampleScene(lab, laptop);
    await endsWith(laptop.type(`sleap-rtc train ${SAMPLE} --runner demo --epochs 1`), 0);
    return (command) => (command.includes("--high") ? lab : laptop).type(command);
  },
  "docs/slurm.md": async (lab) => {
    const server = lab.type(`sleap-rtc signal ${LOOPBACK}`);
    const address = await printed(server, /http:\/\/127\.0\.0\.1:\d+/);
    const folder = join(lab.cwd, "bin");
    const { env } = await standInSlurm(folder);
    await slowTrainer({ folder });
    return (command) => lab.type(command.replace(/http:\S+:8080/, address), env);
  },
  "docs/troubleshooting.md": async (lab, laptop) => {
    const type = await sampleScene(lab, laptop);
    await endsWith(lab.type("sleap-rtc drain --name gpu-1 --reason 'New driver on Friday'"), 0);
    await endsWith(
      laptop.type(`sleap-rtc train ${SAMPLE} --runner demo --run-name first --detach`),
      0,
    );
    const why = () => laptop.run(["sleap-rtc", "why", "first"]);
    await waitFor("its place in the queue", async () => (await why()).includes("next in line"));
    return type;
  },
  "docs/worker_deployment.md": async (lab, laptop) => {
    await startLab(lab, laptop);
    return (command) => lab.type(command.replace(/ worker /, "$&--runner demo --no-direct "));
  },
};

/** A lab, and a laptop that has the demo's labels. */
async function sampleScene(lab: Terminals, laptop: Terminals): Promise<Reader> {
  await startLab(lab, laptop);
  await endsWith(laptop.type(`sleap-rtc demo --sample ${SAMPLE}`), 0);
  return (command) => laptop.type(command);
}

/** Starts a lab with the real sleap-nn. Returns the command that draws the mice. */
async function startRealLab(lab: Terminals, laptop: Terminals): Promise<string> {
  const trainer = `--sleap-nn "${programPath("SLEAP_NN")}" --untried`;
  await startLab(lab, laptop, `${trainer} --name gpu-1 --gpu-memory 0 --no-direct`);
  return `"${programPath("SLEAP_PYTHON")}" "${join(ROOT, "docs/mouse_study.py")}"`;
}

/** A laptop that has the drawn study and the tutorial's scripts. */
async function studyScene(lab: Terminals, laptop: Terminals): Promise<Reader> {
  const drawing = await startRealLab(lab, laptop);
  await Deno.copyFile(join(lab.cwd, "ann.invite"), join(laptop.cwd, "ann.invite"));
  await endsWith(laptop.type(drawing), 0);
  for (const { language, text } of pageAt("docs/first_model.md").blocks) {
    if (language !== "python") continue;
    const name = /^# (\w+\.py)\n/.exec(text)?.[1] ?? assert.fail(`No file name in: ${text}`);
    await Deno.writeTextFile(join(laptop.cwd, name), text);
  }
  return async (command) => {
    if (command.startsWith("sleap-rtc train mice.slp fixes.slp")) {
      await endsWith(laptop.type(`${drawing} --correct fixes.slp`), 0);
    }
    return laptop.type(command.replace(/^python /, () => `"${programPath("MOVEMENT_PYTHON")}" `));
  };
}

function programPath(variable: string): string {
  return Deno.env.get(variable) ?? assert.fail(`Set ${variable}.`);
}

function pageAt(path: string): Page {
  return PAGES.get(path) ?? assert.fail(`${path} is not a page of the manual.`);
}

/** Starts a lab with one worker, and lets the laptop join it as ann. */
async function startLab(lab: Terminals, laptop: Terminals, worker = DEMO_WORKER): Promise<void> {
  await allowOtherComputers(join(lab.cwd, "home"));
  const up = lab.type(`sleap-rtc up --room-name our-lab ${worker} ${LOOPBACK}`);
  await printed(up, /To invite someone: /);
  assert.doesNotMatch(up.text.stdout, /sleap1\./, "Output that is not a terminal has no invite");
  await endsWith(lab.type(`sleap-rtc invite ${ANN}`), 0);
  await endsWith(laptop.type(`sleap-rtc join ${join(lab.cwd, "ann.invite")}`), 0);
}

/** How the examples of a page are run and compared. */
interface Reading {
  readonly type: Reader;
  /** The folders that the manual calls {@linkcode SHOWN_FOLDER}. */
  readonly folders: readonly string[];
  readonly varying?: Varying;
  readonly limitMs?: number;
}

async function checkExample(
  { command, output }: ConsoleExample,
  { type, folders, varying, limitMs = HANG_MS }: Reading,
): Promise<void> {
  const program = await type(command);
  const text = () =>
    folders.reduce((rest, folder) => rest.replaceAll(folder, SHOWN_FOLDER), program.text.stdout);
  if (KEEPS_RUNNING.test(command)) {
    await waitFor("its output", () => isShown(output, text()))
      .catch(() => assertShown(output, text()));
  } else {
    const { success } = await program.exited(limitMs);
    assertShown(output, text(), varying);
    assert.equal(success, !/^Error: /m.test(output), text());
  }
}

for (const [path, page] of PAGES) {
  const examples = consoleExamples(page);
  if (examples.length === 0 || [...STUDY_PAGES, PROOFREADING_PAGE, TABLES_PAGE].includes(path)) {
    continue;
  }
  Deno.test(`e2e: ${path} shows what its commands print`, { ignore: lacks("jq") }, async (test) => {
    const scene = SCENES[path] ?? assert.fail(`Add a scene for ${path} to this file.`);
    await using lab = new Terminals();
    await using laptop = new Terminals();
    const reading = { type: await scene(lab, laptop), folders: [lab.cwd, laptop.cwd] };
    for (const example of examples) {
      await test.step(example.command, () => checkExample(example, reading));
    }
  });
}

// It trains five models. `trainer/loop_slow_test.ts` takes the same steps with smaller ones.
fullSizeTest({
  name: "e2e: the tutorial and its guides show what the real sleap-nn gives",
  ignore: lacks("sleap-nn", "sleap-io", "movement"),
}, async (test) => {
  await using lab = new Terminals();
  await using laptop = new Terminals();
  const reading = {
    type: await studyScene(lab, laptop),
    folders: [laptop.cwd],
    varying: MODEL_FIGURES,
    limitMs: LONG_HANG_MS,
  };
  for (const example of STUDY_PAGES.map(pageAt).flatMap(consoleExamples)) {
    await test.step(example.command, () => checkExample(example, reading));
  }
  await test.step("the second model has the lower error", async () => {
    const { models } = modelsSchema.parse(
      JSON.parse(await laptop.run(["sleap-rtc", "models", "--local", "--json"])),
    );
    const errorOf = (name: string) =>
      models.find(({ run_name }) => run_name === name)?.error_median_px ??
        assert.fail(`The model ${name} has no error.`);
    assert.ok(errorOf("second") < errorOf("first"), JSON.stringify(models));
  });
});

Deno.test("e2e: the guides to proofreading and tables find a swap, and export its correction", {
  ignore: lacks("sleap-nn", "sleap-io"),
}, async (test) => {
  await using lab = new Terminals();
  await using laptop = new Terminals();
  const drawing = await startRealLab(lab, laptop);
  await endsWith(laptop.type(`${drawing} --crossing`), 0);
  const copy = "proofread/crossing.predictions";
  await using newcomer = new Terminals();
  await endsWith(newcomer.type(`mkdir pilot && cd pilot && ${drawing} --crossing`), 0);
  const run = (example: ConsoleExample) =>
    test.step(
      example.command,
      () =>
        checkExample(example, {
          type: (line) => (line.includes(" pilot") ? newcomer : laptop).type(line),
          folders: [laptop.cwd],
          limitMs: LONG_HANG_MS,
        }),
    );
  for (const example of consoleExamples(pageAt(PROOFREADING_PAGE))) {
    if (example.command.startsWith("sleap-rtc export")) {
      await endsWith(laptop.type(`${drawing} --transpose ${copy}.slp`), 0);
    }
    await run(example);
  }
  const table = await Deno.readTextFile(join(laptop.cwd, "tables/videos/crossing.csv"));
  const [head = [], ...rows] = table.split("\n").map((line) => line.split(","));
  const path = rows.filter(([track]) => track === "track_0").map((row) =>
    Number(row[head.indexOf("body.y")])
  );
  assert.equal(path.length, 180);
  assert.deepEqual(path, path.toSorted((one, other) => other - one), "That mouse never turns back");
  await Deno.remove(join(laptop.cwd, "tables"), { recursive: true });
  for (const example of consoleExamples(pageAt(TABLES_PAGE))) {
    if (example.output.includes("Choose one")) {
      await endsWith(laptop.type(`cp ${copy}.slp "${copy} copy.slp"`), 0);
      await endsWith(laptop.type(`${drawing} --transpose "${copy} copy.slp" --at 150`), 0);
    }
    await run(example);
  }
  const recipe = pageAt(TABLES_PAGE).blocks.find(({ language }) => language === "python");
  await Deno.writeTextFile(join(laptop.cwd, "combined.py"), recipe?.text ?? "");
  const times = await endsWith(laptop.type(`"${programPath("SLEAP_PYTHON")}" combined.py`), 0);
  assert.match(times.stdout, /^videos\/crossing +track_0 +5\.966667$/m);
  const again = await endsWith(laptop.type("sleap-rtc review --swaps --output proofread"), 0);
  assert.match(again.stdout, /Kept 2 existing files/, "The export does not hide the study");
});

Deno.test("e2e: the README shows what the demo prints", async () => {
  await using terminals = new Terminals();
  assertShown(sectionOutput("README.md", "sleap-rtc"), await terminals.run(["sleap-rtc", "demo"]));
});
