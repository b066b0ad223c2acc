/** Chooses between the short form of a test and the full size of `deno task test --full`. */

import process from "node:process";

/** The variable by which the runner passes on `--full`. */
export const SIZE_VARIABLE = "TEST_SIZE";

/** Whether tests run at full size. */
export const IS_FULL = Deno.env.get(SIZE_VARIABLE) === "full";

/** Returns the value for the current size. */
export function sized<T>(short: T, full: T): T {
  return IS_FULL ? full : short;
}

/** Returns all cases at full size, and otherwise every `step`th, starting with the first. */
export function sampled<T>(cases: readonly T[], step: number): T[] {
  return cases.filter((_, index) => IS_FULL || index % step === 0);
}

/** Declares a test that exists only at full size, so the short form does not count it as skipped. */
export function fullSizeTest(
  options: Omit<Deno.TestDefinition, "fn">,
  body: Deno.TestDefinition["fn"],
): void {
  if (IS_FULL) Deno.test(options, body);
}

/** Prints a test's measurements as one line of JSON, at full size only. */
export function report(figures: object): void {
  if (IS_FULL) process.stdout.write(`${JSON.stringify(figures)}\n`);
}
