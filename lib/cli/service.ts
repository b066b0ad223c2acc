/** The `service` command: runs a long-lived command under the system's service manager. */

import { resolve } from "node:path";
import { object } from "@optique/core/constructs";
import { formatMessage, message } from "@optique/core/message";
import { multiple, optional } from "@optique/core/modifiers";
import { type InferValue, type Parser, parseSync } from "@optique/core/parser";
import { argument, option } from "@optique/core/primitives";
import { extractOptionNames } from "@optique/core/usage";
import { string } from "@optique/core/valueparser";
import { UsageError } from "../base/usage_error.ts";
import { cleanText, jsonText } from "../text/terminal_text.ts";
import { type Command, defineCommand } from "./command/command.ts";
import { openPlanner } from "./job/job_planning.ts";
import { wordValue } from "./option/typed_value.ts";
import { checkWatchFlags } from "./option/watch_option.ts";
import {
  hasWorker,
  MANAGERS,
  renderService,
  SERVICE_KINDS,
  type ServiceId,
  serviceName,
} from "../service/service_file.ts";
import {
  type Host,
  inspectCommand,
  installService,
  servicePath,
  uninstallService,
} from "../service/service_manager.ts";
import { planService, prepareServiceTrainer, type ServiceRequest } from "./service/service_plan.ts";
import { settleSandbox } from "./service/service_sandbox.ts";
import { NATIVE_MANAGER, thisHost } from "./service/this_host.ts";
import { consentQuestion } from "./option/sandbox_consent.ts";
import { signalParser } from "./signal.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { jsonOption, toggle } from "./terminal/toggle.ts";
import { dashboardParser } from "./top.ts";
import { describeTracking, type TrackFlags, trackParser } from "./track.ts";
import { checkShareFlags } from "./web/share_option.ts";
import { shutdownPolicyOf, upParser, workerParser } from "./worker/worker_option.ts";

const parser = object({
  action: argument(wordValue(["install", "uninstall"], { metavar: "ACTION" }), {
    description: message`Install and start the service, or stop and remove it`,
  }),
  kind: argument(wordValue(SERVICE_KINDS, { metavar: "COMMAND" }), {
    description: message`Command that the service runs`,
  }),
  args: multiple(argument(string({ metavar: "OPTIONS" }), {
    description: message`Options for that command`,
  })),
  user: toggle("--user", message`Use your own account's services (default, except for root)`),
  system: toggle("--system", message`Use the system's services; needs administrator rights`),
  runAs: optional(option("--run-as", string({ metavar: "USER" }), {
    description: message`Account for a system service (default: the user who ran sudo)`,
  })),
  print: toggle("--print", message`Print the service file and change nothing`),
  manager: optional(option("--manager", wordValue(MANAGERS, { metavar: "MANAGER" }), {
    description: message`Format for --print (default: this system's)`,
  })),
  json: jsonOption,
});

const command = defineCommand({
  examples: [
    "sleap-rtc service install up",
    "sleap-rtc service install worker --gpu 0 --mount lab=/mnt/lab",
    "sudo sleap-rtc service install signal --port 9000",
    "sleap-rtc service install dashboard --port 8800",
    "sleap-rtc service install worker --print",
    "sleap-rtc service install track recordings --model run",
    "sleap-rtc service uninstall worker",
  ],
  exits: [],
  parser,
  async run(flags, io) {
    const host = thisHost(io);
    const id = identify(flags, host);
    const name = serviceName(id);
    const path = servicePath(id, host);
    const report = (info: object, ...lines: string[]): number => {
      io.out(flags.json ? jsonText({ name, ...id, path, ...info }) : lines.join("\n"));
      return EXIT.ok;
    };
    if (flags.action === "uninstall") {
      if (flags.args.length > 0) {
        throw new UsageError("Uninstall one service at a time, without its command's options.");
      }
      if (flags.print) return report({ removed: false }, cleanText(path));
      if (!await uninstallService(id, host)) {
        return report({ removed: false }, `${name} is not installed as a ${id.scope} service.`);
      }
      return report({ removed: true }, `Removed ${name}. Its rooms, keys and jobs were kept.`);
    }
    const request = { ...id, runAs: flags.runAs, ...parseOptions(id.kind, flags.args) };
    const { service, problems } = await planService(request, host, io);
    if (flags.print) {
      const text = renderService(service);
      for (const problem of problems) host.warn(problem);
      return report({ installed: false, text }, text);
    }
    if (problems.length > 0) throw new UsageError(problems.join(" "));
    const question = consentQuestion(io, flags.json);
    const settled = await settleSandbox(request.worker, service, { host, question });
    await prepareServiceTrainer(request, settled, { host, io });
    const isReady = await installService(settled, host) === "ready";
    const endsAtLogout = hasWorker(id.kind) && id.scope === "user" && id.manager !== "systemd";
    return report(
      { installed: true, ready: isReady },
      `Installed and started ${name} (${cleanText(path)}).`,
      ...(isReady ? [] : ["It is installing sleap-nn, and will take jobs when that is done."]),
      ...(endsAtLogout ? ["Logging out interrupts its jobs. To avoid that, use --system."] : []),
      `To check on it: ${inspectCommand(service)}`,
      ...(id.kind === "up" ? ["To invite someone: sleap-rtc invite --for NAME"] : []),
      ...(id.kind === "dashboard" ? ["To get its link: sleap-rtc dashboard --link"] : []),
    );
  },
});

