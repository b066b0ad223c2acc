/** The lab of one day: its machines, share, webhook and diary, and the commands that people run. */

import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import type { Program } from "../../../../lib/demo/lab/program.ts";
import { HANG_MS } from "../harness/condition.ts";
import type { Netlab } from "../harness/network/netlab.ts";
import { endsWith, type Stage } from "../harness/stage.ts";
import { DayNetwork, OFFICE } from "./day_network.ts";
import type { CommandRecord } from "./day_record.ts";
import { WorkerClocks } from "./clocks.ts";
import { Share } from "./disks.ts";
import { Machine, WorkerMachine } from "./machines.ts";
import { INPUT_BYTES_MAX, Project } from "./project.ts";
import {
  computerName,
  mayStrand,
  type Person,
  type PlannedJob,
  type Schedule,
} from "./schedule.ts";
import { installStandIn } from "./stand_in.ts";

const JOB_ID = /^job-[a-z2-7]{12}/;
/** The events with which a submitting command names its job. `leased` may name one that never exists. */
const NAMING_EVENTS: readonly unknown[] = [
  "submitted",
  "handed_over",
  "waiting",
  "started",
  "detached",
];

const postSchema = z.object({ job_id: z.string(), status: z.string(), text: z.string() });

/** What a command is for. */
export interface Purpose {
  readonly role: CommandRecord["role"];
  readonly plan?: PlannedJob;
  readonly jobId?: string;
  /** Where it saves results. */
  readonly output?: string | undefined;
}

/** A command that was started. */
export class Command {
  readonly machine: Machine;
  readonly purpose: Purpose;
  readonly program: Program;
  readonly startedAtMs = Date.now();
  endedAtMs = Infinity;
  wasInterrupted = false;
  readonly #args: readonly string[];
  readonly #isAfterRepair: boolean;
  #code: number | null | undefined;
  #endedAt = Infinity;

  constructor(machine: Machine, args: readonly string[], purpose: Purpose, lab: DayLab) {
    this.machine = machine;
    this.purpose = purpose;
    this.program = machine.start(args);
    this.#args = args;
    this.#isAfterRepair = lab.isRepaired;
    this.program.status.then(({ code, signal }) => {
      this.#code = signal === null ? code : null;
      this.#endedAt = lab.diary.length;
      this.endedAtMs = Date.now();
    });
  }

  get isRunning(): boolean {
    return this.#code === undefined;
  }

  /** The job that it was given, or has submitted. A watch has many. */
  get jobId(): string | undefined {
    if (this.purpose.role === "watch") return undefined;
    const { lines } = this.program;
    // A resumed batch may report a video of the earlier job before it names its own.
    const line = lines.find(({ event }) => event === "submitted") ??
      lines.find(({ event }) => NAMING_EVENTS.includes(event));
    return this.purpose.jobId ?? JOB_ID.exec(String(line?.["job_id"]))?.[0];
  }

  get record(): CommandRecord {
    const { lines, text } = this.program;
    const { role, plan } = this.purpose;
    return {
      role,
      text: `${this.#args[0]} of ${plan?.name ?? "the room"} on ${this.machine.name}`,
      plan: plan?.name,
      jobId: this.jobId,
      code: this.#code,
      message: String(lines.at(-1)?.["message"] ?? text.stderr.slice(-300)),
      isDetached: this.#args.includes("--detach"),
      wasInterrupted: this.wasInterrupted,
      isAfterRepair: this.#isAfterRepair,
      isPlaced: lines.some(({ event }) => event === "handed_over" || event === "started"),
      endedAt: this.#endedAt,
    };
  }
}

/** A room with the machines of a schedule. */
export class DayLab {
  readonly stage: Stage;
  readonly schedule: Schedule;
  readonly share: Share;
  readonly project: Project;
  readonly clocks: WorkerClocks;
  /** Absent if all machines share the loopback interface. */
  readonly network: DayNetwork | undefined;
  readonly workers: WorkerMachine[] = [];
  readonly commands: Command[] = [];
  readonly posts: z.infer<typeof postSchema>[] = [];
  readonly kicked = new Set<Person>();
  /** See `DayRecord`. */
  readonly ruined: string[] = [];
  readonly damaged: string[] = [];
  readonly stranded: string[] = [];
  readonly faults: string[] = [];
  /** Set once all faults have ended. */
  isRepaired = false;
  readonly #invites = new Map<string, string>();
  readonly #computers = new Map<string, Machine>();

  constructor(stage: Stage, schedule: Schedule, net: Netlab | undefined) {
    this.stage = stage;
    this.schedule = schedule;
    this.share = new Share(join(stage.folder, "storage"), join(stage.folder, "mount"));
    this.project = new Project(stage.folder, this.share.source, schedule);
    this.clocks = new WorkerClocks(stage.folder);
    this.network = net && new DayNetwork(net, this);
  }

