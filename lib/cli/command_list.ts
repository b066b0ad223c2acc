/** Lists the commands and loads each on demand, which keeps `--help` fast. */

import type { CommandEntry } from "./command/command.ts";

/** The commands that the overview lists, by heading, with everyday tasks first. */
const GROUPS: Readonly<Record<string, readonly CommandEntry[]>> = {
  "Get started": [
    {
      name: "demo",
      purpose: "Try a server, workers and a training job on this computer",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./demo.ts")).demoCommand,
    },
    {
      name: "join",
      purpose: "Join a room with an invite and remember it",
      isMain: true,
      load: async () => (await import("./join.ts")).joinCommand,
    },
    {
      name: "status",
      purpose: "Show your room, its free GPUs and your jobs",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./status.ts")).statusCommand,
    },
  ],
  "Train and track": [
    {
      name: "gui",
      purpose: "Open SLEAP, and run its training and inference on workers",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./gui.ts")).guiCommand,
    },
    {
      name: "train",
      purpose: "Train a model on a worker and download the results",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./train.ts")).trainCommand,
    },
    {
      name: "track",
      purpose: "Track animals in videos with a trained model",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./track.ts")).trackCommand,
    },
    {
      name: "models",
      purpose: "List your project's and your lab's models, or publish one",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./models.ts")).modelsCommand,
    },
    {
      name: "review",
      purpose: "Collect a job's worst predictions, to correct them in SLEAP",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./review.ts")).reviewCommand,
    },
    {
      name: "export",
      purpose: "Write one current table for each recording of a study",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./export.ts")).exportStudyCommand,
    },
    {
      name: "run",
      purpose: "Run one of a worker's custom commands on your files",
      keepsRights: true,
      load: async () => (await import("./run.ts")).runCommand,
    },
  ],
  "Manage jobs": [
    {
      name: "jobs",
      purpose: "List the room's jobs and those submitted from this computer",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./jobs.ts")).jobsCommand,
    },
    {
      name: "follow",
      purpose: "Show a job's progress and download its results",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./follow.ts")).followCommand,
    },
    {
      name: "results",
      purpose: "Download a job's results, or the files from a failed job",
      keepsRights: true,
      load: async () => (await import("./results.ts")).resultsCommand,
    },
    {
      name: "logs",
      purpose: "Print a job's output",
      keepsRights: true,
      load: async () => (await import("./logs.ts")).logsCommand,
    },
    {
      name: "why",
      purpose: "Show why a job is queued or has failed, or what made a table",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./why.ts")).whyCommand,
    },
    {
      name: "rerun",
      purpose: "Submit a job again, or the failed videos of a batch",
      keepsRights: true,
      load: async () => (await import("./rerun.ts")).rerunCommand,
    },
    {
      name: "stop",
      purpose: "Stop a job early and keep its results",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./job_end.ts")).stopCommand,
    },
    {
      name: "cancel",
      purpose: "Cancel jobs and discard their unfinished work",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./job_end.ts")).cancelCommand,
    },
  ],
  "See and share the GPUs": [
    {
      name: "dashboard",
      purpose: "Open a dashboard of jobs, models and results in your browser",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./top.ts")).dashboardCommand,
    },
    {
      name: "top",
      purpose: "Watch workers, jobs and connections live",
      keepsRights: true,
      load: async () => (await import("./top.ts")).topCommand,
    },
    {
      name: "discover",
      purpose: "List the workers in a room",
      keepsRights: true,
      load: async () => (await import("./discover.ts")).discoverCommand,
    },
    {
      name: "hold",
      purpose: "Reserve a worker for your own jobs",
      keepsRights: true,
      load: async () => (await import("./hold.ts")).holdCommand,
    },
    {
      name: "history",
      purpose: "List past jobs and who submitted them",
      keepsRights: true,
      load: async () => (await import("./history.ts")).historyCommand,
    },
    {
      name: "usage",
      purpose: "Show GPU hours by person and week",
      keepsRights: true,
      load: async () => (await import("./usage.ts")).usageCommand,
    },
  ],
  "Set up a lab": [
    {
      name: "up",
      purpose: "Start a server, a room and a worker on this computer",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./up.ts")).upCommand,
    },
    {
      name: "service",
      purpose: "Run a command such as up or worker as a background service",
      keepsRights: true,
      load: async () => (await import("./service.ts")).serviceCommand,
    },
    {
      name: "signal",
      purpose: "Run a signaling server",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./signal.ts")).signalCommand,
    },
    {
      name: "create-room",
      purpose: "Create a room and its invite",
      isMain: true,
      load: async () => (await import("./create_room.ts")).createRoomCommand,
    },
    {
      name: "invite",
      purpose: "Create a personal invite to a room",
      isMain: true,
      load: async () => (await import("./invite.ts")).inviteCommand,
    },
    {
      name: "worker",
      purpose: "Share this computer's GPUs with a room",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./worker.ts")).workerCommand,
    },
    {
      name: "pool",
      purpose: "Start workers on a Slurm cluster when jobs are queued",
      keepsRights: true,
      load: async () => (await import("./pool.ts")).poolCommand,
    },
  ],
  "Maintain a lab": [
    {
      name: "trainer",
      purpose: "Install, list or remove sleap-nn for this computer's workers",
      keepsRights: true,
      load: async () => (await import("./trainer.ts")).trainerCommand,
    },
    {
      name: "room",
      purpose: "Manage a room and its members",
      keepsRights: true,
      load: async () => (await import("./room.ts")).roomCommand,
    },
    {
      name: "extend-room",
      purpose: "Extend the time until a room expires",
      isMain: true,
      load: async () => (await import("./extend_room.ts")).extendRoomCommand,
    },
    {
      name: "limits",
      purpose: "Show or set weekly limits on high priority and holds",
      keepsRights: true,
      load: async () => (await import("./limits.ts")).limitsCommand,
    },
    {
      name: "drain",
      purpose: "Stop a worker on this computer from accepting new jobs",
      keepsRights: true,
      load: async () => (await import("./drain.ts")).drainCommand,
    },
    {
      name: "clean",
      purpose: "Show and free the disk space that jobs use here",
      load: async () => (await import("./clean.ts")).cleanCommand,
    },
    {
      name: "bench-server",
      purpose: "Load-test a signaling server",
      load: async () => (await import("./bench_server.ts")).benchServerCommand,
    },
    {
      name: "cleanup-cognito",
      purpose: "Delete inactive anonymous users from Amazon Cognito",
      isMain: true,
      keepsRights: true,
      load: async () => (await import("./cleanup_cognito.ts")).cleanupCognitoCommand,
    },
  ],
  "Troubleshoot": [
    {
      name: "doctor",
      purpose: "Diagnose failed or slow connections to workers",
      keepsRights: true,
      load: async () => (await import("./doctor.ts")).doctorCommand,
    },
    {
      name: "timeline",
      purpose: "Show the workers' event logs in time order",
      keepsRights: true,
      load: async () => (await import("./timeline.ts")).timelineCommand,
    },
    {
      name: "support-bundle",
      purpose: "Collect diagnostics for a bug report, without secrets",
      keepsRights: true,
      load: async () => (await import("./support_bundle.ts")).supportBundleCommand,
    },
  ],
  "Other": [
    {
      name: "version",
      purpose: "Show version and system information",
      keepsRights: true,
      load: async () => (await import("./version.ts")).versionCommand,
    },
    {
      name: "completion",
      purpose: "Print a completion script for bash, zsh, fish, nu or pwsh",
      keepsRights: true,
      load: async () => (await import("./completion.ts")).completionCommand(COMMANDS),
    },
  ],
};

