/** Lists the commands and loads each on demand, which keeps `--help` fast. */

import type { Command, CommandEntry } from "./command/command.ts";

/**
 * Commands that start with all permissions, because they start trainers, inspect processes, open
 * peer links or call AWS. Those that only need them at startup drop them afterwards.
 */
const KEEP_RIGHTS: readonly string[] = [
  "signal",
  "up",
  "service",
  "worker",
  "drain",
  "pool",
  "trainer",
  "room",
  "discover",
  "top",
  "dashboard",
  "gui",
  "train",
  "track",
  "models",
  "run",
  "jobs",
  "status",
  "logs",
  "rerun",
  "completion",
  "why",
  "doctor",
  "history",
  "usage",
  "hold",
  "limits",
  "timeline",
  "support-bundle",
  "follow",
  "stop",
  "cancel",
  "results",
  "review",
  "export",
  "cleanup-cognito",
  "demo",
  "version",
  "trainer-supervisor",
  "job-stages",
  "notifier",
  "background",
  "service-host",
];

function entry(name: string, purpose: string, load: () => Promise<Command>): CommandEntry {
  return { name, purpose, isHidden: false, keepsRights: KEEP_RIGHTS.includes(name), load };
}

/** The commands that the overview lists, by heading, with everyday tasks first. */
const GROUPS: Readonly<Record<string, readonly CommandEntry[]>> = {
  "Get started": [
    entry(
      "demo",
      "Try a server, workers and a training job on this computer",
      async () => (await import("./demo.ts")).demoCommand,
    ),
    entry(
      "join",
      "Join a room with an invite and remember it",
      async () => (await import("./join.ts")).joinCommand,
    ),
    entry(
      "status",
      "Show your room, its free GPUs and your jobs",
      async () => (await import("./status.ts")).statusCommand,
    ),
  ],
  "Train and track": [
    entry(
      "gui",
      "Open SLEAP, and run its training and inference on workers",
      async () => (await import("./gui.ts")).guiCommand,
    ),
    entry(
      "train",
      "Train a model on a worker and download the results",
      async () => (await import("./train.ts")).trainCommand,
    ),
    entry(
      "track",
      "Track animals in videos with a trained model",
      async () => (await import("./track.ts")).trackCommand,
    ),
    entry(
      "models",
      "List your project's and your lab's models, or publish one",
      async () => (await import("./models.ts")).modelsCommand,
    ),
    entry(
      "review",
      "Collect a job's worst predictions in a project, to correct them in SLEAP",
      async () => (await import("./review.ts")).reviewCommand,
    ),
    entry(
      "export",
      "Write one current table for each recording of a study",
      async () => (await import("./export.ts")).exportStudyCommand,
    ),
    entry(
      "run",
      "Run one of a worker's custom commands on your files",
      async () => (await import("./run.ts")).runCommand,
    ),
  ],
  "Manage jobs": [
    entry(
      "jobs",
      "List the room's jobs and those submitted from this computer",
      async () => (await import("./jobs.ts")).jobsCommand,
    ),
    entry(
      "follow",
      "Show a job's progress and download its results",
      async () => (await import("./follow.ts")).followCommand,
    ),
    entry(
      "results",
      "Download a job's results, or the files from a failed job",
      async () => (await import("./results.ts")).resultsCommand,
    ),
    entry(
      "logs",
      "Print a job's output",
      async () => (await import("./logs.ts")).logsCommand,
    ),
    entry(
      "why",
      "Show why a job is queued or has failed, or what made a table",
      async () => (await import("./why.ts")).whyCommand,
    ),
    entry(
      "rerun",
      "Submit a job again, or the failed videos of a batch",
      async () => (await import("./rerun.ts")).rerunCommand,
    ),
    entry(
      "stop",
      "Stop a job early and keep its results",
      async () => (await import("./job_end.ts")).stopCommand,
    ),
    entry(
      "cancel",
      "Cancel a queued or running job and discard its results",
      async () => (await import("./job_end.ts")).cancelCommand,
    ),
  ],
  "See and share the GPUs": [
    entry(
      "top",
      "Watch workers, jobs and connections live",
      async () => (await import("./top.ts")).topCommand,
    ),
    entry(
      "discover",
      "List the workers in a room",
      async () => (await import("./discover.ts")).discoverCommand,
    ),
    entry(
      "hold",
      "Reserve a worker for your own jobs",
      async () => (await import("./hold.ts")).holdCommand,
    ),
    entry(
      "history",
      "List past jobs and who submitted them",
      async () => (await import("./history.ts")).historyCommand,
    ),
    entry(
      "usage",
      "Show GPU hours by person and week",
      async () => (await import("./usage.ts")).usageCommand,
    ),
  ],
  "Set up a lab": [
    entry(
      "up",
      "Start a server, a room and a worker on this computer",
      async () => (await import("./up.ts")).upCommand,
    ),
    entry(
      "service",
      "Run a command such as up or worker as a background service",
      async () => (await import("./service.ts")).serviceCommand,
    ),
    entry(
      "signal",
      "Run a signaling server",
      async () => (await import("./signal.ts")).signalCommand,
    ),
    entry(
      "create-room",
      "Create a room and its invite",
      async () => (await import("./create_room.ts")).createRoomCommand,
    ),
    entry(
      "invite",
      "Create a personal invite to a room",
      async () => (await import("./invite.ts")).inviteCommand,
    ),
    entry(
      "worker",
      "Share this computer's GPUs with a room",
      async () => (await import("./worker.ts")).workerCommand,
    ),
    entry(
      "pool",
      "Start workers on a Slurm cluster when jobs are queued",
      async () => (await import("./pool.ts")).poolCommand,
    ),
  ],
  "Maintain a lab": [
    entry(
      "trainer",
      "Install, list or remove sleap-nn for this computer's workers",
      async () => (await import("./trainer.ts")).trainerCommand,
    ),
    entry(
      "room",
      "Manage a room and its members",
      async () => (await import("./room.ts")).roomCommand,
    ),
    entry(
      "extend-room",
      "Extend the time until a room expires",
      async () => (await import("./extend_room.ts")).extendRoomCommand,
    ),
    entry(
      "limits",
      "Show or set weekly limits on high priority and holds",
      async () => (await import("./limits.ts")).limitsCommand,
    ),
    entry(
      "drain",
      "Stop a worker on this computer from accepting new jobs",
      async () => (await import("./drain.ts")).drainCommand,
    ),
    entry(
      "clean",
      "Show and free the disk space that jobs use here",
      async () => (await import("./clean.ts")).cleanCommand,
    ),
    entry(
      "bench-server",
      "Load-test a signaling server",
      async () => (await import("./bench_server.ts")).benchServerCommand,
    ),
    entry(
      "cleanup-cognito",
      "Delete inactive anonymous users from Amazon Cognito",
      async () => (await import("./cleanup_cognito.ts")).cleanupCognitoCommand,
    ),
  ],
  "Troubleshoot": [
    entry(
      "doctor",
      "Diagnose failed or slow connections to workers",
      async () => (await import("./doctor.ts")).doctorCommand,
    ),
    entry(
      "timeline",
      "Show the workers' event logs in time order",
      async () => (await import("./timeline.ts")).timelineCommand,
    ),
    entry(
      "support-bundle",
      "Collect diagnostics for a bug report, without secrets",
      async () => (await import("./support_bundle.ts")).supportBundleCommand,
    ),
  ],
  "Other": [
    entry(
      "version",
      "Show version and system information",
      async () => (await import("./version.ts")).versionCommand,
    ),
    entry(
      "completion",
      "Print a shell completion script",
      async () => (await import("./completion.ts")).completionCommand(COMMANDS),
    ),
  ],
};

