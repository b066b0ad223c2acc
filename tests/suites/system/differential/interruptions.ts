/** Interrupts a prediction at the moments at which `interruptions.py` holds it. */

import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { z } from "zod";
import type { Lab, LabWorkerOptions } from "../../../../lib/demo/lab/lab.ts";
import type { Program } from "../../../../lib/demo/lab/program.ts";
import { RunFolder } from "../../../../lib/files/jobs/run_folder.ts";
import { eventually, LONG_HANG_MS, waitFor } from "../harness/condition.ts";
import { processesOf, processTable } from "../harness/process_table.ts";

const stepSchema = z.object({
  action: z.enum(["stop", "shutdown", "power cut", "killed worker", "SIGSEGV", "SIGKILL"]),
  moment: z.string(),
});
/** One interruption. */
export type Step = z.infer<typeof stepSchema>;
/** The interruptions of a job, and whether the worker treats its videos as long ones. */
export const planSchema = z.object({ steps: z.array(stepSchema), is_long: z.boolean() });

/** `live` is a folder within that of the process's run. */
const holdSchema = z.object({ pid: z.int(), live: z.string() });
type Hold = z.infer<typeof holdSchema>;

/** Carries out the steps in one folder. */
export class Interrupter {
  /** The steps whose moment has come. */
  readonly taken: Step[] = [];
  readonly #lab: Lab;
  readonly #workers: readonly LabWorkerOptions[];
  readonly #folder: string;
  readonly #stops: Program[] = [];

  constructor(lab: Lab, workers: readonly LabWorkerOptions[], folder: string) {
    this.#lab = lab;
    this.#workers = workers;
    this.#folder = folder;
  }

  /** Returns once all steps are taken, or `client` has exited. */
  async run(steps: readonly Step[], client: Program): Promise<void> {
    let hasExited = false;
    client.status.then(() => hasExited = true);
    for (const [number, step] of steps.entries()) {
      const file = join(this.#folder, `${number}.json`);
      const hold = await eventually(
        step.moment,
        () => this.#hold(number) ?? (hasExited ? null : undefined),
        LONG_HANG_MS,
      );
      if (hold !== null) {
        this.taken.push(step);
        await this.#take(step, hold, file);
      }
      await rm(file, { force: true });
    }
    await client.status;
    await Promise.all(this.#stops.map((stop) => stop.end()));
  }

  /** Whether a second process has tracked or saved during the prediction. */
  get wasFollowed(): boolean {
    return existsSync(join(this.#folder, "followed"));
  }

  /** The number of frames that were predicted again after they had been recorded. */
  get repeatedFrames(): number {
    const frames = this.#read("predicted").match(/\d+/g) ?? [];
    return frames.length - new Set(frames).size;
  }

  #read(name: string): string {
    const path = join(this.#folder, name);
    return existsSync(path) ? Deno.readTextFileSync(path) : "";
  }

  #hold(number: number): Hold | undefined {
    const text = this.#read(`${number}.held`);
    return text.endsWith("\n") ? holdSchema.parse(JSON.parse(text)) : undefined;
  }

  async #take({ action }: Step, { pid, live }: Hold, file: string): Promise<void> {
    const [, folder = "", job = ""] = /^(.*)\/jobs\/(job-\w{12})/.exec(live) ?? [];
    const worker = this.#lab.workers.findLast(({ peerId }) => folder.endsWith(peerId));
    if (worker === undefined) throw new Error(`No worker has the folder of ${live}`);
    const isGone = () => !processTable().some((row) => row.pid === pid);
    if (action === "stop") {
      this.#stops.push(this.#lab.start(["stop", job]));
      const run = new RunFolder(join(dirname(live), "run"));
      // An attempt with nothing left to predict may report no work, and then gets no signal.
      const isWithheld = async () =>
        await run.stopRequest() === "stop" && (await run.progress())?.phase === "loading";
      return await waitFor(
        "the stop's signal",
        () => !existsSync(file) || isGone() || isWithheld(),
      );
    }
    if (action === "SIGSEGV" || action === "SIGKILL") {
      Deno.kill(pid, action);
      return await waitFor("the crash", isGone);
    }
    const signal = action === "shutdown" ? "SIGTERM" : "SIGKILL";
    const others = [pid, ...processesOf(folder).map((row) => row.pid)];
    worker.program.signal(signal);
    for (const other of action === "killed worker" ? [] : others) signalIfAlive(other, signal);
    await rm(file);
    await worker.program.exited(LONG_HANG_MS);
    await this.#lab.addWorkers(this.#workers.filter(({ name }) => name === worker.name));
  }
}

function signalIfAlive(pid: number, signal: Deno.Signal): void {
  try {
    Deno.kill(pid, signal);
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