/** `sleap-rtc service`, with the options of the service's command passed through. */
export const serviceCommand: Command = {
  ...command,
  execute: (args, io, title) => command.execute(separateOptions(args), io, title),
};

/** Moves the options of the service's command behind `--`, so that users need not type it. */
export function separateOptions(args: readonly string[]): readonly string[] {
  const start = args.findIndex((word) => SERVICE_KINDS.some((kind) => kind === word));
  if (start === -1 || args.includes("--")) return args;
  const names = ["--help", "-h", ...extractOptionNames(parser.usage)];
  const isOwn = (word: string, index: number): boolean =>
    index <= start || names.includes(word.replace(/=.*/s, "")) ||
    ["--run-as", "--manager"].includes(args[index - 1] ?? "");
  const others = args.filter((word, index) => !isOwn(word, index));
  return others.length === 0 ? args : [...args.filter(isOwn), "--", ...others];
}

function identify(flags: InferValue<typeof parser>, { uid }: Host): ServiceId {
  const { kind, manager = NATIVE_MANAGER, runAs } = flags;
  if (manager !== NATIVE_MANAGER && !flags.print) {
    throw new UsageError(
      `This system uses ${NATIVE_MANAGER}. Add --print to see the file for ${manager}.`,
    );
  }
  if (manager === "windows" && runAs !== undefined) {
    throw new UsageError("--run-as is not available on Windows. Sign in as that user instead.");
  }
  const wantsSystem = flags.system || runAs !== undefined;
  if (flags.user && wantsSystem) {
    throw new UsageError("--user cannot be combined with --system or --run-as. Choose one.");
  }
  return { kind, manager, scope: wantsSystem || (uid === 0 && !flags.user) ? "system" : "user" };
}

/** Parses with the command's own parser, so a typo fails now and not in a restart loop. */
function parseOptions(
  kind: ServiceId["kind"],
  args: readonly string[],
): Pick<
  ServiceRequest,
  "args" | "usage" | "ports" | "worker" | "room" | "pinInputs" | "data" | "output"
> {
  const parse = <T>(options: Parser<"sync", T, unknown>): T => {
    const result = parseSync(options, args);
    if (result.success) return result.value;
    const reason = formatMessage(result.error).replace(/\s+/g, " ");
    throw new UsageError(`${reason} See \`sleap-rtc ${kind} --help\`.`);
  };
  if (kind === "signal") {
    const server = parse(signalParser);
    return { args, usage: signalParser.usage, ports: portsOf(server), data: server.data };
  }
  if (kind === "track") {
    const watch = parse(trackParser);
    return {
      args,
      usage: trackParser.usage,
      room: watch,
      output: watch.output,
      pinInputs: (typed, io) => pinWatch(watch, typed, io),
    };
  }
  if (kind === "dashboard") {
    const room = parse(dashboardParser);
    const { share, json, link, revokeLink } = room;
    // With --json, the link's token would be written to the service's log.
    if (share || json || link || revokeLink) {
      throw new UsageError(
        "The service runs `dashboard --share`. Remove --share, --json, --link and --revoke-link.",
      );
    }
    checkShareFlags({ ...room, share: true });
    return { args, usage: dashboardParser.usage, room, ports: portsOf(room) };
  }
  const room = kind === "worker" ? parse(workerParser) : undefined;
  const worker = room ?? parse(upParser);
  shutdownPolicyOf(worker);
  const ports = portsOf(worker);
  return room === undefined
    ? { args, usage: upParser.usage, worker, ports }
    : { args, usage: workerParser.usage, worker, room, ports };
}

function portsOf(
  flags: Partial<Record<"port" | "stunPort" | "clusterPort" | "directPort", number | undefined>>,
): number[] {
  return [flags.port, flags.stunPort, flags.clusterPort, flags.directPort].flatMap((port) =>
    port ?? []
  );
}

/**
 * Returns the options of a watch with its model names resolved, because a name could refer to another
 * model after a restart. A wrong folder or model fails now, and not in the log.
 */
async function pinWatch(flags: TrackFlags, args: readonly string[], io: Io): Promise<string[]> {
  checkWatchFlags({ ...flags, watch: true });
  const description = await describeTracking(flags, io);
  const planner = await openPlanner(flags, io);
  await using plan = await planner.watch(description, { ...flags, waits: false });
  const { modelFolders, modelDigest, description: { after } } = plan;
  const replaced = ["--model", "--after", "--model-digest"];
  const isReplaced = (word: string, index: number) =>
    [...replaced, "--watch"].includes(word.replace(/=.*/s, "")) ||
    replaced.includes(args[index - 1] ?? "");
  const model = modelFolders.flatMap((folder) => ["--model", resolve(folder)]);
  if (modelDigest !== undefined) model.push("--model-digest", modelDigest);
  // The ID of a published model or a training job always refers to the same files.
  else if (after !== undefined) model.push("--after", after);
  const end = args.includes("--") ? args.indexOf("--") : args.length;
  const kept = args.slice(0, end).filter((word, index) => !isReplaced(word, index));
  return [...kept, ...model, "--watch", ...args.slice(end)];
}
