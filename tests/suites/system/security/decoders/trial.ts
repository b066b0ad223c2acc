/** Fuzzes one decoder, looking for unexpected errors and slow inputs. */

import process from "node:process";
import { SeededRandom } from "../../../../../lib/base/random.ts";
import type { Decoder } from "./decoder.ts";

/** How much of an input is shown. */
const SHOWN_LENGTH_MAX = 300;
/** Maximum CPU time for one input. */
const READ_MS_MAX = 1_000;

/** The result of fuzzing one decoder. */
export interface TrialReport {
  readonly inputs: number;
  /** A description of the first failing input. */
  readonly fault: string | undefined;
}

/**
 * Tries `inputs / decoder.cost` inputs, and stops at the first failure. The seed determines the
 * inputs.
 */
export function tryDecoder(
  decoder: Decoder,
  { inputs, seed }: { readonly inputs: number; readonly seed: number },
): TrialReport {
  const random = new SeededRandom(seed);
  const inputsMax = Math.ceil(inputs / decoder.cost);
  for (let count = 1; count <= inputsMax; count++) {
    const { input, read } = decoder.tryOne(random);
    const wrong = faultOf(read, decoder.mayThrow);
    if (wrong === undefined) continue;
    const fault = `${decoder.name}, input ${count} of seed ${seed}: ${shown(input)}\n${wrong}`;
    return { inputs: count, fault };
  }
  return { inputs: inputsMax, fault: undefined };
}

function faultOf(read: () => unknown, mayThrow: Decoder["mayThrow"]): string | undefined {
  const startedAt = performance.now();
  const error = errorOf(read);
  const isExpected = error === undefined ||
    mayThrow.some((expected) => error.constructor === expected);
  if (!isExpected) return error.stack ?? error.message;
  if (performance.now() - startedAt <= READ_MS_MAX) return undefined;
  // Retry and measure CPU time, because other processes can inflate the wall time.
  const before = process.cpuUsage();
  errorOf(read);
  const { user, system } = process.cpuUsage(before);
  const tookMs = (user + system) / 1_000;
  return tookMs <= READ_MS_MAX
    ? undefined
    : `Expected at most ${READ_MS_MAX} ms of the processor's time, got ${Math.round(tookMs)}`;
}

function errorOf(read: () => unknown): Error | undefined {
  try {
    read();
    return undefined;
  } catch (error) {
    return error instanceof Error ? error : new Error(`Expected an error, got ${String(error)}`);
  }
}

function shown(input: string | Uint8Array): string {
  const text = typeof input === "string" ? JSON.stringify(input) : `bytes ${input.toHex()}`;
  return `${text.slice(0, SHOWN_LENGTH_MAX)} (${input.length} long)`;
}
