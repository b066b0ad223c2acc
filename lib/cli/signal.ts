/** The `signal` command: runs a signaling server until it is stopped. */

import { once } from "node:events";
import { join } from "node:path";
import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import type { InferValue } from "@optique/core/parser";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import { UsageError } from "../base/usage_error.ts";
import { guardAgainstBrokenConnections } from "../os/broken_connection.ts";
import { isFullDisk } from "../os/disk_space.ts";
import { isOnShare } from "../os/disk/shared_disk.ts";
import { dropPermissions, logPermissions } from "../os/permissions.ts";
import { warnIfShared } from "../os/private_file.ts";
import { installationFolder } from "../settings/config.ts";
import { defineCommand } from "./command/command.ts";
import { legacyOption } from "./legacy/option.ts";
import { clusterOf, clusterOptions } from "./option/cluster_option.ts";
import { linkHelpOf, linkHelpOptions } from "./option/link_help_option.ts";
import { logOptions, openLog } from "./option/log_option.ts";
import {
  addressOf,
  backendOptions,
  connectionLimitOptions,
  frontOptions,
  identityProviderOf,
  metricsTokenOf,
  rolloutOf,
  roomLimitOptions,
  storeOf,
  tlsOf,
} from "./option/signal_option.ts";
import type { SignalingOptions } from "./setup/server_start.ts";
import { EXIT } from "./terminal/exit_code.ts";
import type { Io } from "./terminal/io.ts";
import { toggle } from "./terminal/toggle.ts";

/** The options of `signal`. */
export const signalParser = merge(
  object({
    host: withDefault(
      option("--host", string({ metavar: "ADDRESS" }), {
        description: message`Address to listen on; 127.0.0.1 allows only this computer`,
      }),
      "0.0.0.0",
    ),
    port: withDefault(
      option("--port", integer({ min: 0, max: 65_535, metavar: "PORT" }), {
        description: message`Port to listen on; 0 picks a free port`,
      }),
      8080,
    ),
    data: optional(option("--data", path({ metavar: "FOLDER", type: "directory" }), {
      description: message`Folder for rooms and keys (default: ~/.local/share/sleap-rtc/signal)`,
    })),
    json: toggle("--json", message`Print a JSON object when ready`),
  }),
  backendOptions,
  clusterOptions,
  frontOptions,
  connectionLimitOptions,
  linkHelpOptions,
  roomLimitOptions,
  legacyOption("signal"),
  logOptions,
);

export const signalCommand = defineCommand({
  examples: [
    "sleap-rtc signal",
    "sleap-rtc signal --host 127.0.0.1 --port 9000 --data /srv/sleap-rtc",
    "sleap-rtc signal --port 443 --tls-cert lab.pem --tls-key lab.key",
    "sleap-rtc signal --host 127.0.0.1 --trust-proxy --registry-rollout 10",
    "sleap-rtc signal --cluster redis://10.0.0.5 --trust-proxy",
    "AWS_REGION=… sleap-rtc signal --store dynamodb --identity cognito",
    "sleap-rtc signal --port 0 --store memory --json",
  ],
  exits: ["serverUnreachable"],
  parser: signalParser,
  isLongRunning: () => true,
  async run(flags, io) {
    const options = await serverOptionsOf(flags, io);
    const signal = io.interruption();
    using log = await openLog(flags, io, "info");
    using _guard = guardAgainstBrokenConnections(log);
    const { startServer } = await import("./setup/server_start.ts");
    const server = await startServer({ ...options, signal }, log);
    try {
      if (!await needsPermissions(options)) await dropPermissions();
      await logPermissions(log);
      io.reportService?.({ phase: { type: "ready" } });
      announce(options.publicUrl ?? server.url, flags.json, io);
      if (!signal.aborted) await once(signal, "abort");
    } finally {
      await server.stop();
    }
    return EXIT.ok;
  },
});

/** Validates the flags, and warns of files with secrets that other users can read. */
async function serverOptionsOf(
  flags: InferValue<typeof signalParser>,
  io: Io,
): Promise<SignalingOptions> {
  const { host, port, data, isProxied, roomsMax, pendingPerAddressMax, relayRate } = flags;
  const publicUrl = flags.publicUrl === undefined
    ? undefined
    : addressOf("--public-url", flags.publicUrl);
  const cluster = clusterOf(flags, io.env);
  if (flags.legacy && cluster !== undefined) {
    throw new UsageError("--legacy works on a single server. Remove --legacy or --cluster.");
  }
  const options = {
    hostname: host,
    port,
    cluster,
    hasLegacyRooms: flags.legacy,
    store: storeOf(flags, io.env, cluster?.url),
    identity: identityProviderOf(flags, io.env),
    rollout: rolloutOf(flags.registryPercent, io.env),
    tls: await tlsOf(flags),
    publicUrl,
    metricsToken: await metricsTokenOf(flags.metricsTokenFile),
    isProxied,
    ...await linkHelpOf(flags),
    limits: { roomsMax, pendingPerAddressMax, relayBytesPerSecond: relayRate * 1e6 },
  };
  if (flags.tlsKey !== undefined) await warnIfShared(flags.tlsKey, "the server's key", io.err);
  if (flags.metricsTokenFile !== undefined) {
    await warnIfShared(flags.metricsTokenFile, "the metrics token", io.err);
  }
  return { ...options, dataFolder: data ?? join(installationFolder(io.env), "signal") };
}

/** Whether a server that has started must keep the permissions to run programs and native code. */
async function needsPermissions(
  { store, identity, dataFolder }: SignalingOptions,
): Promise<boolean> {
  // The SDK of AWS may run a program to refresh expired credentials.
  if (identity !== undefined || (typeof store === "object" && store.kind === "dynamodb")) {
    return true;
  }
  // Without all permissions, Deno resolves each path on the main thread, even for an asynchronous
  // call, so a share that hangs would freeze the server.
  return store === "sqlite" && await isOnShare(dataFolder);
}

function announce(url: string, isJson: boolean, io: Io): void {
  try {
    if (isJson) return io.out(JSON.stringify({ event: "ready", url }));
    io.out(`Signaling server ready at ${url}`);
    io.err(`Next: sleap-rtc create-room --server ${url}`);
  } catch (error) {
    // The output may go to a file on the full disk, where the rooms still work.
    if (!isFullDisk(error)) throw error;
  }
}
