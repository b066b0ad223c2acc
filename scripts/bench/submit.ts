/** Measures the time from `train` to the trainer's first line, with the package already cached. */

import { join } from "node:path";
import { z } from "zod";
import { Room } from "../../lib/api/room.ts";
import { SILENT_LOG } from "../../lib/base/log.ts";
import type { Lab } from "../../lib/demo/lab/lab.ts";
import { rtcChoiceSchema } from "../../lib/settings/config.ts";
import { SAMPLE_CONFIG } from "../../tests/sleap/config/sample_config.ts";
import { median, p95, rounded } from "../../tests/support/statistics.ts";
import { Stage } from "../../tests/suites/system/harness/stage.ts";
import type { Bench } from "./bench.ts";

const PACKAGE = "labels.pkg.slp";
/** A stand-in trainer that prints one line and writes one result. */
const TRAINER = "#!/bin/sh\necho up\necho weights > output/best.ckpt\n";

/** Trains repeatedly in one room. The first round, which uploads the package, is not counted. */
export const bench: Bench = {
  summary: "Time from train to the trainer's first line",
  rounds: 20,
  options: {
    size: { value: "BYTES", summary: "Size of the package (1000000 if left out)" },
    rtc: { value: "BACKEND", summary: "native or werift (native where it loads)" },
  },
  async *run({ rounds, options }) {
    const rtc = rtcChoiceSchema.parse(options.get("rtc") ?? "auto");
    const bytes = z.coerce.number().int().min(1).max(1e10).parse(options.get("size") ?? "1000000");
    await using stage = await Stage.open({ rtc });
    const { folder, lab } = stage;
    const sleapNn = join(folder, "sleap-nn");
    await Deno.writeTextFile(sleapNn, TRAINER, { mode: 0o755 });
    await Deno.writeTextFile(join(folder, PACKAGE), "");
    await Deno.truncate(join(folder, PACKAGE), bytes);
    await lab.addWorkers([{
      name: "gpu",
      gpuMemoryMb: 24_000,
      trainer: ["--runner", "sleap-nn", "--sleap-nn", sleapNn],
    }]);
    const times: number[] = [];
    for (let round = -1; round < rounds; round++) {
      const firstLineMs = await train(lab, rtc);
      if (round < 0) continue;
      times.push(firstLineMs);
      yield { round, first_line_ms: rounded(firstLineMs) };
    }
    const first_line_p50_ms = rounded(median(times));
    yield { rtc, bytes, rounds, first_line_p50_ms, first_line_p95_ms: rounded(p95(times)) };
  },
};

/** Runs one training, and returns the milliseconds until the trainer's first line. */
async function train(lab: Lab, rtc: z.infer<typeof rtcChoiceSchema>): Promise<number> {
  const outputFolder = join(lab.folder, "results");
  const startedAt = performance.now();
  let firstLineMs: number | undefined;
  await using room = new Room({
    room: lab.room,
    identity: lab.identity,
    rtc,
    iceServers: [],
    jobsFolder: join(lab.folder, "records"),
    log: SILENT_LOG,
    signal: new AbortController().signal,
  });
  await room.run({
    packagePath: join(lab.folder, PACKAGE),
    spec: {
      kind: "train",
      runner: "sleap-nn",
      package: PACKAGE,
      run_name: "bench",
      config_content: SAMPLE_CONFIG,
    },
    outputFolder,
    reattachMs: 0,
  }, {
    watch: (event) => {
      if (event.type === "output") firstLineMs ??= performance.now() - startedAt;
    },
  });
  await Deno.remove(outputFolder, { recursive: true });
  if (firstLineMs === undefined) throw new Error("Expected a line of the trainer, got none");
  return firstLineMs;
}
