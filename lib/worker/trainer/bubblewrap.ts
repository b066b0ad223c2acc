/** Finds bubblewrap and tests whether it works, with a remedy if it does not. */

import { errorMessage } from "../../base/error_message.ts";
import { SECOND_MS } from "../../base/time.ts";
import { onTimeout } from "../../os/deadline.ts";
import { findExecutable } from "../../os/executable.ts";

const PROGRAM = "bwrap";
/** Timeout for a test. Higher: a hang is reported later. */
const TRIAL_MS = 30 * SECOND_MS;
/** The namespaces and mounts that a system may refuse. */
const PLAIN_SANDBOX = "--unshare-all --share-net --ro-bind / / --proc /proc --dev /dev".split(" ");

type Variables = (name: string) => string | undefined;

interface Account {
  readonly uid: number;
  readonly gid: number;
}

/**
 * Returns the path of bubblewrap.
 *
 * @throws {Error} If there is none.
 */
export async function findBubblewrap(env: Variables): Promise<string> {
  if (Deno.build.os !== "linux") {
    throw new Error("the sandbox is not supported on this operating system");
  }
  const path = await findExecutable(PROGRAM, env);
  if (path !== undefined) return path;
  throw new Error(`${PROGRAM} is not installed; install the package bubblewrap`);
}

/**
 * Runs bubblewrap inside the sandbox of `args`, since it is the one program that is sure to exist.
 *
 * @throws {Error} If that fails.
 */
export async function tryBubblewrap(
  path: string,
  args: readonly string[],
  account?: Account,
): Promise<void> {
  const late = new AbortController();
  using _timer = onTimeout(TRIAL_MS, () => late.abort());
  const { success, stderr } = await new Deno.Command(path, {
    args: [...args, path, "--version"],
    clearEnv: true,
    stdin: "null",
    stdout: "null",
    signal: late.signal,
    ...account && { uid: account.uid, gid: account.gid, cwd: "/" },
  }).output();
  if (success) return;
  const lastError = new TextDecoder().decode(stderr).trim().split("\n").at(-1);
  // Linux refuses a new /proc while a mount covers part of the old one, as NVIDIA's runtime does.
  const advice = lastError?.includes("mount proc")
    ? "this container covers part of /proc, so run the worker outside it, or rely on the " +
      "container alone with --sandbox off"
    : "allow it to create user namespaces";
  throw new Error(
    `${lastError || `${PROGRAM} timed out`}; ${advice} (see docs/worker_deployment.md)`,
  );
}

/**
 * Returns why a worker that another process starts would have no sandbox, if so.
 *
 * @param account The worker's account, if it is not this one. Only root can name one.
 */
export async function sandboxFault(env: Variables, account?: Account): Promise<string | undefined> {
  try {
    await tryBubblewrap(await findBubblewrap(env), PLAIN_SANDBOX, account);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}
