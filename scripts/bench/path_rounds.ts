/** Compares the rate and CPU cost of a transfer over one network path with plain TCP. */

import { join } from "node:path";
import process from "node:process";
import type { Line } from "../../lib/demo/lab/program.ts";
import type { RtcChoice } from "../../lib/settings/config.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import type { OnlyPath } from "../../tests/suites/system/harness/transfer/only_path.ts";
import { RelayHost } from "../../tests/suites/system/harness/transfer/relay_host.ts";
import { TransferLab } from "../../tests/suites/system/harness/transfer/transfer_lab.ts";
import type { Measurement } from "./bench.ts";

const LIMIT_MS = 1_800_000;

/** The path, backend and size of the transfers. */
export interface PathRoundsOptions {
  readonly path: OnlyPath;
  readonly rtc: RtcChoice;
  readonly bytes: number;
  readonly rounds: number;
}

/** The cost of one transfer. */
interface Cost {
  readonly ms: number;
  /** CPU seconds of both ends. */
  readonly cpuS: number;
  /** CPU seconds of this process, which hosts the server. */
  readonly serverCpuS: number;
}

interface Round {
  readonly by: string;
  readonly ours: Cost;
  /** The mean of a copy before and one after, to cancel drift in the machine's speed. */
  readonly plain: Cost;
}

/** Sends the file in `folder/from` over `path`, each time between two plain TCP copies. */
export async function* pathRounds(
  folder: string,
  { path, rtc, bytes, rounds }: PathRoundsOptions,
): AsyncGenerator<Measurement> {
  await using lab = new TransferLab(folder);
  for (const role of ["sender", "receiver"] as const) await lab.start(role, rtc);
  await using relay = path === "relay" ? await RelayHost.open(join(folder, "server")) : undefined;
  const copy = () => costOf(lab, () => lab.copy(LIMIT_MS));
  const all: Round[] = [];
  for (let round = 0; round < rounds; round++) {
    const before = await copy();
    let by = "";
    const ours = await costOf(lab, async () => {
      const link = await lab.meet({ word: "meet", path }, relay);
      const done = await lab.ended("sender", link, LIMIT_MS);
      if (done["event"] !== "done") throw new Error(`Expected a transfer, got ${done["reason"]}`);
      by = String(done["by"]);
      return Number(done["ms"]);
    });
    await Deno.remove(join(folder, "to", "files"), { recursive: true });
    const measured = { by, ours, plain: meanOf(before, await copy()) };
    all.push(measured);
    yield summaryOf([measured], { path, bytes });
  }
  yield summaryOf(all, { path, bytes });
}

async function costOf(lab: TransferLab, send: () => Promise<number>): Promise<Cost> {
  const ends = () => Promise.all([lab.facts("sender"), lab.facts("receiver")]);
  const cpuS = (lines: readonly Line[]) =>
    lines.reduce((sum, line) => sum + Number(line["cpu_s"]), 0);
  const before = await ends();
  const ownBefore = process.cpuUsage();
  const ms = await send();
  const { user, system } = process.cpuUsage(ownBefore);
  return { ms, cpuS: cpuS(await ends()) - cpuS(before), serverCpuS: (user + system) / 1e6 };
}

function meanOf(one: Cost, other: Cost): Cost {
  return {
    ms: (one.ms + other.ms) / 2,
    cpuS: (one.cpuS + other.cpuS) / 2,
    serverCpuS: (one.serverCpuS + other.serverCpuS) / 2,
  };
}

function summaryOf(
  rounds: readonly Round[],
  { path, bytes }: Pick<PathRoundsOptions, "path" | "bytes">,
): Measurement {
  const of = (value: (round: Round) => number) => rounded(median(rounds.map(value)));
  const rate = ({ ms }: Cost) => bytes / 1e3 / ms;
  const perGb = (seconds: number) => seconds / bytes * 1e9;
  return {
    path,
    by: rounds[0]?.by ?? "",
    bytes,
    rounds: rounds.length,
    mb_per_s: of(({ ours }) => rate(ours)),
    cpu_s_per_gb: of(({ ours }) => perGb(ours.cpuS)),
    ...(path === "relay" ? { server_cpu_s_per_gb: of(({ ours }) => perGb(ours.serverCpuS)) } : {}),
    plain_mb_per_s: of(({ plain }) => rate(plain)),
    plain_cpu_s_per_gb: of(({ plain }) => perGb(plain.cpuS)),
    ratio: of(({ ours, plain }) => plain.ms / ours.ms),
  };
}
