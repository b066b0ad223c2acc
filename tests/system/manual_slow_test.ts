/**
 * Runs the `console` blocks of the manual, and compares their output with what the pages show. Each
 * page with such a block needs a scene below, which prepares its files and computers.
 */

import assert from "node:assert/strict";
import { join } from "node:path";
import type { Program } from "../../lib/demo/lab/program.ts";
import { consoleExamples, sectionOutput } from "../docs/markdown.ts";
import { PAGES, ROOT } from "../docs/pages.ts";
import { assertShown, isShown } from "../docs/shown_output.ts";
import { lacks } from "../requirements.ts";
import { HANG_MS, waitFor } from "./harness/condition.ts";
import { copyTrainer } from "./harness/copy_trainer.ts";
import { endsWith } from "./harness/stage.ts";
import { printed, PRIVATE_ADDRESS, Terminals } from "./harness/terminals.ts";

/** What the manual calls the reader's current folder. */
const SHOWN_FOLDER = "/home/ann/project";
const KEEPS_RUNNING = /^sleap-rtc (up|signal|worker)\b/;
const LOOPBACK = PRIVATE_ADDRESS.join(" ");
const DEMO_WORKER = "--runner demo --name gpu-1 --gpu-memory 24000 --no-direct";
const SAMPLE = "animal.pkg.slp";
const ANN = "--for ann --role user --output ann.invite";

/** Types one documented command on the right computer, and returns its process. */
type Reader = (command: string) => Program | Promise<Program>;
/** Prepares a page's examples. `lab` owns the room, and `laptop` is a member's computer. */
type Scene = (lab: Terminals, laptop: Terminals) => Reader | Promise<Reader>;

const SCENES: Readonly<Record<string, Scene>> = {
  "docs/files.md": async (lab, laptop) => {
    const trainer = await copyTrainer(lab.cwd);
    await startLab(lab, laptop, `${trainer.join(" ")} --untried`);
    for (const name of ["flies.slp", "flies.mp4"]) {
      await Deno.copyFile(join(ROOT, "tests/fixtures", name), join(laptop.cwd, name));
    }
    return (command) => laptop.type(command);
  },
  "docs/install.md": (_, laptop) => (command) => laptop.type(command),
  "docs/jobs.md": sampleScene,
  "docs/lab_setup.md": (lab, laptop) => async (command) => {
    if (!command.startsWith("sleap-rtc join")) {
      return lab.type(command.replace("--install-trainer", `${DEMO_WORKER} ${LOOPBACK}`));
    }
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
    return (command) => lab.type(command);
  },
};

/** A lab, and a laptop that has the demo's labels. */
async function sampleScene(lab: Terminals, laptop: Terminals): Promise<Reader> {
  await startLab(lab, laptop);
  await endsWith(laptop.type(`sleap-rtc demo --sample ${SAMPLE}`), 0);
  return (command) => laptop.type(command);
}

/** Starts a lab with one worker, and lets the laptop join it as ann. */
async function startLab(lab: Terminals, laptop: Terminals, options = ""): Promise<void> {
  const up = lab.type(`sleap-rtc up --room-name our-lab ${DEMO_WORKER} ${LOOPBACK} ${options}`);
  await printed(up, /sleap1\./);
  await endsWith(lab.type(`sleap-rtc invite ${ANN}`), 0);
  await endsWith(laptop.type(`sleap-rtc join ${join(lab.cwd, "ann.invite")}`), 0);
}

for (const [path, page] of PAGES) {
  const examples = consoleExamples(page);
  if (examples.length === 0) continue;
  Deno.test(`e2e: ${path} shows what its commands print`, { ignore: lacks("jq") }, async (test) => {
    const scene = SCENES[path] ?? assert.fail(`Add a scene for ${path} to this file.`);
    await using lab = new Terminals();
    await using laptop = new Terminals();
    const type = await scene(lab, laptop);
    for (const { command, output } of examples) {
      await test.step(command, async () => {
        const program = await type(command);
        const text = () => program.text.stdout.replaceAll(laptop.cwd, SHOWN_FOLDER);
        if (KEEPS_RUNNING.test(command)) {
          await waitFor("its output", () => isShown(output, text()))
            .catch(() => assertShown(output, text()));
        } else {
          const { success } = await program.exited(HANG_MS);
          assertShown(output, text());
          assert.equal(success, !/^Error: /m.test(output), text());
        }
      });
    }
  });
}

Deno.test("e2e: the README shows what the demo prints", async () => {
  await using terminals = new Terminals();
  assertShown(sectionOutput("README.md", "sleap-rtc"), await terminals.run(["sleap-rtc", "demo"]));
});