  /** Writes the inputs, invites everybody and starts the workers. */
  async open(): Promise<void> {
    const { stage, schedule: { jobs, workers, newcomers, notifiers } } = this;
    this.note("open");
    await this.project.create();
    const { sleapNn, settings } = await installStandIn(stage.folder);
    await Promise.all([
      this.#invite("gpus", "worker"),
      ...[...new Set(jobs.map(({ person }) => person))].map((name) => this.#invite(name, "user")),
    ]);
    const webhook = this.#serveWebhook();
    for (const [index, name] of [...workers, ...newcomers].entries()) {
      const args = [
        ...["--runner", "sleap-nn", "--runner", "command", "--sleap-nn", sleapNn, "--untried"],
        // The stand-in writes to the diary, which a sandbox would hide.
        ...["--sandbox", "off", "--drain-timeout", "0", "--mount", `lab=${this.share.path}`],
        ...["--gpu-memory", String(24_000 - 1_000 * index), "--gpu-model", "none"],
        ...["--inputs-max", `${INPUT_BYTES_MAX / 1e6}MB`],
      ];
      const env = {
        SLEAP_RTC_CONFIG: settings,
        ...(mayStrand(this.schedule) && this.clocks.variables),
        ...(notifiers.includes(name) && { SLEAP_RTC_WEBHOOK: webhook }),
      };
      const invite = this.#invites.get("gpus") ?? "";
      this.workers.push(new WorkerMachine(stage.lab, { name, invite, args, env }));
    }
    await Promise.all(this.workers.slice(0, workers.length).map((worker) => worker.boot()));
    const started = this.workers.flatMap(({ name, programs }) =>
      programs.map((program) => ({ name, program }))
    );
    await Promise.all(started.map(({ name, program }) =>
      program.line(
        (line) => line["event"] === "mesh_complete" && line["workers"] === workers.length,
        `the links of ${name}`,
        HANG_MS,
      )
    ));
  }

  /** The computers that were used so far, other than workers. */
  get computers(): Machine[] {
    return [...this.#computers.values()];
  }

  /** Returns a person's computer. Its data folder and the results are on its disk. */
  computer(person: Person, kind: "laptop" | "desktop" = "laptop"): Machine {
    const name = computerName(person, kind);
    const invite = this.#invites.get(person) ?? "";
    const machine = this.#computers.get(name) ??
      new Machine(this.stage.lab, { name, invite, home: "disk/home" });
    this.#computers.set(name, machine);
    return machine;
  }

  /** Starts a command, and wakes the machine for it. */
  run(machine: Machine, args: readonly string[], purpose: Purpose): Command {
    machine.resume();
    const command = new Command(machine, args, purpose, this);
    this.commands.push(command);
    return command;
  }

  /** Returns a new folder for results on a machine. */
  newOutput(machine: Machine, { name }: PlannedJob): string {
    return join(machine.disk.path, `${name}-${this.commands.length}`);
  }

  /** Returns the first submission of a job. */
  submissionOf(name: string | undefined): Command | undefined {
    return this.commands.find(({ purpose }) =>
      purpose.role === "submit" && purpose.plan?.name === name
    );
  }

  /** Returns the folder for the results of a watch, which all its starts share. */
  watchOutput({ name, person }: PlannedJob): string {
    return join(this.computer(person).disk.path, name);
  }

  /** Runs a command of the room's owner to its end, and returns its last line. */
  async asOwner(...args: string[]): Promise<unknown> {
    const program = this.stage.lab.start([...args, "--json"]);
    await endsWith(program, 0, HANG_MS);
    return program.lines.at(-1);
  }

  /** Adds a line to the diary, to which the stand-in writes too. */
  note(text: string): void {
    appendFileSync(join(this.stage.folder, "diary"), `${Math.floor(Date.now() / 1000)} ${text}\n`);
  }

  /** The diary's lines, each with its time in seconds since 1970. */
  get diary(): { readonly seconds: number; readonly text: string }[] {
    return readFileSync(join(this.stage.folder, "diary"), "utf8").trimEnd().split("\n")
      .map((line) => ({ seconds: parseInt(line), text: line.replace(/^\d+ /, "") }));
  }

  async #invite(name: string, role: string): Promise<void> {
    const line = await this.asOwner("invite", "--for", name, "--role", role);
    this.#invites.set(name, z.object({ invite: z.string() }).parse(line).invite);
  }

  #serveWebhook(): string {
    const hostname = this.network?.net.addressOf(OFFICE) ?? "127.0.0.1";
    const address = { hostname, port: 0, onListen() {} };
    const server = this.stage.cleanup.use(Deno.serve(address, async (request) => {
      const post = postSchema.parse(await request.json());
      this.posts.push(post);
      this.note(`webhook ${post.job_id} ${post.status}`);
      return new Response();
    }));
    return `http://${hostname}:${server.addr.port}/`;
  }
}
