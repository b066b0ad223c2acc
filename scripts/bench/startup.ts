/** Measures startup time, and compares a compiled program with a minimal one. */

import { join } from "node:path";
import { Lab } from "../../lib/demo/lab/lab.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import { findCompiler } from "../compile/compiler.ts";
import type { Bench } from "./bench.ts";

const TIMEOUT_MS = 30_000;

/**
 * Runs a command and returns its duration in milliseconds.
 *
 * @throws {Error} If it fails or takes more than 30 s.
 */
async function runMs([program = "", ...args]: readonly string[]): Promise<number> {
  const start = performance.now();
  const { success, stderr } = await new Deno.Command(program, {
    args,
    stdin: "null",
    stdout: "null",
    stderr: "piped",
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).output();
  const elapsedMs = performance.now() - start;
  if (!success) {
    const said = new TextDecoder().decode(stderr).trim() ||
      `no word in ${Math.round(elapsedMs)} ms`;
    throw new Error(`Expected \`${[program, ...args].join(" ")}\` to succeed, got: ${said}`);
  }
  return elapsedMs;
}

/** Compiles a one-line program with the same Deno as the release, and returns its path. */
async function compileHello(folder: string): Promise<string> {
  const source = join(folder, "hello.ts");
  const output = join(folder, "hello");
  await Deno.writeTextFile(source, 'console.log("hello");\n');
  const { deno, env } = await findCompiler(join("dist", "test-pair"));
  const { success, stderr } = await new Deno.Command(deno, {
    args: ["compile", "--no-config", "--no-check", "--no-code-cache", "--output", output, source],
    env: { ...env },
    stdin: "null",
  }).output();
  if (success) return output;
  const reason = new TextDecoder().decode(stderr).slice(-1_000);
  throw new Error(`Expected a program of one line to compile, got: ${reason}`);
}

/** Returns the milliseconds from starting a worker until it has joined its room. */
async function workerReadyMs(lab: Lab, round: number): Promise<number> {
  const start = performance.now();
  const [worker] = await lab.addWorkers([{ name: `w${round}`, gpuMemoryMb: 8_000 }]);
  const elapsedMs = performance.now() - start;
  await worker?.program.end();
  return elapsedMs;
}

/** Measures `--help` and a worker's start. The first run, which fills caches, is not counted. */
export const bench: Bench = {
  summary: "Time from start to the end of --help, and to a worker in its room",
  rounds: 10,
  options: {
    bin: { value: "PATH", summary: "A compiled program (otherwise: deno run -A main.ts)" },
  },
  async *run({ rounds, options }) {
    const bin = options.get("bin");
    const program = bin === undefined ? [Deno.execPath(), "run", "-A", "main.ts"] : [bin];
    const helloMs: number[] = [];
    const helpMs: number[] = [];
    const readyMs: number[] = [];
    const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
    const hello = bin === undefined ? undefined : await compileHello(folder);
    const lab = await Lab.open(folder, "auto", bin);
    try {
      for (let round = 0; round <= rounds; round++) {
        const bare = hello === undefined ? undefined : await runMs([hello]);
        const help = await runMs([...program, "--help"]);
        const ready = await workerReadyMs(lab, round);
        if (round === 0) continue;
        helpMs.push(help);
        readyMs.push(ready);
        if (bare !== undefined) helloMs.push(bare);
        yield {
          round,
          ...(bare === undefined ? {} : { hello_ms: rounded(bare) }),
          help_ms: rounded(help),
          worker_ready_ms: rounded(ready),
        };
      }
    } finally {
      await lab.close();
      await Deno.remove(folder, { recursive: true });
    }
    const help_ms = rounded(median(helpMs));
    const worker_ready_ms = rounded(median(readyMs));
    if (hello === undefined) return yield { rounds, help_ms, worker_ready_ms };
    const hello_ms = rounded(median(helloMs));
    const help_to_hello = rounded(help_ms / hello_ms);
    yield { rounds, hello_ms, help_ms, help_to_hello, worker_ready_ms };
  },
};
