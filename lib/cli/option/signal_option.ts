/** Defines and validates the options of `signal` for storage, sign-in, TLS and limits. */

import { createPrivateKey, X509Certificate } from "node:crypto";
import { object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { float, integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { parseAddress } from "../../base/address.ts";
import { parseSwitch } from "../../base/switch.ts";
import { quote } from "../../base/text.ts";
import { UsageError } from "../../base/usage_error.ts";
import { readText } from "../../os/disk/text_file.ts";
import type { Io } from "../terminal/io.ts";
import { toggle } from "../terminal/toggle.ts";
import { type CognitoSettings, cognitoSettings } from "./cognito_option.ts";
import { requireValue, wordValue } from "./typed_value.ts";

const TABLE_DEFAULT = "sleap-rtc-rooms";

/** `--store`, `--identity` and their related options. */
export const backendOptions = object("Storage and identity", {
  store: optional(
    option("--store", wordValue(["sqlite", "memory", "dynamodb", "redis"], { metavar: "STORE" }), {
      description:
        message`Storage for rooms (default: sqlite, or redis with --cluster); memory loses them on exit`,
    }),
  ),
  table: optional(option("--dynamodb-table", string({ metavar: "NAME" }), {
    description: message`DynamoDB table (default: SLEAP_RTC_DYNAMODB_TABLE, or sleap-rtc-rooms)`,
  })),
  storeEndpoint: optional(option("--dynamodb-endpoint", string({ metavar: "URL" }), {
    description: message`Custom DynamoDB endpoint, such as a local emulator`,
  })),
  createsTable: toggle("--create-table", message`Create the table if it does not exist`),
  identity: withDefault(
    option("--identity", wordValue(["local", "cognito"], { metavar: "PROVIDER" }), {
      description:
        message`Sign-in provider: this server, or the Cognito pool set by COGNITO_USER_POOL_ID, COGNITO_REGION and COGNITO_APP_CLIENT_ID`,
    }),
    "local",
  ),
  identityEndpoint: optional(option("--cognito-endpoint", string({ metavar: "URL" }), {
    description: message`Custom Cognito endpoint, such as a local emulator`,
  })),
});

/** The public URL, TLS, proxy and metrics options. */
export const frontOptions = object("TLS and proxy", {
  publicUrl: optional(option("--public-url", string({ metavar: "URL" }), {
    description: message`Public URL of the server, if it differs from the listening address`,
  })),
  tlsCert: optional(option("--tls-cert", path({ metavar: "FILE" }), {
    description: message`Certificate chain (PEM); serves only HTTPS`,
  })),
  tlsKey: optional(option("--tls-key", path({ metavar: "FILE" }), {
    description: message`Private key for the certificate (PEM)`,
  })),
  metricsTokenFile: optional(option("--metrics-token-file", path({ metavar: "FILE" }), {
    description: message`File with the bearer token that /metrics requires`,
  })),
  isProxied: toggle(
    "--trust-proxy",
    message`Use the last X-Forwarded-For address as the client address (only behind your own proxy)`,
  ),
});

/** Limits on unauthenticated connections. */
export const connectionLimitOptions = object("Connection limits", {
  pendingPerAddressMax: withDefault(
    option("--max-pending-per-address", integer({ min: 1, max: 10_000, metavar: "N" }), {
      description:
        message`Maximum non-WebSocket connections per address; with --trust-proxy, set this limit in the proxy`,
    }),
    500,
  ),
});

/** The room limit and the rollout of the mesh. */
export const roomLimitOptions = object("Rooms", {
  roomsMax: withDefault(
    option("--max-rooms", integer({ min: 1, max: 10_000_000, metavar: "N" }), {
      description: message`Maximum number of rooms`,
    }),
    10_000,
  ),
  registryPercent: withDefault(
    option("--registry-rollout", float({ min: 0, max: 100, metavar: "PERCENT" }), {
      description:
        message`Percentage of rooms whose workers form a mesh and share the room state; all servers choose the same rooms (none if ENABLE_ROOM_REGISTRY is false)`,
    }),
    100,
  ),
});

/** The parsed {@linkcode backendOptions}. */
export interface BackendFlags {
  readonly store: "sqlite" | "memory" | "dynamodb" | "redis" | undefined;
  readonly table: string | undefined;
  readonly storeEndpoint: string | undefined;
  readonly createsTable: boolean;
  readonly identity: "local" | "cognito";
  readonly identityEndpoint: string | undefined;
}

/** A DynamoDB table for rooms. */
export interface DynamoSettings {
  readonly kind: "dynamodb";
  readonly table: string;
  readonly region: string;
  readonly endpoint?: string;
  readonly createsTable: boolean;
}

/**
 * Returns the room store to use.
 *
 * @param redisUrl The cluster's Redis, if the server is in a cluster.
 * @throws {UsageError} If a cluster cannot share the store, or DynamoDB's region or endpoint is
 *   invalid.
 */
export function storeOf(
  { store, table, storeEndpoint, createsTable }: BackendFlags,
  env: Io["env"],
  redisUrl?: string,
): "sqlite" | "memory" | DynamoSettings | { readonly kind: "redis"; readonly url: string } {
  if (store !== "dynamodb" && redisUrl !== undefined) {
    if (store === undefined || store === "redis") return { kind: "redis", url: redisUrl };
    throw new UsageError(
      `Servers in a cluster cannot share a ${store} store. Leave out --store to use Redis, or use --store dynamodb.`,
    );
  }
  if (store === "redis") {
    throw new UsageError("--store redis needs a server. Add --cluster redis://HOST.");
  }
  if (store !== "dynamodb") return store ?? "sqlite";
  const region = env("AWS_REGION") ?? env("AWS_DEFAULT_REGION");
  if (region === undefined || !/^[a-z0-9-]+$/.test(region)) {
    throw new UsageError(
      "--store dynamodb needs a valid region. Set AWS_REGION to one such as eu-west-1.",
    );
  }
  return {
    kind: "dynamodb",
    table: table ?? env("SLEAP_RTC_DYNAMODB_TABLE") ?? TABLE_DEFAULT,
    region,
    createsTable,
    ...(storeEndpoint === undefined
      ? {}
      : { endpoint: addressOf("--dynamodb-endpoint", storeEndpoint) }),
  } as const;
}

/**
 * Returns the sign-in provider, or undefined for the server's own.
 *
 * @throws {UsageError} If the environment does not name a Cognito pool and app client.
 */
export function identityProviderOf(
  { identity, identityEndpoint }: BackendFlags,
  env: Io["env"],
): CognitoSettings & { readonly kind: "cognito"; readonly clientId: string } | undefined {
  if (identity === "local") return undefined;
  const flags = { userPoolId: undefined, region: undefined, endpoint: identityEndpoint };
  const settings = cognitoSettings(flags, env);
  const clientId = env("COGNITO_APP_CLIENT_ID");
  if (clientId === undefined) {
    throw new UsageError(
      "--identity cognito needs the pool's app client. Set COGNITO_APP_CLIENT_ID.",
    );
  }
  return { kind: "cognito", ...settings, clientId } as const;
}

/**
 * Reads the certificate and its key. Returns undefined for a server without one.
 *
 * @throws {UsageError} If either is missing or invalid, or they do not match.
 */
export async function tlsOf(
  { tlsCert, tlsKey }: {
    readonly tlsCert: string | undefined;
    readonly tlsKey: string | undefined;
  },
): Promise<{ readonly cert: string; readonly key: string } | undefined> {
  if (tlsCert === undefined && tlsKey === undefined) return undefined;
  if (tlsCert === undefined || tlsKey === undefined) {
    const [flags, missing] = tlsKey === undefined
      ? ["--tls-cert", "--tls-key"]
      : ["--tls-key", "--tls-cert"];
    throw new UsageError(`${flags} also needs ${missing}. Give both to turn on TLS.`);
  }
  const cert = await pemOf("--tls-cert", tlsCert);
  const key = await pemOf("--tls-key", tlsKey);
  const certificate = readAs(
    "a certificate",
    "--tls-cert",
    tlsCert,
    () => new X509Certificate(cert),
  );
  const privateKey = readAs("a private key", "--tls-key", tlsKey, () => createPrivateKey(key));
  // The listener would accept a mismatched pair, and then every handshake would fail.
  if (certificate.checkPrivateKey(privateKey)) return { cert, key };
  throw new UsageError(
    `The key in ${tlsKey} does not belong to the certificate in ${tlsCert}. Check --tls-key.`,
  );
}

function readAs<T>(what: string, from: string, path: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new UsageError(`${path} does not contain ${what}. Check ${from}.`, { cause });
  }
}

/**
 * Returns the rollout settings that select the rooms with a mesh.
 *
 * @throws {UsageError} If `ENABLE_ROOM_REGISTRY` is not a boolean.
 */
export function rolloutOf(
  percent: number,
  env: Io["env"],
): { readonly isEnabled: boolean; readonly percent: number } {
  const text = env("ENABLE_ROOM_REGISTRY") ?? "true";
  const parsed = parseSwitch(text);
  if (parsed.ok) return { isEnabled: parsed.value, percent };
  throw new UsageError(`ENABLE_ROOM_REGISTRY is ${quote(text)}. ${parsed.reason}`);
}

/**
 * Normalizes a typed URL, without a trailing slash.
 *
 * @throws {UsageError} If it is not an HTTP or HTTPS URL.
 */
export function addressOf(from: string, text: string): string {
  return requireValue(from, parseAddress(text));
}

/**
 * Reads the bearer token for `/metrics`, if a file is given.
 *
 * @throws {UsageError} If the file is unreadable, or the token is malformed or too short.
 */
export async function metricsTokenOf(path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined;
  const token = (await textOf("--metrics-token-file", path)).trim();
  if (/^[\x21-\x7e]{16,512}$/.test(token)) return token;
  throw new UsageError(
    `The metrics token in ${path} must be one word of 16 to 512 characters. Create one with \`openssl rand -hex 16\`.`,
  );
}

function textOf(option: string, path: string): Promise<string> {
  return readText(path, { what: `file for ${option}`, bytesMax: 1024 * 1024, anyEncoding: true });
}

async function pemOf(from: string, path: string): Promise<string> {
  const text = await textOf(from, path);
  if (text.includes("-----BEGIN ")) return text;
  throw new UsageError(
    `${path} is not a PEM file. Give ${from} a file that begins with -----BEGIN.`,
  );
}
