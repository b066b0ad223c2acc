/** Provides a server, a worker with a shell script as its trainer, and a job to submit. */

import { join } from "node:path";
import type { FinishedRun } from "../../../lib/remote/run/following.ts";
import type { JobSpec } from "../../../lib/protocol/job/job_spec.ts";
import { SAMPLE_CONFIG } from "../../sleap/config/sample_config.ts";
import { withFolder } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { InProcessWorker, type LabRequest } from "./job_lab.ts";

/** werift's timers and DNS lookups outlive its links by up to a second. */
const WITH_WERIFT = { sanitizeOps: false, sanitizeResources: false };
/** The job for the scripted trainer. */
export const SCRIPTED: JobSpec = {
  kind: "train",
  runner: "sleap-nn",
  package: "labels.pkg.slp",
  run_name: "labels",
  config_content: SAMPLE_CONFIG,
};
/** A trainer that writes its results immediately. */
export const WRITES = "echo weights > output/best.ckpt";
/** A trainer that waits for `InProcessWorker.letGo`. */
export const WAITS = "echo up; while [ ! -e go ]; do sleep 0.02; done";

/** The server, the worker and the request of one test. */
export interface Scene {
  readonly signaling: SignalingLab;
  readonly worker: InProcessWorker;
  readonly request: LabRequest;
}

/** Declares a test with a worker that runs `script`. */
export function test(what: string, script: string, body: (scene: Scene) => Promise<void>): void {
  Deno.test({
    name: `submission: ${what}`,
    ignore: Deno.build.os === "windows",
    ...WITH_WERIFT,
    fn: () =>
      SignalingLab.with((signaling) =>
        withFolder(async (folder) => {
          const worker = await InProcessWorker.start(join(folder, "worker"), script, signaling);
          const packagePath = join(folder, SCRIPTED.package);
          await Deno.writeTextFile(packagePath, "frames ".repeat(100_000));
          try {
            await body({ signaling, worker, request: { folder, packagePath, spec: SCRIPTED } });
          } finally {
            await worker.stop();
          }
        })
      ),
  });
}

/** Returns a submission's result, error or abort reason, without throwing. */
export async function endOf(submission: Promise<FinishedRun>): Promise<unknown> {
  try {
    return await submission;
  } catch (error) {
    return error;
  }
}

/** Lists `folder`, apart from the package and the worker's folder. */
export async function leftovers(folder: string): Promise<string[]> {
  const names = (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name);
  return names.filter((name) => name !== "worker" && name !== SCRIPTED.package).toSorted();
}
