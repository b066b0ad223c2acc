/** What is handed to `sbatch`: the user's options and the batch script. Runs nothing. */

import { SLOTS_MAX } from "../../base/limits.ts";

/** Options that would hide a job from its pool or change what it runs, and what to do instead. */
const RESERVED: readonly (readonly [RegExp, string])[] = [
  [/^(-t|--time(-min)?(=|$))/, "Use the pool's --time option, before `--`"],
  [/^(-J|--job-name)/, "Use the pool's --name option, before `--`"],
  [/^(-[oe]|--(output|error))/, "The workers' logs are saved in the pool's --folder"],
  [/^(-a|--array)/, "Use --max to set the number of workers"],
  [/^(-M|--clusters?(=|$))/, "Run the pool on a login node of that cluster"],
  [/^(-[WQ]|--(wait|wrap|quiet|test-only)(=|$))/, "Remove it"],
];

/** Why a pool cannot pass `options` on; `undefined` if it can. */
export function sbatchOptionFault(options: readonly string[]): string | undefined {
  for (const [at, word] of options.entries()) {
    const isValue = /^(-\w|--[\w-]+)$/.test(options[at - 1] ?? "");
    const advice = word.startsWith("-") || isValue
      ? RESERVED.find(([pattern]) => pattern.test(word))?.[1]
      : "The pool writes the batch script itself";
    if (advice === undefined) continue;
    return `Cannot pass \`${word}\` to sbatch. ${advice}.`;
  }
  return undefined;
}

/** How many GPUs `options` ask for; `undefined` if they name none. */
export function gpusAskedFor(options: readonly string[]): number | undefined {
  const [, request] = /(?:^| )(?:--gres[= ](?:\S*,)?(?=gpu)|--gpus(?:-per-\w+)?[= ]|-G ?)([^\s,]+)/
    .exec(options.join(" ")) ?? [];
  if (request === undefined) return undefined;
  const count = Number(/(?:^|:)(\d+)$/.exec(request)?.[1] ?? 1);
  return count === 0 ? undefined : Math.min(count, SLOTS_MAX);
}

/** A script that becomes `command`, so that the worker is the process that Slurm signals. */
export function batchScript(command: readonly string[]): string {
  const words = command.map((word) => `'${word.replaceAll("'", `'\\''`)}'`);
  return `#!/bin/sh\nexec ${words.join(" ")}\n`;
}