/** All commands: those of the overview in its order, then the hidden ones. */
export const COMMANDS: readonly CommandEntry[] = [
  ...Object.values(GROUPS).flat(),
  ...[
    entry(
      "demo-trainer",
      "Train a small linear model for the demo",
      async () => (await import("./hidden_commands/demo_trainer.ts")).demoTrainerCommand,
    ),
    entry(
      "trainer-supervisor",
      "Start a job's trainer and record its exit status (used by workers)",
      async () =>
        (await import("./hidden_commands/trainer_supervisor.ts")).trainerSupervisorCommand,
    ),
    entry(
      "demo-tracker",
      "Predict keypoints with a model from the demo trainer",
      async () => (await import("./hidden_commands/demo_tracker.ts")).demoTrackerCommand,
    ),
    entry(
      "notifier",
      "Send a notification read from standard input (used by --notify)",
      async () => (await import("./hidden_commands/notifier.ts")).notifierCommand,
    ),
    entry(
      "background",
      "Download the results of detached jobs (used by --detach)",
      async () => (await import("./hidden_commands/background.ts")).backgroundCommand,
    ),
    entry(
      "job-stages",
      "Run the stages of a job in order",
      async () => (await import("./hidden_commands/job_stages.ts")).jobStagesCommand,
    ),
    entry(
      "job-tables",
      "Write the CSV or analysis files of a job",
      async () => (await import("./hidden_commands/job_tables.ts")).jobTablesCommand,
    ),
    entry(
      "service-host",
      "Run a command without a window and log its output (used by Windows services)",
      async () => (await import("./hidden_commands/service_host.ts")).serviceHostCommand,
    ),
  ].map((one) => ({ ...one, isHidden: true })),
];

