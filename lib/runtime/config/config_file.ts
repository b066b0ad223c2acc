/** The configuration file: where it is, and the settings in its TOML. Knows no other source. */

import { join } from "node:path";
import { parse as parseToml } from "smol-toml";
import { warnIfShared } from "../system/private_file.ts";
import {
  ConfigError,
  type Environment,
  isSetting,
  type Layer,
  SECRET_SETTINGS,
  type Setting,
  SETTING_NAMES,
  settingsFolder,
  type Sourced,
} from "./setting.ts";

/** What the configuration file is called in the folder where a command is started. */
export const LOCAL_CONFIG = "sleap-rtc.toml";

/** The tables of the Python original, whose files have the same names as ours. */
const ORIGINAL_KEYS = ["default", "environments", "path_mappings", "worker.io"];

/** The configuration file, in bytes. Higher: a wrong path reads more before it is refused. */
const FILE_BYTES_MAX = 256 * 1024;

/**
 * The settings of the file that `SLEAP_RTC_CONFIG` names, or else of `sleap-rtc.toml` here, or else of
 * `config.toml` in the folder for settings; none where there is none. Skips the Python original's.
 *
 * @throws {ConfigError} Where a named file is not there, cannot be read, or is not as wanted.
 */
export async function fileLayer(
  env: Environment,
  warn: (sentence: string) => void,
): Promise<Layer> {
  const named = env("SLEAP_RTC_CONFIG");
  if (named !== undefined && named !== "") {
    const text = await readIfThere(named);
    if (text !== undefined) return await watched(parseLayer(text, named), named, warn);
    throw new ConfigError(
      `Expected a configuration file at ${named} (from SLEAP_RTC_CONFIG), got none; create it or unset the variable`,
    );
  }
  for (const path of [LOCAL_CONFIG, join(settingsFolder(env), "config.toml")]) {
    const text = await readIfThere(path);
    if (text === undefined || isOfOriginal(text, path)) continue;
    return await watched(parseLayer(text, path), path, warn);
  }
  return {};
}

/** The layer, and a warning where it has a secret in it that others can read. */
async function watched(
  layer: Layer,
  path: string,
  warn: (sentence: string) => void,
): Promise<Layer> {
  const secrets = Object.keys(layer).filter((key) => SECRET_SETTINGS.has(key));
  if (JSON.stringify(layer.ice_servers?.value)?.includes('"credential"')) {
    secrets.push("ice_servers");
  }
  if (secrets.length > 0) await warnIfShared(path, secrets.join(", "), warn);
  return layer;
}

async function readIfThere(path: string): Promise<string | undefined> {
  try {
    const { size } = await Deno.stat(path);
    if (size > FILE_BYTES_MAX) {
      throw new ConfigError(
        `Expected a configuration file of at most ${FILE_BYTES_MAX} bytes at ${path}, got ${size}`,
      );
    }
    return await Deno.readTextFile(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    if (error instanceof ConfigError) throw error;
    throw new ConfigError(`Expected a readable configuration file at ${path}, got an error`, {
      cause: error,
    });
  }
}

/**
 * Reads the settings out of a TOML file's text.
 *
 * @throws {ConfigError} Where it is not TOML, or has a key that nobody knows.
 */
export function parseLayer(text: string, path: string): Layer {
  const layer: Partial<Record<Setting, Sourced<unknown>>> = {};
  for (const [name, value] of entriesOf(text, path)) {
    if (ORIGINAL_KEYS.includes(name)) continue;
    if (!isSetting(name)) {
      const known = [...SETTING_NAMES].join(", ");
      throw new ConfigError(`Expected one of ${known} in ${path}, got the key ${name}`);
    }
    layer[name] = { value, from: `${path}, key ${name}` };
  }
  return layer;
}

/**
 * Whether a file has settings of the Python original and none of ours.
 *
 * @throws {ConfigError} Where it is not TOML.
 */
export function isOfOriginal(text: string, path: string): boolean {
  const names = entriesOf(text, path).map(([name]) => name);
  return names.some((name) => ORIGINAL_KEYS.includes(name)) && !names.some(isSetting);
}

function entriesOf(text: string, path: string): [string, unknown][] {
  let table: Record<string, unknown>;
  try {
    table = parseToml(text);
  } catch (error) {
    throw new ConfigError(`Expected TOML in ${path}, got text that is not`, { cause: error });
  }
  return Object.entries(table).flatMap(([name, value]): [string, unknown][] =>
    name === "worker" && typeof value === "object" && value !== null && !Array.isArray(value)
      ? Object.entries(value).map(([inner, part]) => [`worker.${inner}`, part])
      : [[name, value]]
  );
}
