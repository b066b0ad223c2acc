/**
 * Embeds video frames in a package with the `sleap-io` of the user's SLEAP installation, which
 * reads every video that SLEAP does. Each packed frame is compared with its source.
 */

import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { formatDuration } from "../base/time.ts";
import { onDeadline } from "../os/deadline.ts";
import { explainStartError } from "../os/executable.ts";
import { removeTree } from "../os/folder_content.ts";
import { type GroupLeader, signalGroup, startGroup } from "../os/platform/process_group.ts";
import { relinkVideos } from "../sleap/labels/slp/video_list.ts";
import EMBED_FRAMES from "../sleap/python/embed_frames.py" with { type: "text" };
import { FailureLine } from "../sleap/runner/failure_line.ts";
import { findPrograms } from "../sleap/programs/trainer_search.ts";

/** How to find a Python with sleap-io. Installing only sleap-io provides the `sio` command. */
const PYTHON = {
  name: "python",
  besides: ["sleap", "sleap-nn", "sio"],
  tools: ["sleap", "sleap-nn", "sleap-connect", "sleap-io"],
};
/** The exit code of `embed_frames.py` if this Python has no sleap-io. */
const WITHOUT_SLEAP_IO = 3;
/** Its exit code if a packed frame differs from its source. */
const INEXACT = 4;

/** Which frames are embedded, as sleap-io names them. */
export type EmbeddedFrames = "user" | "user+suggestions" | "suggestions" | "all";

/** A package cannot hold the pictures of a video as they are. */
export class InexactPackage extends Error {}

/** The inputs and output of one embedding. */
export interface Embedding {
  readonly labels: string;
  /** The package to make; its name ends in `.pkg.slp`. */
  readonly target: string;
  readonly frames: EmbeddedFrames;
  /** The position of each external video in the labels, and its files on this machine, if any. */
  readonly videos: readonly (readonly [index: number, files: readonly string[]])[];
}

/** The environment, abort signal and time limit of an embedding. */
export interface EmbeddingOptions {
  readonly env: (name: string) => string | undefined;
  readonly signal: AbortSignal;
  /** The time limit for one package. */
  readonly limitMs: number;
}

/**
 * Creates the package. Returns false if no Python with sleap-io is found.
 *
 * @throws {InexactPackage} If a packed frame differs from its source.
 * @throws {Error} If the script fails, such as on a damaged video, or times out.
 * @throws The signal's reason, if it is aborted.
 */
export async function embedFrames(
  { labels, target, frames, videos }: Embedding,
  { env, signal, limitMs }: EmbeddingOptions,
): Promise<boolean> {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(await Deno.makeTempDir({ prefix: "sleap-rtc-python-" }), removeTree);
  // With `python -c`, a file in the user's current folder could shadow a module.
  const script = join(folder, "embed_frames.py");
  await Deno.writeTextFile(script, EMBED_FRAMES);
  const relinked = join(folder, "relinked.slp");
  const found = new Map(videos.filter(([, files]) => files.length > 0));
  await relinkVideos({ source: resolve(labels), target: relinked }, found);
  for await (const python of findPrograms(PYTHON, env)) {
    const args = [script, labels, relinked, target, frames];
    const { code, lastError } = await run(python, args, { signal, limitMs });
    signal.throwIfAborted();
    if (code === 0) return true;
    if (code === INEXACT) throw new InexactPackage(`Cannot pack ${lastError}`);
    if (code !== WITHOUT_SLEAP_IO) {
      throw new Error(`${python} could not pack the frames: ${lastError}`);
    }
  }
  return false;
}

async function run(
  python: string,
  args: string[],
  { signal, limitMs }: Omit<EmbeddingOptions, "env">,
): Promise<{ readonly code: number; readonly lastError: string }> {
  let child: GroupLeader;
  try {
    // Use a new process group, so that its video decoders are killed with it.
    child = startGroup(python, { args, stdin: "null", stdout: "null" });
  } catch (error) {
    // A missing Deno permission is our bug, and must not be reported as a missing SLEAP.
    if (error instanceof Deno.errors.NotCapable) throw error;
    return { code: WITHOUT_SLEAP_IO, lastError: await explainStartError(python, error) };
  }
  using deadline = onDeadline(limitMs, signal, () => signalGroup(child.pid, "SIGKILL"));
  const lastError = new FailureLine();
  for await (const line of createInterface(Readable.from(child.stderr, { objectMode: false }))) {
    lastError.push(line);
  }
  const { code } = await child.status;
  if (deadline.isLate) return { code, lastError: `timed out after ${formatDuration(limitMs)}` };
  return { code, lastError: lastError.text || `exit code ${code}` };
}
