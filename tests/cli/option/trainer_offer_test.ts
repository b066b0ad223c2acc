/** Tests when a worker or pool without a trainer offers to install one. */

import { deepEqual, equal, match } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { offerTrainer, type TrainerFlags } from "../../../lib/cli/option/trainer_offer.ts";
import { Config, type Layer } from "../../../lib/settings/config.ts";
import { withFolder } from "../../support/condition.ts";
import { fakeIo } from "../fake_io.ts";

const NO_GPU: Layer = { "worker.gpu_memory_mb": { value: 0, from: "a test" } };
const POOL = { installTrainer: false, runners: [], json: false };
const WORKER = { ...POOL, gpus: [] };

/** Declines, and returns the text that the user saw. */
async function offer(home: string, given: TrainerFlags, layer: Layer, isTerminal = true) {
  const io = fakeIo({ env: { HOME: home, PATH: home }, isTerminal });
  const ask = (question: string) => Promise.resolve(io.err(question)).then(() => "");
  await offerTrainer(given, new Config([layer]), { ...io, ask });
  return io.errLines.join("\n");
}

function test(name: string, body: (home: string) => Promise<void>) {
  Deno.test(
    `trainer offer: ${name}`,
    { ignore: Deno.build.os !== "linux" },
    () => withFolder(body),
  );
}

test("it gives the size, and Enter declines", async (home) => {
  match(await offer(home, WORKER, NO_GPU), /cpu build .*about 2.5 GB.*\nInstall it .*\[y\/N\] $/);
  deepEqual(readdirSync(home), []);
});

test("a pool gets a CUDA build, although its own computer has no GPU", async (home) => {
  match(await offer(home, POOL, {}), /nodes' GPUs are unknown.*\n.*cu128 build/);
});

test("there is none for scripts, other runners, or a trainer that exists", async (home) => {
  equal(await offer(home, WORKER, NO_GPU, false), "");
  equal(await offer(home, { ...WORKER, json: true }, NO_GPU), "");
  equal(await offer(home, { ...WORKER, runners: ["demo"] }, NO_GPU), "");
  const named: Layer = { "worker.sleap_nn": { value: "/missing", from: "a test" } };
  equal(await offer(home, WORKER, { ...NO_GPU, ...named }), "");
  await Deno.writeTextFile(join(home, "sleap-nn"), "", { mode: 0o755 });
  equal(await offer(home, WORKER, NO_GPU), "");
});
