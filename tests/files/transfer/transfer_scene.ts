/** Sets up transfers between two folders over an in-memory link. */

import { dirname, join } from "node:path";
import { isJobId, type JobId } from "../../../lib/base/id.ts";
import { FileReceiver, type ReceiveOptions } from "../../../lib/files/transfer/file_receiver.ts";
import { FileSender, type SendOptions } from "../../../lib/files/transfer/file_sender.ts";
import type { HelloSelf } from "../../../lib/net/link/hello.ts";
import type { Manifest } from "../../../lib/protocol/job/manifest.ts";
import { linkedPeers, type LinkEnd } from "../../support/linked_peers.ts";

export const JOB: JobId = jobOf("job-transfer1");
export const TRANSFER = { jobId: JOB, purpose: "inputs" } as const;
export const MIB = 1024 * 1024;
const ATTEMPTS_MAX = 30;

function jobOf(text: string): JobId {
  if (!isJobId(text)) throw new Error(`Expected a job id, got ${text}`);
  return text;
}

/** Returns deterministic pseudorandom bytes. */
export function noise(bytes: number, seed = 1): Uint8Array<ArrayBuffer> {
  const noise = new Uint8Array(bytes);
  let state = seed;
  for (let at = 0; at < bytes; at++) {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    noise[at] = state >>> 24;
  }
  return noise;
}

/** Writes files, creating their parent folders. */
export async function write(
  folder: string,
  files: Readonly<Record<string, Uint8Array>>,
): Promise<void> {
  for (const [path, bytes] of Object.entries(files)) {
    await Deno.mkdir(join(folder, dirname(path)), { recursive: true });
    await Deno.writeFile(join(folder, path), bytes);
  }
}

/** Lists a folder, sorted by name. */
export async function names(folder: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(folder))).map(({ name }) => name).toSorted();
}

/** A transfer in progress. */
export interface Transfer {
  readonly sender: FileSender;
  readonly receiver: FileReceiver;
  readonly ends: { client: LinkEnd; worker: LinkEnd };
  /** Returns the data bytes that have reached the receiver. */
  arrived(): number;
}

/** The options for starting a transfer. */
export interface Beginning {
  readonly from: string;
  readonly to: string;
  /** The sending peer. */
  readonly self?: HelloSelf;
  /** The link closes once that many bytes have arrived. */
  readonly carriedBytes?: number;
  /** Intercepts data in transit. Returning `undefined` drops it and everything after it. */
  readonly onData?: (index: number, offset: number, bytes: Uint8Array) => Uint8Array | undefined;
  readonly receive?: Partial<ReceiveOptions>;
  readonly send?: Partial<SendOptions>;
}

/** Starts sending the files of `manifest` from `from` to `to` over a new link. */
export async function begin(manifest: Manifest, beginning: Beginning): Promise<Transfer> {
  const { from, to, onData = (_index, _offset, bytes) => bytes } = beginning;
  const ends = await linkedPeers(beginning.self);
  const { client, worker } = ends;
  const receiver = new FileReceiver(worker.link, {
    ...TRANSFER,
    manifest,
    folder: join(to, "files"),
    partsFolder: join(to, "parts"),
    ...beginning.receive,
  });
  let arrived = 0;
  let isDead = false;
  worker.onData = (index, offset, bytes) => {
    const data = isDead ? undefined : onData(index, offset, bytes);
    isDead ||= data === undefined;
    if (data === undefined) return;
    const carried = data.subarray(0, (beginning.carriedBytes ?? Infinity) - arrived);
    arrived += carried.length;
    receiver.data(index, offset, carried);
    if (arrived === beginning.carriedBytes) worker.link.close("The cable is out");
  };
  const sender = new FileSender(client.link, {
    ...TRANSFER,
    manifest,
    pathOf: (index) => join(from, manifest.files[index]?.path ?? ""),
    ...beginning.send,
  });
  client.onMessage = (message) => {
    if (message.type.startsWith("transfer_") && "purpose" in message) sender.receive(message);
  };
  worker.onMessage = (message) => {
    if (isDead) return;
    if (message.type.startsWith("transfer_") && "purpose" in message) receiver.receive(message);
  };
  client.onClosed = () => sender.end(new Error("The connection closed"));
  worker.onClosed = () => receiver.end(new Error("The connection closed"));
  return { sender, receiver, ends, arrived: () => arrived };
}

/** Waits until both ends have closed, and returns "done" or the error message for each. */
export async function outcome({ sender, receiver, ends }: Transfer): Promise<[string, string]> {
  const said = async (done: Promise<void>) => {
    try {
      await done;
      return "done";
    } catch (error) {
      return error instanceof Error ? error.message : String(error);
    }
  };
  const both = await Promise.all([said(sender.done), said(receiver.done)]);
  await receiver.closed;
  await receiver.kept;
  ends.client.link.close("The test is over");
  await sender.closed;
  return both;
}

/** Repeats a transfer until it succeeds, and returns the bytes that have arrived in all attempts. */
export async function repeatTransfer(start: () => Promise<Transfer>): Promise<number> {
  let arrived = 0;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const transfer = await start();
    const [, received] = await outcome(transfer);
    arrived += transfer.arrived();
    if (received === "done") return arrived;
    if (received !== "The connection closed") throw new Error(received);
  }
  throw new Error(`The transfer has not finished in ${ATTEMPTS_MAX} attempts`);
}
