/** Works out a service's account, command and environment, and checks that it could start. */

import { lstatSync, readFileSync, readlinkSync } from "node:fs";
import { basename, delimiter, dirname, isAbsolute, join, resolve } from "node:path";
import type { Usage } from "@optique/core/usage";
import { UsageError } from "../../base/usage_error.ts";
import { openMounts } from "../../files/mounts/configured_mounts.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { TextFileError } from "../../os/disk/text_file.ts";
import { mountPointOf } from "../../os/mount_point.ts";
import { runtimeCacheVariables } from "../../os/runtime_cache.ts";
import { selfCommand, selfPlaces } from "../../os/self_command.ts";
import { USER_CANNOT_WORK } from "../../protocol/member/invite_role.ts";
import {
  type Config,
  ConfigError,
  installationFolder,
  loadConfig,
  VARIABLES,
} from "../../settings/config.ts";
import { LOCAL_CONFIG } from "../../settings/config_file.ts";
import { isSavedUser, roomAccessOf, roomSetting } from "../../settings/room_access.ts";
import { expandPathArguments } from "../option/path_arguments.ts";
import { type RoomFlags, roomLayer } from "../option/room_option.ts";
import { lacksTrainer, offerTrainer, type TrainerFlags } from "../option/trainer_offer.ts";
import { workerLayer } from "../option/worker_layer.ts";
import { runnerSetup } from "../setup/worker_setup.ts";
import type { Io } from "../terminal/io.ts";
import {
  drainProblem,
  privilegedPort,
  type Service,
  type ServiceId,
  serviceName,
} from "../../service/service_file.ts";
import {
  accountOf,
  type Host,
  selinuxProblem,
  servicePath,
} from "../../service/service_manager.ts";

