/** Runs a prepared job on one of the Python original's workers, and saves the results. */

import { join } from "node:path";
import { Failure } from "../base/failure.ts";
import type { PeerId } from "../base/id.ts";
import { MINUTE_MS } from "../base/time.ts";
import { within } from "../os/deadline.ts";
import { freeBytes } from "../os/disk_space.ts";
import { removeTree } from "../os/folder_content.ts";
import { randomName } from "../os/random_ids.ts";
import type { PreparedJob } from "../planning/input_option.ts";
import type { RoomAccess } from "../settings/config.ts";
import { unpackZip } from "../sleap/labels/archive/unpacking.ts";
import { ForeignResults } from "../sleap/labels/foreign_results.ts";
import { Channel, type ChannelOptions } from "./channel.ts";
import { Inbox, type ReceivedFile } from "./inbox.ts";
import { SignalSocket } from "./signal_socket.ts";
import { packageEntries, RESULTS_FOLDER } from "./worker_package.ts";
import { filesIn, writeZip, type ZipEntry } from "./zip_file.ts";

const ANSWER_MS = MINUTE_MS;
/** The worker sends nothing if it cannot unpack the package or start sleap-nn. */
const FIRST_OUTPUT_MS = 10 * MINUTE_MS;
/** sleap-nn may print nothing for hours while it tracks. A lost connection is noticed sooner. */
const SILENCE_MS = 24 * 60 * MINUTE_MS;
/** Log lines that are repeated when a job fails. */
const LAST_LINES = 10;
const MARKER = /^(TRAIN_JOB_|TRAINING_JOBS_DONE|INFERENCE_)/;

/** Where a job runs and reports. */
export interface OldWorkerJobOptions extends Omit<ChannelOptions, "inbox"> {
  readonly room: RoomAccess;
  readonly worker: PeerId;
  /** New or empty. */
  readonly outputFolder: string;
  readonly onOutput: (line: string) => void;
  readonly signal: AbortSignal;
}

interface Connection {
  readonly channel: Channel;
  readonly inbox: Inbox;
}

/**
 * Returns the paths of the results, relative to the output folder.
 *
 * @throws {Failure} If the worker refuses, fails or disconnects.
 */
export async function runOnOldWorker(
  job: PreparedJob,
  options: OldWorkerJobOptions,
): Promise<string[]> {
  const entries = packageEntries(job);
  const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-legacy-" });
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => removeTree(folder));
  // The worker unpacks every package into one folder, and never cleans it.
  const name = `job-${randomName(12)}`;
  const pack = async (file: string, entries: readonly ZipEntry[]) => {
    const named = entries.map((entry) => ({ ...entry, path: `${name}/${entry.path}` }));
    await writeZip(join(folder, file), named);
    return { path: join(folder, file), name: `${name}.zip` };
  };
  const zip = await pack("package.zip", entries);
  using inbox = new Inbox(folder, await freeBytes(folder));
  using channel = await connect(inbox, options);
  const connection = { channel, inbox };
  const close = () => channel[Symbol.dispose]();
  options.signal.addEventListener("abort", close);
  cleanup.defer(() => options.signal.removeEventListener("abort", close));
  if (job.spec.kind === "track") {
    await run(connection, { kind: "track", zip }, options);
    // The worker crashes when it tries to send predictions, but it does send the results folder
    // after a training, even an empty one.
    const empty = await pack("empty.zip", [{ path: "train-script.sh", text: "" }]);
    await run(connection, { kind: "train", zip: empty }, options);
  } else await run(connection, { kind: "train", zip }, options);
  for (;;) {
    const message = await nextMessage(inbox, SILENCE_MS);
    if (typeof message !== "string") return await saveResults(message, options.outputFolder);
  }
}

async function connect(inbox: Inbox, options: OldWorkerJobOptions): Promise<Channel> {
  const { room, worker, iceServers, signal } = options;
  const registration = { peer_id: `client-${randomName(12)}`, role: "client" };
  using socket = await SignalSocket.open(room, registration, signal);
  using opening = new DisposableStack();
  const channel = opening.use(
    new Channel({ ...options, iceServers: [...iceServers, ...socket.iceServers], inbox }),
  );
  const offer = await channel.offer();
  const answer = new Promise<string>((resolve, reject) => {
    socket.onSignal = (frame) => {
      if (frame.type === "error") {
        reject(new Failure("no_worker", `Worker ${worker} refused the job: ${frame.reason}`));
      } else if (frame.type === "answer" && frame.sender === worker) resolve(frame.sdp);
    };
  });
  socket.send({ type: "offer", target: worker, sdp: offer });
  channel.accept(await inTime(answer, ANSWER_MS, `Worker ${worker} did not answer.`, signal));
  await inTime(channel.opened(), 2 * ANSWER_MS, `Cannot connect to worker ${worker}.`, signal);
  opening.move();
  return channel;
}

/** Sends a package, and follows the worker until it has run the script. */
async function run(
  { channel, inbox }: Connection,
  { kind, zip }: { readonly kind: "train" | "track"; readonly zip: ReceivedFile },
  { worker, onOutput }: OldWorkerJobOptions,
): Promise<void> {
  channel.send(`PACKAGE_TYPE::${kind}`);
  channel.send(`OUTPUT_DIR::${RESULTS_FOLDER}`);
  await channel.sendFile(zip.path, zip.name, "False");
  const last: string[] = [];
  for (;;) {
    const message = await nextMessage(inbox, last.length === 0 ? FIRST_OUTPUT_MS : SILENCE_MS);
    if (typeof message !== "string") throw new Failure("protocol", "The worker sent a file early");
    if (message === "TRAINING_JOBS_DONE" || message === "INFERENCE_JOBS_DONE") return;
    const [, code] = /^(?:TRAIN_JOB|INFERENCE(?:_JOB)?)_ERROR::(?:.*::)?(.*)/.exec(message) ?? [];
    if (code !== undefined) {
      const summary = `sleap-nn failed on worker ${worker} (${code}). Its last lines:`;
      throw new Failure("job_failed", [summary, ...last].join("\n"));
    }
    if (MARKER.test(message)) continue;
    const line = message.replace(/^TRACK_LOG:/, "").trim();
    if (last.push(line.slice(0, 500)) > LAST_LINES) last.shift();
    onOutput(line);
  }
}

function nextMessage(inbox: Inbox, limitMs: number): Promise<string | ReceivedFile> {
  return inTime(inbox.next(), limitMs, "The worker stopped responding. Check its log.");
}

/** Like `within`, but a timeout counts as a lost worker. */
async function inTime<T>(
  work: Promise<T>,
  limitMs: number,
  message: string,
  signal?: AbortSignal,
): Promise<T> {
  try {
    return await within(work, limitMs, message, signal);
  } catch (error) {
    const isLate = error instanceof Error && error.message === message;
    throw isLate ? new Failure("worker_lost", message) : error;
  }
}

async function saveResults(zip: ReceivedFile, folder: string): Promise<string[]> {
  await Deno.mkdir(folder, { recursive: true });
  await unpackZip(zip.path, folder);
  const files = await filesIn(folder);
  if (files.length === 0) throw new Failure("job_failed", "The worker sent no results.");
  await using results = new ForeignResults({ files });
  await results.requireSafe(folder);
  return files.map(({ path }) => path);
}
