/** Runs the pre-commit checks in order, and prints the time of each. */

import process from "node:process";

/** The arguments to `deno` for each check, cheapest first. */
const STEPS = [
  "fmt --check",
  "lint",
  "check .",
  "task test",
  "task simulate --seeds 1..100",
  "task test --gate",
];

/** Runs one step with inherited output. */
async function succeeds(step: string): Promise<boolean> {
  const { success } = await new Deno.Command(Deno.execPath(), {
    args: step.split(" "),
    stdin: "null",
    stdout: "inherit",
    stderr: "inherit",
  }).spawn().status;
  return success;
}

async function print(line: string): Promise<void> {
  await Deno.stdout.write(new TextEncoder().encode(`${line}\n`));
}

/** Runs the steps until one fails, and returns the exit code. */
async function runChecks(): Promise<number> {
  const start = performance.now();
  const secondsSince = (since: number): string =>
    `${((performance.now() - since) / 1000).toFixed(1)} s`;
  for (const step of STEPS) {
    const stepStart = performance.now();
    const ok = await succeeds(step);
    await print(`${ok ? "ok" : "FAILED"}  deno ${step}  ${secondsSince(stepStart)}`);
    if (!ok) {
      await print(`Failed: fix the errors of \`deno ${step}\`, then run \`deno task ok\` again`);
      return 1;
    }
  }
  await print(`ok  everything  ${secondsSince(start)}`);
  return 0;
}

if (import.meta.main) {
  process.chdir(`${import.meta.dirname ?? "."}/..`);
  process.exitCode = await runChecks();
}