/** Copied into the service with absolute paths, if it runs as the same user. */
const FOLDER_VARIABLES = [
  ...["SLEAP_RTC_HOME", "SLEAP_RTC_CONFIG", "SLEAP_RTC_CA", "DENO_DIR"],
  ...["XDG_CONFIG_HOME", "XDG_DATA_HOME", "XDG_CACHE_HOME"],
  ...["VIRTUAL_ENV", "CONDA_PREFIX", "UV_TOOL_DIR", "PIPX_HOME"],
];
const WORKER_VARIABLES = [
  ...["PATH", "LD_LIBRARY_PATH", "SLEAP_RTC_SERVER", "SLEAP_RTC_ROOM_ID", "ENABLE_ROOM_REGISTRY"],
  ...["CUDA_VISIBLE_DEVICES", "CUDA_DEVICE_ORDER", "ROCR_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES"],
  "SLEAP_RTC_PLAIN_SERVER",
  "SLEAP_RTC_SHORTCUTS",
  "SLEAP_RTC_STANDBY",
  "SLEAP_RTC_PLAIN_TRAINER",
  "SLEAP_RTC_LOG",
  "SLEAP_NN_DISABLE_MPS",
];
const SERVER_VARIABLES = [
  ...["AWS_REGION", "AWS_DEFAULT_REGION", "SLEAP_RTC_DYNAMODB_TABLE", "ENABLE_ROOM_REGISTRY"],
  ...["COGNITO_REGION", "COGNITO_USER_POOL_ID", "COGNITO_APP_CLIENT_ID"],
  "SLEAP_RTC_LOG",
];
const ROOM_SECRETS = ["SLEAP_RTC_INVITE", "SLEAP_RTC_ROOM_TOKEN", "SLEAP_RTC_ROOM_SECRET"];
/** Never copied. A proxy's URL may contain a password. */
const OTHER_SECRETS = [
  ...["SLEAP_RTC_REDIS_PASSWORD", "AWS_SECRET_ACCESS_KEY", "WANDB_API_KEY", "SLEAP_RTC_WEBHOOK"],
  ...["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "http_proxy", "https_proxy", "all_proxy"],
];
/** Reported if they are set but not copied. A new setting may be a secret, so it starts out here. */
const SETTING_VARIABLES: readonly string[] = [
  ...Object.values(VARIABLES),
  "SLEAP_RTC_HOME",
  "SLEAP_RTC_CONFIG",
  "SLEAP_RTC_NOTIFY",
  "SSL_CERT_FILE",
  "SSL_CERT_DIR",
  "NO_PROXY",
  "no_proxy",
];
/** Folders that systemd hides from a dynamic account. */
const HIDDEN = /^\/(home|root|run\/user|tmp|var\/tmp)\//;

/** The service that the user asked for. */
export interface ServiceRequest extends ServiceId {
  readonly runAs: string | undefined;
  /** The options of the service's command, as typed, and their grammar. */
  readonly args: readonly string[];
  readonly usage: Usage;
  readonly ports?: Service["ports"];
  /** The `--data` of `signal`. */
  readonly data?: string | undefined;
  /** The `--output` of a watch. */
  readonly output?: string | undefined;
  /** The parsed options of `worker` or `up`. */
  readonly worker?: Parameters<typeof workerLayer>[0] & TrainerFlags & {
    readonly leaveJobs: boolean;
    readonly drainTimeout: number | undefined;
  };
  /** The parsed options of a command that joins a room. */
  readonly room?: RoomFlags;
  /** Checks the command's inputs as the service will see them, and returns its final options. */
  readonly pinInputs?: (args: readonly string[], io: Io) => Promise<string[]>;
}

/** A service, and the reasons why it would not work on this machine. */
export interface ServicePlan {
  readonly service: Service;
  readonly problems: readonly string[];
}

/** @throws {UsageError} If the options cannot go into a service file. */
export async function planService(
  request: ServiceRequest,
  host: Host,
  io: Io,
): Promise<ServicePlan> {
  const { kind, manager, scope, runAs, worker } = request;
  if (request.args.some((word) => /:\/\/[^/]*:.*@/.test(word))) {
    throw new UsageError(
      "An option contains a password, and other users can read service files. For --cluster, use SLEAP_RTC_REDIS_PASSWORD.",
    );
  }
  warnOfOverlap(request, host);
  warnOfPrivilegedPort(request, host);
  const isSystemUnit = manager === "systemd" && scope === "system";
  const denial = isSystemUnit ? await selinuxProblem(selfCommand().executable, host) : undefined;
  const problems = denial === undefined ? [] : [denial];
  if (kind === "signal" && isSystemUnit && runAs === undefined) {
    const plan = planSandboxedServer(request, host);
    warnOfOmissions(request, SERVER_VARIABLES, host);
    return { ...plan, problems: [...problems, ...plan.problems] };
  }
  const sudoUser = scope === "system" && host.uid === 0 ? host.env("SUDO_USER") : undefined;
  const user = runAs ?? sudoUser ?? host.user;
  if (user === "root" && runAs === undefined) {
    host.warn("The service will run as root. Use --run-as to choose another account.");
  }
  const home = user === host.user ? host.home : (await accountOf(user, host)).home;
  const folders = Object.entries(pick(user === host.user ? FOLDER_VARIABLES : [], host))
    // Empty values and relative XDG paths count as unset.
    .filter(([name, path]) => name.startsWith("XDG_") ? path.startsWith("/") : path !== "")
    .map(([name, path]) => [name, resolve(host.cwd, path)] as const);
  const environment: Record<string, string> = {
    HOME: home,
    ...await runtimeCacheVariables(home),
    ...Object.fromEntries(folders),
    ...pick(kind === "signal" ? SERVER_VARIABLES : WORKER_VARIABLES, host),
  };
  if (environment["PATH"]) environment["PATH"] = withoutNodeShim(environment["PATH"]);
  warnOfOmissions(request, Object.keys(environment), host);
  let args = mapPaths(request, host, (_option, path) => path);
  if (worker !== undefined) {
    if (!worker.leaveJobs && worker.drainTimeout === undefined) args.push("--leave-jobs");
    if (kind === "up" && !args.includes("--no-invite")) args.push("--no-invite");
  }
  const env = serviceEnv(environment, host);
  const serviceIo = { ...io, env };
  const steps = [
    async () => [...args, ...await checkRoom(request, host, serviceIo)],
    async () => [...args, ...await checkWorker(request, serviceIo)],
    async () => await request.pinInputs?.(args, serviceIo) ?? args,
  ];
  for (const step of steps) {
    try {
      args = await step();
    } catch (error) {
      const isKnown = error instanceof UsageError || error instanceof ConfigError ||
        error instanceof TextFileError;
      if (!isKnown) throw error;
      problems.push(user === host.user ? error.message : `For user ${user}: ${error.message}`);
    }
  }
  const needsCwd = kind !== "signal" && await settingsNeedCwd(env, host);
  const data = resolve(host.cwd, request.data ?? installationFolder(env));
  const heldFolders = [data, ...await workerFolders(request, env, host)];
  // A watch itself waits for its videos' folders, and serves the others meanwhile. Its output is no
  // dependency of the unit, because systemd would stop it whenever an idle share is unmounted.
  const output = request.output === undefined ? [] : [resolve(host.cwd, request.output)];
  // On Windows, a drive that is not there cannot be written to.
  const written = manager === "windows" ? [] : [...heldFolders, ...output];
  const mounts = (await Promise.all(written.map(mountPointOf))).flatMap((path) => path ?? []);
  const service = {
    ...baseService(request, { args, data, mounts }, { ...host, user, home }),
    heldFolders,
    environment,
    directory: needsCwd ? host.cwd : home,
    drainSeconds: worker?.drainTimeout,
  };
  const cutShort = drainProblem(service);
  return { service, problems: cutShort === undefined ? problems : [...problems, cutShort] };
}

/** If there is no `node`, Deno puts its own on `PATH`, from the cache of the user who runs it. */
function withoutNodeShim(path: string): string {
  return path.split(delimiter).filter((folder) => basename(folder) !== "node_compat_bin")
    .join(delimiter);
}

/** Returns the folder that the options or settings give a worker, if any. */
async function workerFolders(
  { worker }: ServiceRequest,
  env: Io["env"],
  host: Host,
): Promise<string[]> {
  if (worker === undefined) return [];
  const folder = worker.folder ?? (await loadSettings(env))?.get("worker.folder")?.value;
  return folder === undefined ? [] : [resolve(host.cwd, folder)];
}

/** Whether the settings are in the current folder, or have a path that is relative to it. */
async function settingsNeedCwd(env: Io["env"], host: Host): Promise<boolean> {
  if (!env("SLEAP_RTC_CONFIG")) return isVisibleSync(join(host.cwd, LOCAL_CONFIG));
  const config = await loadSettings(env);
  return config === undefined || [config.get("ca"), config.get("worker.folder")]
    .some((path) => path !== undefined && !isAbsolute(path.value));
}

/** Returns `undefined` if the settings are invalid, which the plan already lists as a problem. */
async function loadSettings(env: Io["env"]): Promise<Config | undefined> {
  try {
    return await loadConfig({}, env);
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

/**
 * Installs a missing trainer before the service starts, while the user's proxy settings apply and the
 * progress is visible. Another user's service installs it at its first start.
 */
export async function prepareServiceTrainer(
  { worker }: ServiceRequest,
  { user, environment }: Service,
  { host, io }: { readonly host: Host; readonly io: Io },
): Promise<void> {
  if (!worker?.installTrainer || user !== host.user) return;
  const env = serviceEnv(environment, host);
  await offerTrainer(worker, await loadConfig(workerLayer(worker), env), { ...io, env });
}

/** Returns the variables that the service will see. */
export function serviceEnv(environment: Service["environment"], host: Host): Io["env"] {
  return (name) => environment[name] ?? (name.endsWith("APPDATA") ? host.env(name) : undefined);
}

function baseService(
  { kind, manager, scope, ports }: ServiceRequest,
  { args, data, mounts }: {
    readonly args: readonly string[];
    /** The service's data folder. */
    readonly data: string;
    readonly mounts: readonly string[];
  },
  host: Host,
): Omit<Service, "environment" | "directory"> {
  const { executable, leading } = selfCommand();
  const id = { kind, manager, scope };
  const isTask = manager === "windows";
  const logs = isTask ? dirname(servicePath(id, host)) : join(host.home, "Library", "Logs");
  const logFile = join(logs, `sleap-rtc-${kind}.log`);
  const hosting = isTask ? ["service-host", "--log-file", logFile, "--"] : [];
  const words = kind === "dashboard" ? [kind, "--share"] : [kind];
  const statusFile = join(data, "services", `sleap-rtc-${kind}.${scope}.json`);
  const start = [
    ...["--status-file", statusFile],
    ...[...new Set(mounts)].flatMap((mount) => ["--await-mount", mount]),
  ];
  const command = [executable, ...leading, ...hosting, ...start, ...words, ...args];
  return { ...id, user: host.user, logFile, statusFile, command, ports };
}

function planSandboxedServer(request: ServiceRequest, host: Host): ServicePlan {
  // The unit of earlier releases kept its rooms in /var/lib/sleap-rtc, which systemd made a link.
  // A real folder of that name is a worker's home.
  const earlier = join(host.root, "var/lib/sleap-rtc");
  const hasEarlierData = lstatSync(earlier, { throwIfNoEntry: false })?.isSymbolicLink() &&
    readlinkSync(earlier).endsWith("private/sleap-rtc");
  const stateDirectory = hasEarlierData ? "sleap-rtc" : "sleap-rtc-signal";
  const data = `/var/lib/${stateDirectory}`;
  const credentials: Record<string, string> = {};
  const args = mapPaths(request, host, (option, path) => {
    if (option === "--data") {
      throw new UsageError(
        `The sandboxed server uses ${data}. Remove --data, or add --run-as USER.`,
      );
    }
    credentials[option.slice(2)] = path;
    return `/run/credentials/${serviceName(request)}.service/${option.slice(2)}`;
  });
  const problems = Object.values(credentials).filter((path) => !isVisibleSync(path))
    .map((path) => `${path} does not exist. Check the path.`);
  const hidden = [selfCommand().executable, ...selfPlaces(host.env)].find((one) =>
    HIDDEN.test(one)
  );
  if (hidden !== undefined) {
    problems.push(
      `The sandboxed server cannot read ${hidden}. Install sleap-rtc system-wide, or add --run-as USER.`,
    );
  }
  const service = {
    // systemd waits for the mount of a state directory.
    ...baseService(request, { args: [...args, "--data", data], data, mounts: [] }, host),
    environment: {
      HOME: data,
      SLEAP_RTC_HOME: data,
      ...pick([...SERVER_VARIABLES, "DENO_DIR"], host),
    },
    directory: data,
    dynamic: { stateDirectory, credentials },
  };
  return { service, problems };
}

/** Returns the options that pin a service to its saved room, so `room use` does not move it. */
async function checkRoom({ kind, room }: ServiceRequest, host: Host, io: Io): Promise<string[]> {
  if (room === undefined) return [];
  const variable = ROOM_SECRETS.find((name) => host.env(name));
  if (variable !== undefined && (room.inviteFile ?? room.roomId) === undefined) {
    throw new UsageError(
      `A service cannot use ${variable}. Save the invite with \`sleap-rtc join\`, then unset the variable.`,
    );
  }
  const config = await loadConfig(await roomLayer(room, io), io.env, io.err);
  const { roomId } = roomAccessOf(config);
  if (kind === "worker" && isSavedUser(config)) throw new UsageError(USER_CANNOT_WORK);
  return roomSetting(config) === undefined ? ["--room-id", roomId] : [];
}

/** Returns the options that name sleap-nn for a Windows task, which has no PATH of its own. */
async function checkWorker(
  { worker, manager }: ServiceRequest,
  io: Io,
): Promise<string[]> {
  if (worker === undefined) return [];
  const config = await loadConfig(workerLayer(worker), io.env);
  config.requireAllowed();
  await openMounts(config);
  if (worker.installTrainer && await lacksTrainer(worker.runners, config, io.env)) return [];
  const { executables } = await runnerSetup(worker.runners, config, io.env);
  const found = executables.programs["sleap-nn"];
  // A task finds managed trainers by itself, and naming one would hide the others.
  const isKnown = config.get("worker.sleap_nn") !== undefined || found?.isManaged;
  return manager === "windows" && found !== undefined && !isKnown ? ["--sleap-nn", found.path] : [];
}

/** A user's systemd cannot grant the capability, but the program's file may have it. */
function warnOfPrivilegedPort(request: ServiceRequest, host: Host): void {
  if (request.manager !== "systemd" || request.scope === "system" || host.uid === 0) return;
  const setting = join(host.root, "proc/sys/net/ipv4/ip_unprivileged_port_start");
  const port = privilegedPort(
    request,
    isVisibleSync(setting) ? Number(readFileSync(setting, "utf8")) : undefined,
  );
  if (port === undefined) return;
  host.warn(
    `A user's service has no permission to open port ${port}. Install it with sudo and --system, or choose a port from 1024.`,
  );
}

function warnOfOmissions(id: ServiceId, copied: readonly string[], host: Host): void {
  // A Windows task has no environment of its own.
  const settings = id.manager === "windows"
    ? [...FOLDER_VARIABLES, ...WORKER_VARIABLES, ...SERVER_VARIABLES, ...SETTING_VARIABLES]
    : SETTING_VARIABLES.filter((name) => !copied.includes(name));
  const omitted = [...new Set([...OTHER_SECRETS, ...settings])]
    .filter((name) => name !== "PATH" && host.env(name));
  if (omitted.length > 0) {
    const how = {
      systemd: `in ${resolve(servicePath(id, host), "../../../sleap-rtc", `${id.kind}.env`)}`,
      // `launchctl setenv` would last only until the next restart.
      launchd: `under EnvironmentVariables in ${servicePath(id, host)}, after each installation`,
      windows: "with `setx`",
    }[id.manager];
    host.warn(`Not copied into the service: ${omitted.join(", ")}. Set what it needs ${how}.`);
  }
}

function warnOfOverlap(id: ServiceId, host: Host): void {
  const parts = ["worker", "signal"] as const;
  const isPart = parts.some((kind) => kind === id.kind);
  for (const kind of id.kind === "up" ? parts : isPart ? ["up"] as const : []) {
    if (!isVisibleSync(servicePath({ ...id, kind }, host))) continue;
    host.warn(
      `The ${kind} service is also installed, and \`up\` includes a server and a worker. Uninstall one, or give them different ports, names and GPUs.`,
    );
  }
}

function pick(names: readonly string[], { env }: Host): Record<string, string> {
  return Object.fromEntries(names.flatMap((name) => {
    const value = env(name);
    return value === undefined ? [] : [[name, value]];
  }));
}

/** Makes each path absolute and passes it through `place`. A watch pins its models separately. */
function mapPaths(
  { args, usage }: ServiceRequest,
  { cwd }: Host,
  place: (option: string, path: string) => string,
): string[] {
  return expandPathArguments(args, usage, (path, { option, metavar }) => {
    if (metavar.endsWith("|NAME")) return [path];
    if (path !== "-" && !/^\/(dev|proc\/self)\/(fd\/|stdin)/.test(path)) {
      return [place(option, resolve(cwd, path))];
    }
    throw new UsageError(`A service cannot read ${option} from a pipe. Give a file.`);
  });
}
