/**
 * Runs a service for Task Scheduler, which keeps no log and gives a task a console window. Closing
 * that window would end the service, and a click in it would block the service's output.
 */

import { spawn } from "node:child_process";
import { appendFileSync, mkdirSync, renameSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { lockFile, tryLockFile } from "./platform/file_lock.ts";
import { leaveConsole } from "./platform/windows_session.ts";

/** The size at which the log is renamed to `NAME.1`, replacing the older one. */
const LOG_BYTES_MAX = 10 * 1024 * 1024;
/** How long to wait for the last output after the command has exited. */
const OUTPUT_MS = 2_000;

/**
 * Runs `command` until it exits, and returns its exit code. When Task Scheduler ends this process,
 * Windows ends the command too, but not the trainers that it has started.
 */
export async function hostService(
  [program = "", ...args]: readonly string[],
  logFile: string,
  logBytesMax = LOG_BYTES_MAX,
): Promise<number> {
  mkdirSync(dirname(logFile), { recursive: true });
  using _running = await lockFile(lockPath(logFile));
  leaveConsole();
  const log = logWriter(logFile, logBytesMax);
  // With `windowsHide`, the command and its children share a console that has no window.
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"], windowsHide: true });
  const streams = [child.stdout, child.stderr];
  for (const stream of streams) stream.on("data", log);
  let timer: ReturnType<typeof setTimeout> | undefined;
  const code = await new Promise<number>((resolve) => {
    child.once("close", (code) => resolve(code ?? 1));
    // A process that outlives the command may have inherited its pipes.
    child.once("exit", (code) => timer = setTimeout(() => resolve(code ?? 1), OUTPUT_MS));
    child.once("error", (error) => {
      log(`Cannot start ${program}: ${error.message}\n`);
      resolve(1);
    });
  });
  clearTimeout(timer);
  for (const stream of streams) stream.destroy();
  log(`${new Date().toISOString()} The service exited with code ${code}\n`);
  return code;
}

/** Whether a service that logs to `logFile` is running. Task Scheduler's own answer is localized. */
export async function isServiceHosted(logFile: string): Promise<boolean> {
  using lock = await tryLockFile(lockPath(logFile));
  return lock === undefined;
}

function lockPath(logFile: string): string {
  return `${logFile}.lock`;
}

/** A full disk or a viewer that has the log open must not stop the service. */
function logWriter(path: string, bytesMax: number): (output: string | Uint8Array) => void {
  let fault: string | undefined;
  return (output) => {
    try {
      if (fault !== undefined) appendFileSync(path, `Some output may be missing: ${fault}\n`);
      fault = undefined;
      appendFileSync(path, output);
      if (statSync(path).size >= bytesMax) renameSync(path, `${path}.1`);
    } catch (error) {
      fault = String(error);
    }
  };
}
