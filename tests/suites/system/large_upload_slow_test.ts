/** Tests how large inputs reach real workers. */

import { deepEqual, equal } from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { Room } from "../../../lib/api/room.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { JobRequest } from "../../../lib/remote/run/job_request.ts";
import { digestFile } from "../../../lib/files/transfer/file_digest.ts";
import { THREADED_BYTES_MIN } from "../../../lib/files/transfer/threaded_digest.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { HANG_MS } from "./harness/condition.ts";
import { appendNoise } from "./harness/copy_trainer.ts";
import { onLaptop } from "./harness/failover_scene.ts";
import { endsWith, onStage, type Stage } from "./harness/stage.ts";
import { installStandIn } from "./harness/stand_in_sleap_nn.ts";

function clientOf({ lab, folder }: Stage): Room {
  return new Room({
    room: lab.room,
    identity: lab.identity,
    rtc: "auto",
    iceServers: [],
    jobsFolder: join(folder, "records"),
    log: SILENT_LOG,
    signal: new AbortController().signal,
  });
}

Deno.test("e2e: a large job is recorded before its first byte is sent", () =>
  onStage("auto", async (stage) => {
    const results = { "best.ckpt": 'sha256sum <"$input"' };
    const standIn = await installStandIn(stage.folder, { isBare: true, epochs: 1, results });
    await stage.workers([{ name: "gpu", trainer: [...standIn, "--sandbox", "off", "--untried"] }]);
    const count = (pattern: string) => globSync(pattern, { cwd: stage.folder }).length;
    const packagePath = join(stage.folder, "large");
    await appendNoise(packagePath, THREADED_BYTES_MIN);
    const digest = await digestFile(packagePath);
    let partsWhileHashing: number | undefined;
    const spec = {
      kind: "train",
      runner: "sleap-nn",
      package: "video.bin",
      run_name: "a",
    } as const;
    const request: JobRequest = {
      packagePath,
      spec: { ...spec, config_content: SAMPLE_CONFIG },
      outputFolder: join(stage.folder, "model"),
      reattachMs: HANG_MS,
      mayWait: true,
      earlyDigest: {
        path: packagePath,
        async result(beat: (bytes: number) => void) {
          beat(digest.bytes / 2);
          await setTimeout(3000);
          partsWhileHashing = count("**/parts/*.part");
          return digest;
        },
      },
    };

    let journals: number | undefined;
    await using room = clientOf(stage);
    await room.run(request, {
      watch({ type }) {
        if (type === "uploaded") journals ??= count("records/**/tasks/*.jsonl");
      },
    });
    deepEqual({ partsWhileHashing, journals }, { partsWhileHashing: 0, journals: 1 });
    const trainedOn = await Deno.readTextFile(join(request.outputFolder, "best.ckpt"));
    equal(trainedOn, `${digest.sha256}  -\n`);
  }));

Deno.test("e2e: a package that another worker has is copied from there, not from the laptop", () =>
  onStage("auto", async (stage) => {
    const [first] = await stage.workers([{ name: "a" }, { name: "b" }]);
    const file = await stage.package();
    await appendNoise(file, 51_000_000);
    const { size } = await Deno.stat(file);
    const trainOn = async (worker: string) => {
      const args = ["--runner", "demo", "--epochs", "1", "--worker", worker, "--output", worker];
      const train = onLaptop(stage, "train", file, ...args);
      await endsWith(train, 0, HANG_MS);
      const last = (name: string) => train.lines.findLast(({ event }) => event === name) ?? {};
      return [last("uploaded")["bytes"], last("gathered")["bytes"], last("gathered")["from"]];
    };
    deepEqual(await trainOn("a"), [size, undefined, undefined]);
    deepEqual(await trainOn("b"), [0, size, first?.peerId]);
  }));
