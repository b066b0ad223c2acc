/** Defines the settings and their valid values. */

import { join } from "node:path";
import { z } from "zod";
import { parseAddress } from "../base/address.ts";
import type { RoomId } from "../base/id.ts";
import { KEEP_DAYS_MAX } from "../base/limits.ts";
import type { Parsed } from "../base/parsed.ts";
import { parseGpuMemory } from "../base/quantity.ts";
import { parseSwitch } from "../base/switch.ts";
import { unquote } from "../base/text.ts";
import { mountLabelSchema, type PathMap, pathMapSchema } from "../protocol/job/mount.ts";
import { roomIdSchema } from "../protocol/name/name.ts";
import { ICE_SERVERS_MAX, iceServerSchema } from "../protocol/signal/ice_server.ts";
import { roomSecretSchema, roomTokenSchema, serverUrlSchema } from "../protocol/signal/invite.ts";
import { QUALITY_FLAG_KINDS, type QualityFlagKind } from "../sleap/quality/video_quality.ts";
import { commandNameSchema } from "../sleap/runner/command.ts";
import { type UserFolders, userFolders } from "./user_folders.ts";

/** Mounts per worker. Limited because its entry in the room lists their labels. */
const MOUNTS_MAX = 32;

const pastedText = z.string().transform(unquote);
const anyCase = z.string().trim().toLowerCase();
/** In TOML's double quotes, `C:\new\tools` contains a line break and a tab. */
const pathSchema = z.string().min(1).max(4_096).regex(
  /^\P{Cc}*$/u,
  "It contains a control character. Put Windows paths in single quotes.",
);

function unwrapParsed<T>(parsed: Parsed<T>, context: z.RefinementCtx): T {
  if (parsed.ok) return parsed.value;
  context.addIssue(parsed.reason);
  return z.NEVER;
}

/** The choice of WebRTC backend. */
export const rtcChoiceSchema = z.enum(["auto", "native", "werift"]);
export type RtcChoice = z.infer<typeof rtcChoiceSchema>;

/** Whether jobs run in a sandbox: `auto` uses one if available, and `on` requires one. */
export const sandboxChoiceSchema = z.enum(["auto", "on", "off"]);
export type SandboxChoice = z.infer<typeof sandboxChoiceSchema>;

/** A worker's folder that jobs may read, with the label under which the room sees it. */
export interface MountSetting {
  readonly label: string;
  /** Absolute. */
  readonly path: string;
}

/** Commands per worker. Limited because its entry in the room lists their names. */
const COMMANDS_MAX = 32;

/** A program that a worker's owner lets people run on their files. */
const commandSchema = z.strictObject({
  name: commandNameSchema,
  /** Absolute. */
  program: pathSchema,
  args: z.array(z.string().max(4_096)).max(100).refine(
    (args) => args.includes("{files}"),
    "Add `{files}` where the job's files belong.",
  ),
});

/** This program's own variables hold the room's invite, and never reach a job. */
const OWN_PREFIX = "SLEAP_RTC_";

const variableSchema = z.string().max(128)
  .regex(/^[^\s=*]+\*?$/, "Give a variable's name, or the start of one followed by *.")
  .refine(
    (name) =>
      !name.toUpperCase().startsWith(OWN_PREFIX) &&
      !(name.endsWith("*") && OWN_PREFIX.startsWith(name.slice(0, -1).toUpperCase())),
    `It matches ${OWN_PREFIX} variables, which jobs must not read.`,
  );

/** Every setting, by its name in the file. `worker.NAME` is a key of the `[worker]` table. */
export interface Settings {
  readonly server: string;
  readonly invite: string;
  readonly room_id: RoomId;
  readonly token: string;
  readonly secret: string;
  /** The file with a custom CA certificate for the server. */
  readonly ca: string;
  /** Whether a worker joins the mesh, and a client asks the admin worker. */
  readonly registry: boolean;
  readonly rtc: RtcChoice;
  readonly ice_servers: z.infer<typeof iceServerSchema>[];
  /** Maps path prefixes in labels to folders on the worker. */
  readonly maps: PathMap[];
  /** The quality rules that are turned off. */
  readonly ignore_flags: QualityFlagKind[];
  readonly "worker.name": string;
  readonly "worker.folder": string;
  readonly "worker.gpu_memory_mb": number;
  readonly "worker.gpu_model": string;
  readonly "worker.sleap_nn": string;
  readonly "worker.sandbox": SandboxChoice;
  /** Further files and folders that jobs may read in the sandbox. */
  readonly "worker.sandbox_paths": string[];
  /** Further variables that jobs inherit. A name that ends in `*` is a prefix. */
  readonly "worker.pass_variables": string[];
  /** Whether an idle worker keeps sleap-nn imported. */
  readonly "worker.standby": boolean;
  /** Whether jobs may use the faster replacements for parts of sleap-nn and sleap-io. */
  readonly "worker.shortcuts": boolean;
  /** Days to keep results after their download. */
  readonly "worker.keep_results_days": number;
  /** The lab's webhook, to which this worker posts when any job of the room ends. */
  readonly "worker.webhook": string;
  readonly "worker.tags": string[];
  readonly "worker.mounts": MountSetting[];
  readonly "worker.commands": z.infer<typeof commandSchema>[];
}
/** The name of a setting, as in the file. */
export type Setting = keyof Settings;

