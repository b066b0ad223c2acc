/**
 * Reads where this machine gets Python packages. Sites usually configure only pip, whose settings uv
 * ignores, so these apply wherever uv has none of its own.
 */

import { join } from "node:path";
import { parse as parseToml, TomlError } from "smol-toml";
import { z } from "zod";
import { UsageError } from "../../base/usage_error.ts";
import { isVisibleSync } from "../../os/disk/existence.ts";
import { readText } from "../../os/disk/text_file.ts";

const PYPI = "https://pypi.org/simple";
const SETTINGS_FILE = { what: "package settings file", bytesMax: 2 ** 20, anyEncoding: true };
const PROXY_VARIABLES = ["https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"];
const TRUST_VARIABLES = ["SSL_CERT_FILE", "SSL_CERT_DIR", "UV_SYSTEM_CERTS", "UV_NATIVE_TLS"];
const LINUX_STORES = [
  "/etc/ssl/certs/ca-certificates.crt",
  "/etc/ssl/ca-bundle.pem",
  "/etc/ssl/cert.pem",
  "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
];

const indexUrl = z.string().optional();
const uvSettingsSchema = z.object({
  "index-url": indexUrl,
  index: z.array(z.object({ url: z.string(), default: z.boolean().optional() })).optional(),
  pip: z.object({ "index-url": indexUrl }).optional(),
});

type Env = (name: string) => string | undefined;

export interface PackageIndex {
  /** The URL of its simple API. It may contain a password. */
  readonly url: string;
  /** Pip's proxy, if the environment names none. */
  readonly proxy: string | undefined;
  /** Pip's certificate bundle, if the environment names none. */
  readonly certificates: string | undefined;
  /** The variables that make uv use pip's settings. */
  readonly variables: Readonly<Record<string, string>>;
}

/**
 * @param systemFolder The folder of the machine-wide settings.
 * @throws {UsageError} If a `uv.toml` is invalid.
 */
export async function readPackageIndex(
  env: Env,
  systemFolder = env("PROGRAMDATA") ?? "/etc",
): Promise<PackageIndex> {
  const home = env("HOME") || env("USERPROFILE");
  const inHome = (...path: string[]) => home ? [join(home, ...path)] : [];
  const named = env("APPDATA") || env("XDG_CONFIG_HOME");
  // From the lowest precedence to the highest.
  const folders = [
    ...(env("XDG_CONFIG_DIRS")?.split(":") ?? [join(systemFolder, "xdg")]).toReversed(),
    systemFolder,
    ...named ? [named] : inHome(".config"),
  ];
  const pip = await pipSettings(env, [
    join(systemFolder, "pip.conf"),
    ...[...folders.slice(0, -1), ...inHome(), ...folders.slice(-1)].flatMap((folder) =>
      [".pip/pip.conf", "pip/pip.conf", "pip/pip.ini"].map((file) => join(folder, file))
    ),
    ...inHome("Library", "Application Support", "pip", "pip.conf"),
  ]);
  const uvIndex = env("UV_DEFAULT_INDEX") || env("UV_INDEX_URL") ||
    await configuredUvIndex(env, folders.map((folder) => join(folder, "uv", "uv.toml")));
  const pipIndex = uvIndex ? undefined : pip("index-url");
  const proxy = PROXY_VARIABLES.some((name) => env(name)) ? undefined : pip("proxy");
  const certificates = env("SSL_CERT_FILE")
    ? undefined
    : pip("cert") ?? (env("REQUESTS_CA_BUNDLE") || env("CURL_CA_BUNDLE") || undefined);
  const trustedHosts = env("UV_INSECURE_HOST") ? undefined : pip("trusted-host");
  const hasUvIndex = uvIndex || env("UV_INDEX") || env("UV_EXTRA_INDEX_URL");
  const extraIndexes = hasUvIndex ? undefined : pip("extra-index-url");
  return {
    // uv allows a name before the URL.
    url: uvIndex?.replace(/^[\w.-]+=/, "") ?? pipIndex ?? PYPI,
    proxy,
    certificates,
    variables: {
      ...(pipIndex && { UV_DEFAULT_INDEX: pipIndex }),
      ...(proxy && { HTTPS_PROXY: proxy, HTTP_PROXY: proxy }),
      ...(certificates && { SSL_CERT_FILE: certificates }),
      ...(trustedHosts && { UV_INSECURE_HOST: trustedHosts }),
      ...(extraIndexes && {
        UV_EXTRA_INDEX_URL: extraIndexes,
        // As pip does. By default, an old version on an extra index would hide the wanted one.
        UV_INDEX_STRATEGY: env("UV_INDEX_STRATEGY") || "unsafe-best-match",
      }),
    },
  };
}

/**
 * Returns the variable that makes uv trust the system's certificates, as pip and this program do. A
 * bundle or a choice in `env` stays, and so do uv's own roots on a system that has none.
 */
export function systemCertificates(
  env: Env,
  hasStore = Deno.build.os !== "linux" || LINUX_STORES.some((path) => isVisibleSync(path)),
): Readonly<Record<string, string>> {
  return hasStore && !TRUST_VARIABLES.some((name) => env(name)) ? { UV_SYSTEM_CERTS: "1" } : {};
}

async function configuredUvIndex(env: Env, usual: readonly string[]): Promise<string | undefined> {
  if (/^(1|true|yes|on)$/i.test(env("UV_NO_CONFIG") ?? "")) return undefined;
  const named = env("UV_CONFIG_FILE");
  for (const path of named ? [named] : usual.toReversed()) {
    let settings: z.infer<typeof uvSettingsSchema>;
    try {
      settings = uvSettingsSchema.parse(parseToml(await textOf(path)));
    } catch (error) {
      if (!(error instanceof TomlError || error instanceof z.ZodError)) throw error;
      // The cause quotes lines of the file, which may hold a password.
      throw new UsageError(`${path} is not a valid settings file for uv. Fix or remove it.`);
    }
    const url = settings.index?.find((index) => index.default)?.url ??
      settings.pip?.["index-url"] ?? settings["index-url"];
    if (url !== undefined) return url;
  }
  return undefined;
}

/** Returns a lookup of the options that `pip install` would use. Later files take precedence. */
async function pipSettings(env: Env, usual: readonly string[]): Promise<Env> {
  const named = env("PIP_CONFIG_FILE");
  const isOff = named === "/dev/null" || named === "nul";
  const values = new Map<string, string>();
  for (const path of isOff ? [] : [...usual, ...named ? [named] : []]) {
    let section = "";
    // An indented line continues the value above it.
    for (const line of (await textOf(path)).replaceAll(/\n[ \t]+/g, " ").split("\n")) {
      section = /^\[(.+)\]/.exec(line)?.[1] ?? section;
      const [, key, value = ""] = /^([\w-]+) *[=:](.*)/.exec(line) ?? [];
      if (key !== undefined) values.set(`${section}.${key.replaceAll("_", "-")}`, value.trim());
    }
  }
  return (key) =>
    env(`PIP_${key.toUpperCase().replaceAll("-", "_")}`) || values.get(`install.${key}`) ||
    values.get(`global.${key}`) || undefined;
}

/** A missing file has no settings. */
async function textOf(path: string): Promise<string> {
  return isVisibleSync(path) ? await readText(path, SETTINGS_FILE) : "";
}
