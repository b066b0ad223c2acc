/** Defines the interface between the fuzzer and the decoders that it tests. */

import type { Random } from "../../../../../lib/base/random.ts";
import { exampleOf, hostileBytes, hostileText } from "./hostile_input.ts";

/** A function that parses untrusted input. */
export interface Decoder {
  /** The kind of input, such as `an invite`. */
  readonly name: string;
  /** Generates one input, and returns it with a function that decodes it. */
  readonly tryOne: (random: Random) => Attempt;
  /** The errors that its callers handle. Any other error is a bug. */
  readonly mayThrow: readonly ErrorClass[];
  /** The relative cost of one input. The number of inputs is divided by it. */
  readonly cost: number;
}

/** An error class. It is matched exactly, without its subclasses. */
export type ErrorClass = new (...parts: never[]) => Error;

/** An input, and a function that decodes it. */
export interface Attempt {
  readonly input: string | Uint8Array;
  readonly read: () => unknown;
}

interface Trial<Input> {
  /** Valid inputs to mutate. */
  readonly examples: readonly Input[];
  readonly read: (input: Input) => unknown;
  readonly mayThrow?: readonly ErrorClass[];
  readonly cost?: number;
}

/** Wraps a decoder of text. */
export function ofText(
  name: string,
  { examples, read, mayThrow = [], cost = 1 }: Trial<string>,
): Decoder {
  const right = examples.map(exampleOf);
  const tryOne = (random: Random): Attempt => {
    const input = hostileText(right, random);
    return { input, read: () => read(input) };
  };
  return { name, mayThrow, cost, tryOne };
}

/** Wraps a decoder of bytes. */
export function ofBytes(
  name: string,
  { examples, read, mayThrow = [], cost = 1 }: Trial<Uint8Array>,
): Decoder {
  const tryOne = (random: Random): Attempt => {
    const input = hostileBytes(examples, random);
    return { input, read: () => read(input) };
  };
  return { name, mayThrow, cost, tryOne };
}
