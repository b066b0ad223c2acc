/** Sends an input that is hashed on a thread to a real worker. The test holds the hash back. */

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
import { onStage, type Stage } from "./harness/stage.ts";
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
