/** Provides a job service whose warm processes import a probe in place of sleap-nn. */

import { deepEqual, ok } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import type { JobId } from "../../../lib/base/id.ts";
import { RunFolder } from "../../../lib/files/jobs/run_folder.ts";
import { selfPlaces } from "../../../lib/os/self_command.ts";
import { Sandbox } from "../../../lib/worker/trainer/sandbox.ts";
import { lacks } from "../../requirements.ts";
import { eventually, until, withFolder } from "../../support/condition.ts";
import { PROBE_FILES, pythonWith } from "../trainer/python_stand_in.ts";
import { isAlive } from "../trainer/trainer_scene.ts";
import {
  jobOf,
  JobServiceLab,
  type JobServiceLabOptions,
  type LabClient,
  SPEC,
} from "./job_service_lab.ts";

/** The batch size tells the probe what to do. */
export const SUCCEEDS = 1;
export const FAILS = 2;
export const CRASHES = 3;
export const WAITS = 4;
/**
 * Reports in which process it ran, and what it could see. That takes a module inside the process,
 * which a shell script cannot be. It counts its one frame only at its end, and cannot stop early.
 */
export const PROBE = `
import json, os, signal, sys, time, uuid
from sleap_rtc_worker.stage.progress import Progress
from sleap_rtc_worker.stage.stop_request import accept_stop
IMPORT, IMPORTER, calls = uuid.uuid4().hex, os.getpid(), []
print("a warning", file=sys.stderr)
action_in = lambda options: int(options[options.index("--batch_size") + 1])
def run_order(order, options):
    calls.append(1)
    action = action_in(options)
    print("begun", flush=True)
    if action == ${FAILS}:
        print("ValueError: no frames", file=sys.stderr)
        sys.exit(3)
    if action == ${CRASHES}:
        os.kill(os.getpid(), signal.SIGKILL)
    while action == ${WAITS} and not os.path.exists(os.path.dirname(__file__) + "/go"):
        time.sleep(0.01)
    with open(order.predictions, "w") as file:
        json.dump({
            "import": IMPORT,
            "is_fork": IMPORTER != os.getpid(),
            "calls": len(calls),
            "input": open(order.source).read(6),
            "is_input_writable": os.access(order.source, os.W_OK),
            "jobs": os.listdir(".."),
        }, file)
    accept_stop()
    Progress("predicting", 1).report(1)
`;
/** The first import of the quality stage ends it, since the probe writes no real predictions. */
const PACKAGES = {
  ...PROBE_FILES,
  "sleap_nn/cli.py": PROBE,
  "h5py.py": "",
  "numpy.py": "raise SystemExit",
};
const resultSchema = z.object({
  import: z.string(),
  is_fork: z.boolean(),
  calls: z.int(),
  input: z.string(),
  is_input_writable: z.boolean(),
  jobs: z.array(z.string()),
});

export const PRINTED = new Set([
  "a warning",
  "begun",
  "Measuring the quality",
]);

/** A secret in a folder that jobs can read. */
export const INVITE = "sleap_nn/lab.invite";

export const task = (number: number, job = "a"): JobId => jobOf(`job-${job.repeat(12)}t${number}`);
export const SINGLE = jobOf("job-cccccccccccc");

export class Scene {
  readonly lab: JobServiceLab;
  readonly packages: string;

  constructor(lab: JobServiceLab, packages: string) {
    this.lab = lab;
    this.packages = packages;
  }

  get warmFolder(): string {
    return join(this.lab.folder, "worker", "warm", "cpu");
  }

  async warmPid(): Promise<number> {
    const leader = await new RunFolder(join(this.warmFolder, "run")).trainer();
    ok(leader !== undefined && isAlive(leader.pid));
    return leader.pid;
  }

  /** Waits for a standby other than `earlier`, and returns its ID. */
  async standby(earlier?: number): Promise<number> {
    const pid = await eventually(
      "a standby",
      () => this.lab.service.pids.find((one) => one !== earlier && this.#isRecorded(one)),
    );
    await until("its socket", () => existsSync(join(this.warmFolder, "shared", "socket")));
    return pid;
  }

  #isRecorded(pid: number): boolean {
    const record = join(this.warmFolder, "run", "trainer.json");
    try {
      return Deno.readTextFileSync(record).includes(`"pid":${pid},`);
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return false;
      throw error;
    }
  }

  async start(client: LabClient, id: JobId, action: number, more = {}): Promise<void> {
    const { runner, package: labels, run_name } = SPEC;
    const spec = { runner, package: labels, run_name, models: [labels], batch_size: action };
    await client.run(id, { kind: "track", ...spec, ...more });
    await until("the probe", () => this.log(id).includes("begun"));
  }

  async result(client: LabClient, id: JobId): Promise<z.infer<typeof resultSchema>> {
    await client.next("job_done", id);
    const path = join(this.lab.jobFolder(id), "output", "predictions.slp");
    return resultSchema.parse(JSON.parse(await Deno.readTextFile(path)));
  }

  async predict(client: LabClient, id: JobId): Promise<z.infer<typeof resultSchema>> {
    await this.start(client, id, SUCCEEDS);
    return await this.result(client, id);
  }

  log(id: JobId): string[] {
    const text = Deno.readTextFileSync(join(this.lab.jobFolder(id), "events.jsonl"));
    return [...text.matchAll(/"text":"([^"]*)"/g)].map(([, line = ""]) => line);
  }
}

interface SceneOptions extends Pick<JobServiceLabOptions, "cpuSlotCount" | "gpus"> {
  readonly isSandboxed?: boolean;
  /** Further Python files. */
  readonly files?: Readonly<Record<string, string>>;
}

export function test(
  what: string,
  body: (scene: Scene) => Promise<void>,
  { isSandboxed = true, files = {}, cpuSlotCount = 0, gpus }: SceneOptions = {},
): void {
  const ignore = Deno.build.os !== "linux" || lacks("python", "bwrap", "user namespaces");
  Deno.test(`warm process: ${what}`, { ignore }, () =>
    withFolder(async (folder) => {
      const { python, packages } = await pythonWith(folder, { ...PACKAGES, ...files });
      const sandbox = isSandboxed && await Sandbox.open((name) => Deno.env.get(name), {
        self: selfPlaces((name) => Deno.env.get(name)),
        commands: undefined,
        secrets: { folders: [join(folder, "worker")], files: [join(packages, INVITE)] },
      });
      const lab = await JobServiceLab.open(folder, "", {
        python,
        cpuSlotCount,
        gpus,
        ...(sandbox && { sandbox }),
      });
      const scene = new Scene(lab, packages);
      try {
        await body(scene);
      } finally {
        await lab.close();
      }
      deepEqual([existsSync(scene.warmFolder), lab.warnings], [false, []]);
    }));
}
