/** Runs the README's first commands as a user under a real systemd, with only Node installed. */

import assert from "node:assert/strict";
import { shellWord } from "../../../lib/os/shell_word.ts";
import { sectionCommands } from "../docs/markdown.ts";
import { sized } from "../../support/test_size.ts";
import { given } from "./deployment.ts";
import { SystemdMachine } from "./systemd_machine.ts";

Deno.test("the README's demo and tests pass for a user under systemd", async (t) => {
  // conda's programs work only at the path where they were installed, which may be in root's home.
  const node = given("TEST_NODE");
  await using machine = await SystemdMachine.boot(given("TEST_DEBIAN_ROOT"), [
    `--bind-ro=${given("TEST_HOME")}:/media/home`,
    `--bind-ro=${node}`,
  ]);
  await machine.run("root", `chmod o+x /root && ln -s ${shellWord(node)} /opt/node`);
  await machine.run("root", "cp -RT /media/home /home/ben && chown -R ben: /home/ben");
  const commands = sectionCommands("README.md", "sleap-rtc").map((words) => words.join(" "));
  assert.deepEqual(commands.map((command) => command.split(" ").at(-1)), ["demo", "test"]);
  // The gate runs all quick tests as a newcomer too, although not on so bare a system.
  for (const command of commands.with(1, commands[1] + sized(" --shard 10/10", ""))) {
    await t.step(command, async () => {
      await machine.run("ben", `cd ./*/sleap-rtc; export PATH=/opt/node/bin:$PATH; ${command}`);
    });
  }
});
