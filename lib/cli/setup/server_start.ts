/** Starts a signaling server, and turns its startup errors into ones that the user can act on. */

import { type SignalingServer, startSignaling } from "../../../signaling/server.ts";
import type { SignalingOptions } from "../../../signaling/server_options.ts";
import { SetupError } from "../../../signaling/store/setup_error.ts";
import { StoreUnavailable } from "../../../signaling/store/store.ts";
import { Failure } from "../../base/failure.ts";
import type { Log } from "../../base/log.ts";
import { UsageError } from "../../base/usage_error.ts";
import { isOnShare } from "../../os/disk/shared_disk.ts";
import { FolderClaim, keepRenewing, type Rival } from "../../os/folder_claim.ts";
import { delay } from "../../os/pause.ts";
import { listeningHost } from "./listening_host.ts";

export type { SignalingOptions };

export async function startServer(options: SignalingOptions, log: Log): Promise<SignalingServer> {
  const announced = options.isProxied ? undefined : options.publicUrl;
  const warn = (sentence: string) => log.write("warning", sentence);
  const hostname = await listeningHost(options.hostname, announced, warn);
  try {
    return await startAsOnlyNode({ ...options, hostname }, log);
  } catch (error) {
    if (error instanceof SetupError) throw new UsageError(error.message, { cause: error });
    if (error instanceof StoreUnavailable) {
      throw new Failure("server_unreachable", error.message, { cause: error.cause });
    }
    throw explainListenError(error, { ...options, host: options.hostname });
  }
}

/** Two nodes that do not see each other's locks would damage a SQLite file on a share. */
async function startAsOnlyNode(options: SignalingOptions, log: Log): Promise<SignalingServer> {
  const { dataFolder, store, signal = new AbortController().signal } = options;
  if (store !== "sqlite") return await startSignaling(options, log);
  await Deno.mkdir(dataFolder, { recursive: true, mode: 0o700 });
  if (!await isOnShare(dataFolder)) return await startSignaling(options, log);
  const claim = await FolderClaim.of(dataFolder);
  const refusal = ({ host }: Rival) =>
    `A server on ${host} is using ${dataFolder}. Use that server, or stop it first.`;
  let rival = await claim.acquire({ log, delay: (ms) => delay(ms, signal) });
  if (rival !== undefined) throw new SetupError(refusal(rival));
  using starting = new DisposableStack();
  starting.use(keepRenewing(async () => rival = await claim.renew(), log));
  const folderFault = () => rival && refusal(rival);
  const server = await startSignaling({ ...options, folderFault }, log);
  const renewals = starting.move();
  return {
    url: server.url,
    async stop() {
      await server.stop().finally(() => renewals.dispose());
      await claim.release(log);
    },
  };
}

/** Converts a system error at startup to an actionable one. Other errors are returned unchanged. */
function explainListenError(
  cause: unknown,
  { host, port, dataFolder }: { host: string; port: number; dataFolder: string },
): unknown {
  const code = cause instanceof Error && "code" in cause ? cause.code : undefined;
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