/** The command behind the alias `dashboard`. */
export const DASHBOARD: CommandEntry = entry(
  "dashboard",
  "Open a dashboard of jobs, models and results in your browser",
  async () => (await import("./top.ts")).dashboardCommand,
);

/** Common guesses at command names, and the arguments that each expands to. */
export const COMMAND_ALIASES: ReadonlyMap<string, readonly string[]> = new Map([
  ["dashboard", ["top", "--web"]],
  ["predict", ["track"]],
  ["download", ["results"]],
  ["workers", ["discover"]],
  ["queue", ["jobs", "--state", "queued"]],
]);

/** The command that a command line selects, and its remaining arguments. */
export interface CommandChoice {
  /** Absent if no word names a command. */
  readonly entry?: CommandEntry;
  /** The unrecognized word in the command's position, if any. */
  readonly unknownWord?: string;
  /** All other words, in order. Options may precede the command. */
  readonly rest: readonly string[];
}

/**
 * Finds the first word that names a command. An earlier word that is neither an option nor a
 * possible option value is reported as an unknown command instead.
 */
export function chooseCommand(args: readonly string[]): CommandChoice {
  let unknownWord: string | undefined;
  for (const [index, word] of args.entries()) {
    if (word === "--") break;
    if (word.startsWith("-")) continue;
    const found = COMMANDS.find(({ name }) => name === word);
    if (found !== undefined && unknownWord === undefined) {
      return { entry: found, rest: args.toSpliced(index, 1) };
    }
    const before = args[index - 1];
    const mayBeValue = before !== undefined && before.startsWith("-") && !before.includes("=");
    if (!mayBeValue) unknownWord ??= word;
  }
  return unknownWord === undefined ? { rest: args } : { unknownWord, rest: args };
}

/** The commands of daily work and of a lab's setup, which fit on one screen. */
const MAIN_COMMANDS: readonly string[] = [
  ...["demo", "join", "status", "gui", "train", "track", "models", "review", "export"],
  ...["jobs", "follow", "why", "stop", "cancel", "top"],
  ...["up", "signal", "create-room", "worker", "extend-room", "cleanup-cognito"],
];

/** The overview that `sleap-rtc --help` prints. `--all` asks for the complete one. */
export function overviewLines(isComplete: boolean): string[] {
  const shown = COMMANDS.filter(({ isHidden }) => !isHidden);
  const width = Math.max(...shown.map(({ name }) => name.length));
  const commands = [
    "Train SLEAP models and track animals on your lab's GPUs, from your laptop.",
    "",
    "Usage: sleap-rtc COMMAND [OPTION]...",
    "",
    ...Object.entries(GROUPS).flatMap(([heading, entries]) => {
      const lines = entries.filter(({ name }) => isComplete || MAIN_COMMANDS.includes(name))
        .map(({ name, purpose }) => `  ${name.padEnd(width)}  ${purpose}`);
      return lines.length === 0 ? [] : [`${heading}:`, ...lines, ""];
    }),
  ];
  const footer = "Run `sleap-rtc COMMAND --help` for options, examples and exit codes.";
  if (!isComplete) {
    return [...commands, "Run `sleap-rtc help --all` for all commands and settings.", footer];
  }
  return [
    ...commands,
    "Aliases:",
    ...[...COMMAND_ALIASES].map(([alias, words]) => `  ${alias.padEnd(width)}  ${words.join(" ")}`),
    "",
    "Examples:",
    "  sleap-rtc up                      on the lab's first GPU computer",
    "  sleap-rtc join                    once on every other computer",
    "  sleap-rtc train labels.pkg.slp    on your laptop",
    "",
    "Settings, from highest to lowest priority:",
    "  1. Command-line options",
    "  2. Environment variables, such as SLEAP_RTC_INVITE and SLEAP_RTC_SERVER",
    "  3. TOML: SLEAP_RTC_CONFIG, or else ./sleap-rtc.toml and your config.toml",
    "     (in ~/.config/sleap-rtc on Linux)",
    "  4. The saved room (see `sleap-rtc room list`)",
    "",
    "A symlink to sleap-rtc named sleap-nn or sleap runs their commands on a worker.",
    "",
    footer,
  ];
}
