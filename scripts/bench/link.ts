/** Measures the cost of a link's handshake and encryption. */

import { join } from "node:path";
import { z } from "zod";
import type { Line } from "../../lib/demo/lab/program.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import { TransferLab } from "../../tests/suites/system/harness/transfer/transfer_lab.ts";
import type { Bench, Measurement } from "./bench.ts";

const LIMIT_MS = 600_000;
/** Bytes per link: about one second's worth on each backend. */
const BYTES = { native: 100e6, werift: 10e6 } as const;

const backendSchema = z.enum(["native", "werift"]);
type Backend = z.infer<typeof backendSchema>;

/** One link, from its first signaling message until its last byte is acknowledged. */
interface Run {
  readonly openMs: number;
  readonly ms: number;
  /** CPU seconds of both processes. */
  readonly cpuS: number;
}

/** One link with the handshake and encryption, and one without. */
interface Round {
  readonly whole: Run;
  readonly bare: Run;
}

/**
 * Alternates which kind of link goes first in a round, so that drift in the machine's speed affects
 * both equally.
 */
export const bench: Bench = {
  summary: "What handshake and sealing cost, beside a bare link",
  rounds: 10,
  options: { rtc: { value: "BACKEND", summary: "native or werift (both, one after the other)" } },
  async *run({ rounds, options }) {
    const only = options.get("rtc");
    const backends = only === undefined ? backendSchema.options : [backendSchema.parse(only)];
    for (const rtc of backends) yield summaryOf(await measure(rtc, rounds), rtc);
  },
};

async function measure(rtc: Backend, rounds: number): Promise<readonly Round[]> {
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-bench-" });
  try {
    await Deno.mkdir(join(folder, "from"));
    await Deno.writeFile(join(folder, "from", "file.bin"), new Uint8Array(1));
    await Deno.mkdir(join(folder, "to"));
    await using lab = new TransferLab(folder);
    for (const role of ["sender", "receiver"] as const) await lab.start(role, rtc);
    // Warm-up: a process's first link loads code that later ones reuse.
    for (const hello of [true, false]) await pour(lab, BYTES[rtc], hello);
    const all: Round[] = [];
    for (let round = 0; round < rounds; round++) {
      const isBareFirst = round % 2 === 0;
      const first = await pour(lab, BYTES[rtc], !isBareFirst);
      const second = await pour(lab, BYTES[rtc], isBareFirst);
      all.push(isBareFirst ? { whole: second, bare: first } : { whole: first, bare: second });
    }
    return all;
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

async function pour(lab: TransferLab, bytes: number, hello: boolean): Promise<Run> {
  const before = await cpuSeconds(lab);
  const link = await lab.meet({ word: "pour", bytes, hello });
  const isOpening = ({ event, link: on }: Line) => event === "opened" && on === link;
  const opened = await lab.of("sender").line(isOpening, `that ${link} is open`, LIMIT_MS);
  const done = await lab.ended("sender", link, LIMIT_MS);
  const cpuS = await cpuSeconds(lab) - before;
  return { openMs: Number(opened["ms"]), ms: Number(done["ms"]), cpuS };
}

async function cpuSeconds(lab: TransferLab): Promise<number> {
  const info = await Promise.all([lab.facts("sender"), lab.facts("receiver")]);
  return info.reduce((sum, line) => sum + Number(line["cpu_s"]), 0);
}

function summaryOf(rounds: readonly Round[], rtc: Backend): Measurement {
  const of = (value: (round: Round) => number) => rounded(median(rounds.map(value)));
  const rate = ({ ms }: Run) => BYTES[rtc] / 1e3 / ms;
  return {
    rtc,
    rounds: rounds.length,
    open_ms: of(({ whole }) => whole.openMs),
    bare_open_ms: of(({ bare }) => bare.openMs),
    open_more_ms: of(({ whole, bare }) => whole.openMs - bare.openMs),
    mb_per_s: of(({ whole }) => rate(whole)),
    bare_mb_per_s: of(({ bare }) => rate(bare)),
    ratio: of(({ whole, bare }) => bare.ms / whole.ms),
    cpu_s: of(({ whole }) => whole.cpuS),
    bare_cpu_s: of(({ bare }) => bare.cpuS),
  };
}
