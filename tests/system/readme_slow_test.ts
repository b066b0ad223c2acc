/** Runs the commands of the README's room and of the manual's first steps, as they are written. */

import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { Program } from "../../lib/demo/lab/program.ts";
import { startFakeCognito } from "../cli/fake_cognito.ts";
import { sectionCommands } from "../docs/markdown.ts";
import { eventually, HANG_MS } from "./harness/condition.ts";
import { endsWith } from "./harness/stage.ts";
import { BIN } from "./harness/tested_program.ts";

const HOUR_MS = 3_600_000;
/** Keeps a server off the network and off the default port. */
const PRIVATE_ADDRESS = ["--host", "127.0.0.1", "--port", "0"];
/** Where `signal` listens without {@linkcode PRIVATE_ADDRESS}. */
const DEFAULT_SERVER = "http://127.0.0.1:8080";

/** A reader's terminals, in one empty folder and home. */
class Terminals implements AsyncDisposable {
  readonly #stack = new AsyncDisposableStack();
  /** Results go to a project in the parent folder, so that must not be the shared temporary folder. */
  readonly cwd = Deno.makeTempDirSync({
    dir: this.#stack.adopt(
      Deno.makeTempDirSync({ prefix: "sleap-rtc-e2e-" }),
      (folder) => Deno.remove(folder, { recursive: true }),
    ),
  });

  /** Starts a command that keeps running. */
  start([name, ...args]: readonly string[], env: Readonly<Record<string, string>> = {}): Program {
    assert.equal(name, "sleap-rtc");
    const { cwd } = this;
    const home = { HOME: cwd, SLEAP_RTC_HOME: join(cwd, "home") };
    const program = new Program({ bin: BIN, args, env: { ...home, ...env }, cwd });
    return this.#stack.adopt(program, async () => void await program.end());
  }

  /** Runs a command that must succeed, and returns its standard output. */
  async run(words: readonly string[], env?: Readonly<Record<string, string>>): Promise<string> {
    const program = this.start(words, env);
    await endsWith(program, 0);
    return program.text.stdout;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }
}

/** Waits until a running command prints a match of `pattern`, and returns the match. */
function printed(program: Program, pattern: RegExp): Promise<string> {
  const find = () => pattern.exec(program.text.stdout + program.text.stderr)?.[0];
  return eventually(`output that matches ${pattern}`, find, HANG_MS);
}

Deno.test("e2e: the README's five commands run a room and clean a user pool", async () => {
  const commands = sectionCommands("README.md", "Run a room");
  assert.deepEqual(
    commands.map(([, name]) => name),
    ["signal", "create-room", "worker", "extend-room", "cleanup-cognito"],
  );
  const [signal = [], createRoom = [], worker = [], extendRoom = [], cleanup = []] = commands;
  await using terminals = new Terminals();

  const server = terminals.start([...signal, ...PRIVATE_ADDRESS]);
  const address = await printed(server, /http:\/\/127\.0\.0\.1:\d+/);

  assert.ok(createRoom.includes(DEFAULT_SERVER));
  const created = await terminals.run(createRoom.map((it) => it === DEFAULT_SERVER ? address : it));
  assert.match(created, /^Invite +sleap1\./m);
  const roomId = /^Room +(\w+)$/m.exec(created)?.[1] ?? assert.fail(created);

  const admin = terminals.start(worker);
  await printed(admin, new RegExp(`ready in room ${roomId}`));
  await printed(admin, /Admin elected: /);

  const extended = await terminals.run(extendRoom);
  const expiry = new RegExp(`^Room ${roomId} expires (\\S+)$`, "m").exec(extended)?.[1] ?? "";
  assert.equal(Math.round((Date.parse(expiry) - Date.now()) / (24 * HOUR_MS)), 30, extended);

  const old = { username: `anonymous-${"a".repeat(16)}`, ageMs: 25 * HOUR_MS };
  const recent = { username: `anonymous-${"b".repeat(16)}`, ageMs: 23 * HOUR_MS };
  const cognito = startFakeCognito({ pages: [[old, recent]] });
  await terminals.run([...cleanup, "--endpoint", cognito.endpoint], {
    COGNITO_USER_POOL_ID: "eu-west-1_Fake",
    AWS_ACCESS_KEY_ID: "nobody",
    AWS_SECRET_ACCESS_KEY: "nothing",
  }).finally(() => cognito.stop());
  assert.deepEqual(cognito.deleted, [old.username]);
});

Deno.test("e2e: the manual's steps without a GPU give a model and predictions", async () => {
  const [up = [], ...commands] = sectionCommands("docs/first_model.md", "Try it without a GPU");
  await using terminals = new Terminals();
  await printed(terminals.start([...up, ...PRIVATE_ADDRESS]), /sleap1\./);
  let output = "";
  for (const words of commands) output += await terminals.run(words);
  assert.match(output, /^Done: job-\S+ on .+, 20 epochs, val_loss \S+ → \S+, results in \S+$/m);
  assert.equal(globSync("predictions/*.slp", { cwd: terminals.cwd }).length, 1);
});