/** All commands: those of the overview in its order, then the hidden ones. */
export const COMMANDS: readonly CommandEntry[] = [
  ...Object.values(GROUPS).flat(),
  {
    name: "demo-trainer",
    purpose: "Train a small linear model for the demo",
    isHidden: true,
    load: async () => (await import("./hidden_commands/demo_trainer.ts")).demoTrainerCommand,
  },
  {
    name: "trainer-supervisor",
    purpose: "Start a job's trainer and record its exit status (used by workers)",
    isHidden: true,
    keepsRights: true,
    load: async () =>
      (await import("./hidden_commands/trainer_supervisor.ts")).trainerSupervisorCommand,
  },
  {
    name: "demo-tracker",
    purpose: "Predict keypoints with a model from the demo trainer",
    isHidden: true,
    load: async () => (await import("./hidden_commands/demo_tracker.ts")).demoTrackerCommand,
  },
  {
    name: "notifier",
    purpose: "Send a notification read from standard input (used by --notify)",
    isHidden: true,
    keepsRights: true,
    load: async () => (await import("./hidden_commands/notifier.ts")).notifierCommand,
  },
  {
    name: "background",
    purpose: "Download the results of detached jobs (used by --detach)",
    isHidden: true,
    keepsRights: true,
    load: async () => (await import("./hidden_commands/background.ts")).backgroundCommand,
  },
  {
    name: "job-stages",
    purpose: "Run the stages of a job in order",
    isHidden: true,
    keepsRights: true,
    load: async () => (await import("./hidden_commands/job_stages.ts")).jobStagesCommand,
  },
  {
    name: "job-tables",
    purpose: "Write the CSV or analysis files of a job",
    isHidden: true,
    load: async () => (await import("./hidden_commands/job_tables.ts")).jobTablesCommand,
  },
  {
    name: "service-host",
    purpose: "Run a command without a window and log its output (used by Windows services)",
    isHidden: true,
    keepsRights: true,
    load: async () => (await import("./hidden_commands/service_host.ts")).serviceHostCommand,
  },
];

/** Common guesses at command names, and the arguments that each expands to. */
export const COMMAND_ALIASES: ReadonlyMap<string, readonly string[]> = new Map([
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
      const lines = entries.filter(({ isMain }) => isComplete || isMain)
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
    "Run `sleap-rtc help --all COMMAND` to include connection and administration options.",
    footer,
  ];
}
