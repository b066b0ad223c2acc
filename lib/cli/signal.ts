/** The `signal` command: runs a signaling server until it is stopped. */

import { join } from "node:path";
import { merge, object } from "@optique/core/constructs";
import { message } from "@optique/core/message";
import { optional, withDefault } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { integer, string } from "@optique/core/valueparser";
import { path } from "@optique/run/valueparser";
import type { SignalingOptions, SignalingServer } from "../../signaling/server.ts";
import { Failure } from "../base/failure.ts";
import type { Log } from "../base/log.ts";
import { UsageError } from "../base/usage_error.ts";
import { guardAgainstBrokenConnections } from "../os/broken_connection.ts";
import { isFullDisk } from "../os/disk_space.ts";
import { defineCommand } from "./command/command.ts";
import { legacyOption } from "./legacy/option.ts";
import { clusterOf, clusterOptions } from "./option/cluster_option.ts";
import { linkHelpOf, linkHelpOptions } from "./option/link_help_option.ts";
import { listeningHost } from "./setup/listening_host.ts";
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
    const { host, port, data, json, isProxied, roomsMax, pendingPerAddressMax, relayRate } = flags;
    const publicUrl = flags.publicUrl === undefined
      ? undefined
      : addressOf("--public-url", flags.publicUrl);
    const cluster = clusterOf(flags, io.env);
    if (flags.legacy && cluster !== undefined) {
      throw new UsageError("--legacy works on a single server. Remove --legacy or --cluster.");
    }
    const options = {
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
    const { installationFolder } = await import("../settings/config.ts");
    const { warnIfShared } = await import("../os/private_file.ts");
    if (flags.tlsKey !== undefined) await warnIfShared(flags.tlsKey, "the server's key", io.err);
    if (flags.metricsTokenFile !== undefined) {
      await warnIfShared(flags.metricsTokenFile, "the metrics token", io.err);
    }
    const { dropPermissions, logPermissions } = await import("../os/permissions.ts");
    const dataFolder = data ?? join(installationFolder(io.env), "signal");
    const interruption = io.interruption();
    const { log, stop } = await openLog(flags, io, "info");
    using _guard = guardAgainstBrokenConnections(log);
    try {
      const place = { hostname: host, port, dataFolder };
      const server = await startServer({ ...place, ...options, signal: interruption }, log);
      try {
        // Keep the permission on AWS, whose SDK may run a program to refresh expired credentials.
        const isOnAws = flags.store === "dynamodb" || options.identity !== undefined;
        if (!isOnAws) await dropPermissions();
        await logPermissions(log);
        io.reportService?.({ phase: { type: "ready" } });
        announce(publicUrl ?? server.url, json, io);
        await aborted(interruption);
      } finally {
        await server.stop();
      }
      return EXIT.ok;
    } finally {
      stop();
    }
  },
});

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

/** Starts a server, and turns its startup errors into ones that the user can act on. */
export async function startServer(options: SignalingOptions, log: Log): Promise<SignalingServer> {
  const { startSignaling } = await import("../../signaling/server.ts");
  const { SetupError } = await import("../../signaling/store/setup_error.ts");
  const { StoreUnavailable } = await import("../../signaling/store/store.ts");
  const announced = options.isProxied ? undefined : options.publicUrl;
  const warn = (sentence: string) => log.write("warning", sentence);
  const hostname = await listeningHost(options.hostname, announced, warn);
  try {
    return await startSignaling({ ...options, hostname }, log);
  } catch (error) {
    if (error instanceof SetupError) throw new UsageError(error.message, { cause: error });
    if (error instanceof StoreUnavailable) {
      throw new Failure("server_unreachable", error.message, { cause: error.cause });
    }
    throw explainListenError(error, { ...options, host: options.hostname });
  }
}

/** Converts a system error at startup to an actionable one. Other errors are returned unchanged. */
function explainListenError(
  cause: unknown,
  { host, port, dataFolder }: { host: string; port: number; dataFolder: string },
): unknown {
  const code = codeOf(cause);
  if (code === "EADDRINUSE") {
    return new UsageError(
      `Port ${port} on ${host} is already in use. ` +
        "Stop the program that uses it, or choose another --port (0 picks a free port).",
      { cause },
    );
  }
  if (code === "EADDRNOTAVAIL" || code === "ENOTFOUND" || code === "EINVAL") {
    return new UsageError(
      `--host ${host} is not an address of this computer. Use 0.0.0.0 to listen on all addresses.`,
      { cause },
    );
  }
  const isForbidden = code === "EACCES" || cause instanceof Deno.errors.PermissionDenied ||
    cause instanceof Deno.errors.NotFound || cause instanceof Deno.errors.NotADirectory;
  if (!isForbidden) return cause;
  return new UsageError(
    `No permission to listen on ${host}:${port} or to write to ${dataFolder}. ` +
      "Choose another --port (1024 or higher) or --data folder.",
    { cause },
  );
}

/** Resolves once `signal` is aborted. */
function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) =>
    signal.addEventListener("abort", () => resolve(), { once: true })
  );
}

/** Returns an error's system code, such as `EADDRINUSE`. */
function codeOf(error: unknown): unknown {
  return error instanceof Error && "code" in error ? error.code : undefined;
}
