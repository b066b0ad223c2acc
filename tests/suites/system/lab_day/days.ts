/** Plays a day in its own namespaces, so that nothing outlives it. */

import { z } from "zod";
import { Program } from "../../../../lib/demo/lab/program.ts";
import { removeTree } from "../../../../lib/os/folder_content.ts";
import { BIN } from "../harness/tested_program.ts";
import { generateDay } from "./generator.ts";
import { scheduleLines } from "./schedule.ts";

const DAY_MS_MAX = 20 * 60_000;
/** The shell is the namespace's init, so `times` covers detached processes too. */
const NAMESPACES = [
  ...["--mount", "--pid", "--mount-proc", "--kill-child"],
  ...["sh", "-c", '"$@"; kill -KILL -1; sleep 0.5; times', "sh"],
];

const verdictSchema = z.object({ findings: z.array(z.string()) });

/** The outcome of one seed. */
export interface DayVerdict {
  readonly seed: number;
  readonly findings: readonly string[];
  readonly seconds: number;
  readonly cpuSeconds: number;
  /** Has the diary and all logs. It is removed if the day has passed. */
  readonly folder: string;
}

/** Plays one seed. */
export async function playDay(seed: number): Promise<DayVerdict> {
  const folder = await Deno.makeTempDir({ prefix: `lab-day-${seed}-` });
  const startMs = performance.now();
  const program = new Program({
    script: "tests/suites/system/lab_day/one_day.ts",
    within: ["unshare", ...generateDay(seed).hasNetwork ? ["--net"] : [], ...NAMESPACES],
    args: [String(seed)],
    env: { SLEAP_RTC_E2E_BIN: BIN ?? "", TMPDIR: folder },
    cwd: folder,
  });
  const timer = setTimeout(() => program.signal("SIGKILL"), DAY_MS_MAX);
  await program.status;
  clearTimeout(timer);
  await program.end();
  const { stdout, stderr } = program.text;
  const { findings } = verdictSchema.safeParse(program.lines.at(-1)).data ??
    { findings: [`The day has no verdict: ${stderr}`] };
  if (findings.length === 0) await removeTree(folder);
  const cpuSeconds = [...stdout.matchAll(/(\d+)m([\d.]+)s/g)]
    .reduce((sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds), 0);
  return { seed, findings, seconds: (performance.now() - startMs) / 1_000, cpuSeconds, folder };
}

/** Returns one line for a day that has passed, and the schedule and findings of any other. */
export function verdictLines(
  { seed, findings, seconds, cpuSeconds, folder }: DayVerdict,
): string[] {
  const cost = `${Math.round(seconds)} s, ${Math.round(cpuSeconds)} CPU-seconds`;
  if (findings.length === 0) return [`Seed ${seed} passed (${cost})`];
  return [
    `Seed ${seed} FAILED (${cost})`,
    ...findings.map((finding) => `  ! ${finding}`),
    ...scheduleLines(generateDay(seed)).map((line) => `  ${line}`),
    `  Logs: ${folder}`,
    `  Run it again: deno task lab-day ${seed}`,
  ];
}