const switchSchema = z.preprocess(
  (value, context) => typeof value === "string" ? unwrapParsed(parseSwitch(value), context) : value,
  z.boolean(),
);

/** The schema of each setting. */
export const SETTINGS: { readonly [Key in Setting]: z.ZodType<Settings[Key]> } = {
  server: z.string().transform((text, context) => unwrapParsed(parseAddress(text), context)).pipe(
    serverUrlSchema,
  ),
  invite: z.string(),
  room_id: roomIdSchema,
  token: pastedText.pipe(roomTokenSchema),
  secret: pastedText.pipe(roomSecretSchema),
  ca: pathSchema,
  registry: switchSchema,
  rtc: anyCase.pipe(rtcChoiceSchema),
  ice_servers: z.array(iceServerSchema).max(ICE_SERVERS_MAX),
  maps: z.array(pathMapSchema).max(32),
  ignore_flags: z.array(anyCase.pipe(z.enum(QUALITY_FLAG_KINDS))),
  "worker.name": z.string().min(1).max(40),
  "worker.folder": pathSchema,
  "worker.gpu_memory_mb": z.preprocess(
    (value, context) =>
      typeof value === "string" ? unwrapParsed(parseGpuMemory(value), context) : value,
    z.number().min(0).max(10_000_000),
  ),
  "worker.gpu_model": z.string().min(1).max(200),
  "worker.sleap_nn": pathSchema,
  "worker.sandbox": anyCase.pipe(sandboxChoiceSchema),
  "worker.sandbox_paths": z.array(pathSchema).max(64),
  "worker.pass_variables": z.array(variableSchema).max(64),
  "worker.standby": switchSchema,
  "worker.shortcuts": switchSchema,
  "worker.keep_results_days": z.int().min(1).max(KEEP_DAYS_MAX),
  "worker.webhook": pastedText.refine(
    (text) => /^https?:\/\/\S+$/.test(text) && URL.canParse(text),
    "Give a URL that starts with https:// or http://.",
  ),
  "worker.tags": z.array(z.string().min(1).max(64)).max(32),
  "worker.mounts": z.array(z.strictObject({
    label: mountLabelSchema,
    path: pathSchema,
  })).max(MOUNTS_MAX).refine(
    (mounts) => new Set(mounts.map(({ label }) => label)).size === mounts.length,
    "Give each mount a different label.",
  ),
  "worker.commands": z.array(commandSchema).max(COMMANDS_MAX).refine(
    (commands) => new Set(commands.map(({ name }) => name)).size === commands.length,
    "Give each command a different name.",
  ),
};

/** The names of all settings. */
export const SETTING_NAMES: ReadonlySet<string> = new Set(Object.keys(SETTINGS));
/** The settings whose values are never printed. */
export const SECRET_SETTINGS: ReadonlySet<string> = new Set([
  "invite",
  "token",
  "secret",
  "worker.webhook",
]);

export function isSetting(name: string): name is Setting {
  return SETTING_NAMES.has(name);
}

/** A missing or invalid setting. The message names its source and the problem. */
export class ConfigError extends Error {
  override readonly name = "ConfigError";
}

/** A value with its source. */
export interface Sourced<T> {
  readonly value: T;
  /** Such as `SLEAP_RTC_SERVER`, `--server` or `sleap-rtc.toml, key server`. */
  readonly from: string;
}

/** An unvalidated value. */
export interface LayerEntry extends Sourced<unknown> {
  /** The error for a command that needs this value, if its source may not set it. */
  readonly refusal?: string;
}

/** The values of one source, each with its description for error messages. */
export type Layer = Readonly<Partial<Record<Setting, LayerEntry>>>;

/** Reads one environment variable. Empty counts as unset. */
export type Environment = (name: string) => string | undefined;

/** Returns the folder for this installation's keys and state. */
export function installationFolder(env: Environment): string {
  return requireFolders(env).data;
}

/** Returns the folder with the job records of the installation in `home`. */
export function jobsFolderIn(home: string): string {
  return join(home, "jobs");
}

/** Returns the folder of this installation's `config.toml`. */
export function settingsFolder(env: Environment): string {
  return requireFolders(env).config;
}

function requireFolders(env: Environment): UserFolders {
  const folders = userFolders(env);
  if (folders !== undefined) return folders;
  throw new ConfigError(
    "Neither HOME nor SLEAP_RTC_HOME is set. Set SLEAP_RTC_HOME to a folder that you own.",
  );
}
