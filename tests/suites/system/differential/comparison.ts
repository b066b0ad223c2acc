/** Runs generated projects through sleap-nn directly and through sleap-rtc, and compares what happened. */

import { existsSync } from "node:fs";
import { readdir, rm } from "node:fs/promises";
import { delimiter, dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { errorMessage } from "../../../../lib/base/error_message.ts";
import { Lab, type LabWorkerOptions } from "../../../../lib/demo/lab/lab.ts";
import { Program } from "../../../../lib/demo/lab/program.ts";
import { LOOPBACK } from "../../../../lib/demo/lab/site.ts";
import { shellWords } from "../../../../lib/sleap/runner/exported_prediction.ts";
import { pythonOf } from "../../../../lib/sleap/programs/trainer_python.ts";
import { LONG_HANG_MS } from "../harness/condition.ts";
import { failedShortcuts } from "../harness/failed_shortcuts.ts";
import { type Difference, DIFFERENCES } from "./differences.ts";
import { Interrupter, planSchema, type Step } from "./interruptions.ts";

const PROJECTS = program("projects.py");
const RECORDINGS = program("recordings.py");
const GEOMETRIES = program("geometries.py");
const DATA_SETS = program("data_sets.py");
const TRAININGS = program("trainings.py");
const UNFINISHED = program("unfinished.py");
const IDENTITIES = program("identities.py");
const INTERRUPTIONS = program("interruptions.py");
const SUMMARY = program("summary.py");
const WARM_PYTHON = program("warm_python.py");
/** The project whose reference training gives the model for all predictions on numbered frames. */
const MODEL_SEED = 0;
const SHOWN_LINES_MAX = 12;
/** Two seeds of every five run on the worker whose sleap-nn is behind a wrapper script. */
const WRAPPED_REMAINDERS = [0, 3];
const ENDING_COMMANDS = new Map([["is cancelled", "cancel"], ["is stopped", "stop"]]);
/** After these, another run may continue from a checkpoint, which lacks the last frames. */
const RUN_ENDINGS = ["shutdown", "power cut", "killed worker"];
/** The inputs whose interruptions the summary counts. */
const HARD_INPUTS = [
  "labels",
  "shards",
  "batch",
  "dropped frames",
  "varying rate",
  "damaged frames",
];
const WARNING_LINE = /sleap-rtc-warnings\S*\.txt exists$/;
const HEADS = ["bottomup", "centroid", "centered_instance", "single_instance"] as const;

const linesSchema = z.array(z.string());
const differencesSchema = z.array(z.enum(DIFFERENCES));
const projectSchema = z.object({
  direct: z.array(z.object({ args: z.array(z.string()), reading: z.string() })),
  /** Where the commands of sleap-rtc run. */
  folder: z.string().default("laptop"),
  /** Its commands before `remote`. */
  earlier: z.array(z.object({
    args: z.array(z.string()),
    ending: z.enum(["succeeds", "fails", "is cancelled", "is stopped"]),
  })).default([]),
  remote: z.array(z.string()),
  /** The folders of the models that it has made. */
  models: z.array(z.string()).default([]),
  /** Patterns that the output of `remote` must match. */
  said: z.array(z.string()).default([]),
  broken: z.record(z.string(), z.string()).optional(),
  /** The videos with labelled frames for a training. sleap-nn's split may leave such a frame unread. */
  learnt: z.array(z.int()).default([]),
  traits: z.array(z.string()),
  differences: differencesSchema,
});
type Project = z.infer<typeof projectSchema>;

/** The comparison of one project. */
export interface Comparison {
  readonly seed: number;
  /**
   * `same`: the same frames were read and the results are equal. `refused`: the job needs a video that
   * cannot be identified or a model that was never finished, and sleap-rtc named it without starting sleap-nn. The others are faults.
   */
  readonly outcome: "same" | "refused" | "different" | "failed";
  readonly traits: readonly string[];
  /** The listed differences from sleap-nn that were allowed for, besides "Provenance". */
  readonly differences: readonly Difference[];
  readonly detail?: string;
}

/**
 * Compares the project of each seed, all in one lab.
 *
 * @param seeds Several labs may take turns at one iterator.
 * @param sleapNn The executable, as installed by uv, pip or conda.
 * @param movementPython A Python that has the `movement` package.
 * @param bin The program to test; the sources by default.
 */
export async function* compareProjects(
  seeds: Iterable<number>,
  { sleapNn, movementPython, bin }: {
    readonly sleapNn: string;
    readonly movementPython: string;
    readonly bin?: string | undefined;
  },
): AsyncGenerator<Comparison> {
  const python = await pythonOf(sleapNn);
  if (python === undefined) throw new Error(`Cannot tell which Python runs ${sleapNn}`);
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.realPath(await Deno.makeTempDir({ prefix: "differential-" }));
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const movement = stack.use(new Movement(movementPython, folder));
  await startWarmPython(python, folder, stack);
  // Under the tests' variable, a wrapper script that is not seen through would go unnoticed.
  const site = { ...LOOPBACK, within: () => ["env", "-u", "SLEAP_RTC_PLAIN_TRAINER"] };
  const lab = stack.adopt(await Lab.open(folder, "auto", bin, { site }), (lab) => lab.close());
  const mount = join(folder, "project", "mount");
  await Deno.mkdir(mount, { recursive: true });
  await Deno.mkdir(join(folder, "bin"));
  await Deno.copyFile(join(folder, "sleap-nn"), join(folder, "bin/sleap-nn"));
  await Deno.symlink(join(dirname(python), "../lib"), join(folder, "lib"));
  await writeWrapper(python, folder);
  const workers = Object.entries({ direct: "bin/sleap-nn", wrapped: "site/launch" }).map((
    [name, executable],
  ) => ({
    name,
    gpuMemoryMb: 0,
    // The sandbox would hide the socket of the warm Python.
    trainer: [
      ...["--sleap-nn", join(folder, executable), "--untried", "--sandbox", "off"],
      ...["--mount", `lab=${mount}`],
    ],
  }));
  const bench = new Bench(lab, workers, { movement, bin });
  await lab.listed(await lab.addWorkers(workers), LONG_HANG_MS, new AbortController().signal);
  for (const seed of seeds) {
    yield await bench.compare(seed).catch((error: unknown): Comparison => (
      { seed, outcome: "failed", traits: [], differences: [], detail: errorMessage(error) }
    ));
  }
}

/** Puts a `python` and a `sleap-nn` into `folder` that start without importing PyTorch again. */
async function startWarmPython(python: string, folder: string, stack: AsyncDisposableStack) {
  const server = stack.use(
    new Deno.Command(python, {
      args: ["-B", WARM_PYTHON, "serve", folder],
      env: { OMP_NUM_THREADS: "1", CUDA_VISIBLE_DEVICES: "" },
      stdin: "piped",
      stdout: "piped",
    }).spawn(),
  );
  await server.stdin.close();
  const output = server.stdout.getReader();
  stack.defer(() => output.cancel());
  if ((await output.read()).done) throw new Error(`${python} cannot import sleap-nn`);
  const scripts = {
    python: `#!/bin/sh\nexec '${python}' -S '${WARM_PYTHON}' run '${folder}' "$@"\n`,
    "sleap-nn": `#!${folder}/python\nfrom sleap_nn.cli import cli\ncli()\n`,
  };
  for (const [name, text] of Object.entries(scripts)) {
    await Deno.writeTextFile(join(folder, name), text, { mode: 0o755 });
  }
}

/**
 * Writes `site/launch`, which loads a module and then runs sleap-nn. The module has a `sitecustomize`, as
 * those of EasyBuild do. Its Python forks the warm one only if it has the module's variable.
 */
async function writeWrapper(python: string, folder: string): Promise<void> {
  const site = join(folder, "site");
  const files = {
    launch: `#!/bin/sh\n. '${site}/module.sh'\nsite-nn "$@"\n`,
    "module.sh": `export SITE_WARM='${folder}' PATH='${site}':$PATH\n` +
      `export PYTHONPATH='${site}/packages':$PYTHONPATH\n`,
    "packages/sitecustomize.py": "",
    // A fork has long imported sleap-nn, so the worker's probe needs a fresh Python.
    python: `#!/bin/sh\ncase "$*" in *--version) exec '${python}' "$@" ;; esac\n` +
      'exec "${SITE_WARM:?}/python" "$@"\n',
    "site-nn": `#!${site}/python\nimport sys\nsys.executable = "${site}/python"\n` +
      "from sleap_nn.cli import cli\ncli()\n",
  };
  await Deno.mkdir(join(site, "packages"), { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    await Deno.writeTextFile(join(site, name), text, { mode: 0o755 });
  }
}

/** The `movement` package in a process of its own, because its import takes seconds. */
class Movement implements AsyncDisposable {
  readonly #child: Deno.ChildProcess;
  readonly #requests: WritableStreamDefaultWriter<Uint8Array>;
  readonly #answers: AsyncIterator<string>;

  constructor(python: string, home: string) {
    this.#child = new Deno.Command(python, {
      args: ["-B", "-W", "ignore", program("open_in_movement.py")],
      // It writes a log into the home folder.
      env: { HOME: home },
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    this.#requests = this.#child.stdin.getWriter();
    const input = Readable.from(this.#child.stdout);
    this.#answers = createInterface({ input })[Symbol.asyncIterator]();
  }

  /** Returns lines that describe the exports in `folder`. */
  async open(folder: string): Promise<string[]> {
    await this.#requests.write(new TextEncoder().encode(`${folder}\n`));
    const { value } = await this.#answers.next();
    return linesSchema.parse(JSON.parse(z.string({ error: "movement has exited" }).parse(value)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#requests.close();
    await this.#answers.next();
    await this.#child.status;
  }
}

class Bench {
  readonly #lab: Lab;
  readonly #workers: readonly LabWorkerOptions[];
  readonly #movement: Movement;
  readonly #bin: string | undefined;
  /** The worker of the current project. An interrupted job names none, so that it can move. */
  #worker: "direct" | "wrapped" | "any" = "direct";

  constructor(
    lab: Lab,
    workers: readonly LabWorkerOptions[],
    { movement, bin }: { readonly movement: Movement; readonly bin: string | undefined },
  ) {
    this.#lab = lab;
    this.#workers = workers;
    this.#movement = movement;
    this.#bin = bin;
  }

  get #workerArgs(): string[] {
    return this.#worker === "any" ? [] : ["--worker", this.#worker];
  }

  path(inner: string): string {
    return join(this.#lab.folder, "project", inner);
  }

  async compare(seed: number): Promise<Comparison> {
    const earlier = failedShortcuts(this.#lab);
    this.#worker = WRAPPED_REMAINDERS.includes(seed % 5) ? "wrapped" : "direct";
    const results = await this.#compareResults(seed);
    const comparison = { ...results, traits: [...results.traits, `${this.#worker} worker`] };
    const lines = failedShortcuts(this.#lab).filter((line) => !earlier.includes(line));
    if (lines.length === 0) return comparison;
    return { ...comparison, outcome: "failed", detail: [...lines, comparison.detail].join("\n") };
  }

  #compareResults(seed: number): Promise<Comparison> {
    if (seed % 11 === 2 || seed % 11 === 8) return this.#compareSamples(seed);
    // Seven shares no factor with the other numbers by which seeds choose, so every kind keeps its variety.
    if (seed % 7 === 1 || seed % 7 === 6) return this.#compareDataSet(seed);
    if (seed % 14 === 10) return this.#compareIdentities(seed);
    if (seed % 7 === 3) return this.#compareLatest(seed);
    return seed % 2 === 0 ? this.#compareRecordings(seed) : this.#compareLabels(seed);
  }

  /** Returns the folder of a model for predictions. The first call trains it in the project's folder. */
  async #model(name: typeof HEADS[number] | "model"): Promise<string> {
    const { folder } = this.#lab;
    if (existsSync(join(folder, name))) return join(folder, name);
    await this.#clear("reference/results");
    if (name === "model") {
      await this.#runDirectly(await this.#generate([PROJECTS, String(MODEL_SEED)]));
    } else {
      await this.#python([RECORDINGS, "model", name]);
      await this.#python([join(folder, "sleap-nn"), "train", "config.yaml"]);
    }
    await Deno.rename(
      this.path(name === "model" ? "reference/results/model" : name),
      join(folder, name),
    );
    return join(folder, name);
  }

  /** Compares a training on labels files that overlap with one on files that do not. */
  async #compareDataSet(seed: number): Promise<Comparison> {
    await this.#clear("reference/results");
    const project = await this.#generate([DATA_SETS, "generate", String(seed)]);
    const info = { seed, traits: project.traits, differences: project.differences };
    const wanted = [
      ...await this.#runDirectly(project),
      ...await this.#summarize("reference/results"),
    ];
    const { code, output, unsaid } = await this.#runCommands(project);
    if (code !== 0) return { ...info, outcome: "failed", detail: output };
    const reads = await this.#takeReads();
    const got = project.direct.length === 0 ? [] : [...reads, ...await this.#summarize("results")];
    const faults = linesSchema.parse(JSON.parse(await this.#python([DATA_SETS, "check"])));
    return { ...info, ...judge(wanted, [...faults, ...unsaid, ...got], output) };
  }

  /** Compares the samples that a training is given, and its results, for any kind of source. */
  async #compareSamples(seed: number): Promise<Comparison> {
    await this.#clear("reference/results");
    const project = await this.#generate([TRAININGS, "generate", String(seed)]);
    const info = { seed, traits: project.traits, differences: project.differences };
    const resultsIn = async (folder: string) => [
      // A job package's results name other videos, so compare the pictures that they show.
      ...(await this.#summarize(folder)).filter((line) => !/\.slp video \d+: /.test(line)),
      ...linesSchema.parse(JSON.parse(await this.#python([TRAININGS, "pictures", folder]))),
    ];
    const samples = await this.#runDirectly(project);
    if (samples.length === 0) throw new Error(`The reference run of seed ${seed} had no samples`);
    const wanted = [...samples, ...await resultsIn("reference/results")];
    const { code, output, unsaid } = await this.#runCommands(project);
    if (code !== 0) return { ...info, outcome: "failed", detail: output };
    const got = [...unsaid, ...await this.#takeReads(), ...await resultsIn("results")];
    return { ...info, ...judge(wanted, got, output) };
  }

  /** Compares the samples of an identity model that continues with those of an uninterrupted one. */
  async #compareIdentities(seed: number): Promise<Comparison> {
    await this.#clear("reference/results");
    const project = await this.#generate([IDENTITIES, "generate", String(seed)]);
    const info = { seed, traits: project.traits, differences: project.differences };
    const samples = await this.#runDirectly(project);
    if (!samples.some((line) => line.includes(" class_"))) {
      throw new Error(`The reference run of seed ${seed} had no identities`);
    }
    const { code, output } = await this.#runCommands(project);
    if (code !== 0) return { ...info, outcome: "failed", detail: output };
    return { ...info, ...judge(samples, await this.#takeReads(), output) };
  }

  /** Compares a prediction with `latest`, after unfinished trainings, with one by the last whole model. */
  async #compareLatest(seed: number): Promise<Comparison> {
    await this.#clear("reference/results");
    const project = await this.#generate([UNFINISHED, "generate", String(seed)]);
    const info = { seed, traits: project.traits, differences: project.differences };
    const { code, output, unsaid } = await this.#runCommands(project);
    const reads = await this.#takeReads();
    const [direct] = project.direct;
    if (direct === undefined && code === 3 && reads.length + unsaid.length === 0) {
      return { ...info, outcome: "refused" };
    }
    if (direct === undefined || code !== 0) return { ...info, outcome: "failed", detail: output };
    const models = await this.#python([UNFINISHED, "models", String(seed)]);
    direct.args.push(...linesSchema.parse(JSON.parse(models)));
    const wanted = [
      ...await this.#runDirectly(project),
      ...await this.#summarize("reference/results"),
    ];
    const got = [...unsaid, ...reads, ...await this.#summarize("results")];
    return { ...info, ...judge(wanted, got, output) };
  }

  /** Compares everything in the two copies of a project, after a prediction that finds animals. */
  async #compareRecordings(seed: number): Promise<Comparison> {
    const project =
      await (seed % 7 === 0 ? this.#generateGeometry(seed) : this.#generateRecordings(seed));
    const { remote, traits } = project;
    const models = (flag: string) => project.models.flatMap((model) => [flag, model]);
    for (const { args } of project.direct) args.push(...models("-m"));
    await this.#runDirectly(project);
    const arranged = await this.#python([RECORDINGS, "arrange"], "reference");
    const differences = [...project.differences, ...differencesSchema.parse(JSON.parse(arranged))];
    const info = { seed, traits, differences };
    const { hasFailed, output, faults, mayLackExports } = await this.#runInterrupted(
      [...remote, ...models(remote[0] === "sleap-nn" ? "-m" : "--model")],
      info,
    );
    if (hasFailed) return { ...info, outcome: "failed", detail: output };
    const wanted = await this.#summarize("reference");
    const got = await this.#summarize("laptop");
    const hasAnimals = wanted.some((line) => /\.slp \d+: video \d+ \[\(/.test(line));
    traits.push(hasAnimals ? "animals found" : "no animals found");
    const expected = mayLackExports ? withoutLostExports(wanted, got) : wanted;
    return { ...info, ...judge(expected, [...faults, ...got], output) };
  }

  /** Runs a prediction with the seed's interruptions, and resumes it after a stop. Adds to `traits`. */
  async #runInterrupted(args: string[], { seed, traits }: { seed: number; traits: string[] }) {
    const plan = await this.#python([INTERRUPTIONS, "draw", String(seed), ...args]);
    const { steps, is_long } = planSchema.parse(JSON.parse(plan));
    const interrupter = new Interrupter(this.#lab, this.#workers, this.path("steps"));
    if (steps.length > 0) this.#worker = "any";
    const first = await this.#runRemotely(
      [...args, ...args[0] === "track" ? this.#workerArgs : []],
      "laptop",
      (client) => interrupter.run(steps, client),
    );
    const { taken } = interrupter;
    const has = (actions: readonly string[]) =>
      taken.some(({ action }) => actions.includes(action));
    const faults = linesSchema.parse(JSON.parse(await this.#python([INTERRUPTIONS, "check"])));
    // The first step may leave no work in which the second could happen.
    if (steps[0] && taken.length === 0) faults.push(`no moment came for ${nameOf(steps[0])}`);
    const isBatch = traits.includes("batch");
    const files = await readdir(this.path("laptop"), { recursive: true });
    const isPartial = files.some((path) => path.endsWith("partial.predictions.slp"));
    const isResumed = has(["stop"]) && (isPartial || isBatch);
    const last = isResumed ? await this.#runRemotely([...args, "--resume"]) : first;
    // The videos of a batch share their frame numbers.
    const isRepeated = interrupter.repeatedFrames > 0 && !isBatch;
    // A merge cannot use the shards that begin with a damaged frame.
    const mayNotJoin = traits.includes("shards") && traits.includes("damaged frames");
    if (isRepeated && !has(RUN_ENDINGS) && !mayNotJoin) {
      faults.push(`${interrupter.repeatedFrames} frames were predicted twice`);
    }
    const facts = {
      "long video": is_long,
      "separate tracker": interrupter.wasFollowed,
      "partial result resumed": isPartial,
      "frames predicted twice": isRepeated,
      [taken.map(({ action }) => action).join(", then ")]: taken.length > 0,
    };
    const inputs = taken.length > 0 ? HARD_INPUTS.filter((one) => traits.includes(one)) : [];
    traits.push(
      ...Object.keys(facts).filter((name) => facts[name]),
      ...taken.map(nameOf),
      ...inputs.map((input) => `interrupted: ${input}`),
    );
    const inExport = taken.filter(({ moment }) => moment === "the export").map((one) => one.action);
    // A stopped batch lacks videos, and a crashed export fails its command.
    const mayFail = (isBatch && isResumed) || inExport.includes("SIGSEGV");
    return {
      hasFailed: (first.code !== 0 && !mayFail) || (isResumed && last.code !== 0),
      output: isResumed ? first.output + last.output : first.output,
      faults,
      // A stop may find another video of a batch exporting, and `--resume` skips that video.
      mayLackExports: isResumed
        ? isBatch
        : inExport.includes("stop") || inExport.includes("SIGSEGV"),
    };
  }

  async #generateRecordings(seed: number): Promise<Project> {
    const models = [await this.#model("bottomup")];
    await this.#clear();
    return { ...await this.#generate([RECORDINGS, "generate", String(seed)]), models };
  }

  async #generateGeometry(seed: number): Promise<Project> {
    for (const head of HEADS) await this.#model(head);
    await this.#clear();
    return await this.#generate([GEOMETRIES, String(seed), this.#lab.folder]);
  }

  /** Compares the frames that sleap-nn reads and its results, for labels whose videos are hard to find. */
  async #compareLabels(seed: number): Promise<Comparison> {
    const project = await this.#generateLabels(seed);
    const { remote, broken = {}, learnt, traits, differences } = project;
    const info = { seed, traits, differences };
    const wantedReads = await this.#runDirectly(project);
    const wantedResults = await this.#summarize("reference/results");
    if (wantedReads.length === 0 || wantedResults.length === 0) {
      throw new Error(`The reference run of seed ${seed} left nothing to compare`);
    }
    const { code, output } = await this.#runAccepting(
      [...remote, "--output", this.path("results")],
      Object.values(broken),
    );
    if (output.includes(" --map ")) traits.push("guess offered");
    const reads = await this.#takeReads();
    if (output.includes("only these frames")) traits.push("frames packed");
    if (output.includes("Using lab:")) traits.push("read from mount");
    if (code !== 0) {
      // With validation labels, sleap-nn itself requires even the videos that it reads no frame of.
      const isJustified = Object.entries(broken).some(([video, path]) =>
        output.includes(path) &&
        (traits.includes("validation") || learnt.includes(Number(video)) ||
          wantedReads.some((read) => read.startsWith(`video ${video} `)))
      );
      return isJustified && [3, 6].includes(code) && reads.length === 0
        ? { ...info, outcome: "refused" }
        : { ...info, outcome: "failed", detail: output };
    }
    const got = [...reads, ...await this.#summarize("results")];
    return { ...info, ...judge([...wantedReads, ...wantedResults], got, output) };
  }

  async #generateLabels(seed: number): Promise<Project> {
    const model = await this.#model("model");
    await this.#clear("reference/results");
    const project = await this.#generate([PROJECTS, String(seed)]);
    const args = project.direct[0]?.args ?? [];
    if (args[0] === "predict") {
      // Without a threshold even an untrained model gives points and scores that depend on the frame.
      args.push("-m", model, "--peak_threshold", "0", "-o", "results/predictions.slp");
      project.remote.push("--model", model, "--peak-threshold", "0");
    }
    project.remote.push(...this.#workerArgs);
    return project;
  }

  async #clear(...folders: string[]): Promise<void> {
    await rm(this.path(""), { recursive: true, force: true });
    for (const name of ["mount", ...folders]) {
      await Deno.mkdir(this.path(name), { recursive: true });
    }
  }

  async #generate(args: string[]): Promise<Project> {
    return projectSchema.parse(JSON.parse(await this.#python(args)));
  }

  /** Runs a project's job with sleap-nn alone. Returns the frames that its last run has decoded. */
  async #runDirectly({ direct }: Project): Promise<string[]> {
    // Otherwise the reads of the project before would count as those of a job without runs.
    if (direct.length === 0) return [];
    for (const { args, reading } of direct) {
      await this.#takeReads();
      const command = [join(this.#lab.folder, "sleap-nn"), ...args];
      await this.#python(command, "reference", { READING: reading });
    }
    return await this.#takeReads();
  }

  /** Runs all commands of a project. The result, and the frames that were read, are the last one's. */
  async #runCommands({ earlier, remote, folder, said }: Project) {
    const worker = this.#workerArgs;
    for (const { args, ending } of earlier) {
      const command = ENDING_COMMANDS.get(ending);
      const whileRunning = command === undefined
        ? undefined
        : (training: Program) => this.#end(training, command);
      const { code, output } = await this.#runRemotely(
        [...args, ...worker, "--json"],
        folder,
        whileRunning,
      );
      const isKept = ending === "succeeds" || ending === "is stopped";
      if (code !== (isKept ? 0 : 1)) throw new Error(`Exit code ${code}: ${output}`);
    }
    await this.#takeReads();
    const output = ["--output", this.path("results")];
    const result = await this.#runRemotely([...remote, ...worker, ...output], folder);
    const unsaid = said.filter((pattern) => !new RegExp(pattern).test(result.output));
    return { ...result, unsaid: unsaid.map((pattern) => `the output lacks "${pattern}"`) };
  }

  /**
   * Runs a command again with the maps that it offers, as a user does who knows that the videos have
   * moved. The laptop and then a worker may each offer some. Nobody accepts a file for a `lost` video.
   */
  async #runAccepting(
    args: string[],
    lost: readonly string[],
    offersLeft = 2,
  ): Promise<{ code: number; output: string }> {
    const result = await this.#runRemotely(args);
    const [, options] = /same recordings?, add: (--map .*)/.exec(result.output) ?? [];
    const isLost = lost.some((path) => result.output.includes(path));
    if (options === undefined || isLost || offersLeft === 0) return result;
    return await this.#runAccepting([...args, ...shellWords(options)], lost, offersLeft - 1);
  }

  /** Cancels or stops a training once its endless model has a checkpoint. */
  async #end(training: Program, command: string): Promise<void> {
    const { job_id: id } = await training.line(
      ({ event }) => event === "started",
      "the start",
      LONG_HANG_MS,
    );
    await training.line(
      ({ event, epoch }) => event === "epoch" && Number(epoch) > 1,
      "an epoch",
      LONG_HANG_MS,
    );
    await this.#runRemotely([command, String(id)]);
  }

  async #runRemotely(
    args: string[],
    cwd = "laptop",
    whileRunning?: (client: Program) => Promise<void>,
  ): Promise<{ code: number; output: string }> {
    const { environment, folder } = this.#lab;
    const PATH = folder + delimiter + Deno.env.get("PATH");
    const client = new Program({
      args,
      env: {
        ...environment,
        PATH,
        SLEAP_RTC_OPTIONS: this.#workerArgs.join(" "),
      },
      cwd: this.path(cwd),
      bin: this.#bin,
    });
    const [{ code }] = await Promise.all([client.exited(LONG_HANG_MS), whileRunning?.(client)])
      .finally(() => client.end());
    return { code, output: `${args.join(" ")}\n${client.text.stdout}${client.text.stderr}` };
  }

  async #summarize(results: string): Promise<string[]> {
    const summary = linesSchema.parse(JSON.parse(await this.#python([SUMMARY, results])));
    return [...summary, ...await this.#movement.open(this.path(results))];
  }

  /** The frames that sleap-nn has decoded since the last call. */
  async #takeReads(): Promise<string[]> {
    const log = join(this.#lab.folder, "reads");
    await Deno.writeTextFile(log, "", { append: true });
    const lines = (await Deno.readTextFile(log)).split("\n").filter((line) => line !== "");
    await Deno.remove(log);
    return [...new Set(lines)].toSorted();
  }

  async #python(args: string[], cwd = "", env: Record<string, string> = {}): Promise<string> {
    const { success, stdout, stderr } = await new Deno.Command(join(this.#lab.folder, "python"), {
      args,
      cwd: this.path(cwd),
      env,
      signal: AbortSignal.timeout(LONG_HANG_MS),
    }).output();
    const decoder = new TextDecoder();
    if (success) return decoder.decode(stdout);
    throw new Error(`python ${args.join(" ")} failed:\n${decoder.decode(stderr)}`);
  }
}

function nameOf({ action, moment }: Step): string {
  return `${action} in ${moment}`;
}

/** An export that is stopped or crashes is left out, as may be the later ones, with a warning. */
function withoutLostExports(wanted: readonly string[], got: readonly string[]): string[] {
  const lost = wanted.filter((line) => /\.(csv|h5|nwb) exists$/.test(line) && !got.includes(line))
    .map((line) => line.slice(0, -"exists".length));
  const warnings = got.filter((line) => WARNING_LINE.test(line));
  if (lost.length === 0 || warnings.length === 0) return [...wanted];
  const kept = wanted.filter((line) => !lost.some((name) => line.startsWith(name)));
  return [...kept, ...warnings.filter((line) => !wanted.includes(line))];
}

function judge(
  wanted: readonly string[],
  got: readonly string[],
  output: string,
): Pick<Comparison, "outcome" | "detail"> {
  const unopened = got.filter((line) => line.includes("in movement: cannot be opened"));
  if (wanted.toSorted().join("\n") === got.toSorted().join("\n") && unopened.length === 0) {
    return { outcome: "same" };
  }
  const only = (lines: readonly string[], others: readonly string[]) =>
    lines.filter((line) => !others.includes(line)).slice(0, SHOWN_LINES_MAX);
  const detail = [
    ...only(wanted, got).map((line) => `only sleap-nn: ${line}`),
    ...only(got, wanted).map((line) => `only sleap-rtc: ${line}`),
    ...unopened,
    output,
  ].join("\n");
  return { outcome: "different", detail };
}

function program(name: string): string {
  return fileURLToPath(new URL(name, import.meta.url));
}
