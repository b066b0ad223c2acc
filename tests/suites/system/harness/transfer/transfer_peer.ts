/**
 * One end of a transfer, as a process for benchmarks and crash tests. It reads JSON commands from
 * stdin and prints JSON events. The parent process forwards signals between the two ends.
 */

import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { z } from "zod";
import { isRoomId, type LinkId } from "../../../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../../../lib/base/log.ts";
import { withoutAnswers } from "../../../../../lib/doctor/probe_link.ts";
import { BLOCK_BYTES } from "../../../../../lib/files/core/block.ts";
import { describeFolder } from "../../../../../lib/files/transfer/file_digest.ts";
import { FileReceiver } from "../../../../../lib/files/transfer/file_receiver.ts";
import { FileSender } from "../../../../../lib/files/transfer/file_sender.ts";
import type { Link, LinkBackend } from "../../../../../lib/net/link/lifecycle/link.ts";
import { PeerLink, type PeerLinkOptions } from "../../../../../lib/net/link/peer_link.ts";
import { systemTimers } from "../../../../../lib/net/link/system_timers.ts";
import { selectBackend } from "../../../../../lib/net/link/webrtc/backend.ts";
import { guardAgainstStrayFailures } from "../../../../../lib/net/link/webrtc/guard.ts";
import { DirectPort } from "../../../../../lib/net/paths/direct_port.ts";
import { RoomMembership } from "../../../../../lib/net/room/room_membership.ts";
import { systemClock } from "../../../../../lib/os/clock.ts";
import type { Manifest } from "../../../../../lib/protocol/job/manifest.ts";
import { linkMessageSchema } from "../../../../../lib/protocol/link/link_message.ts";
import { decodeJson } from "../../../../../lib/protocol/decoding/decode.ts";
import { jobIdSchema, linkIdSchema } from "../../../../../lib/protocol/name/name.ts";
import {
  type LinkSignal,
  linkSignalSchema,
} from "../../../../../lib/protocol/signal/link_signal.ts";
import { rtcChoiceSchema } from "../../../../../lib/settings/config.ts";
import { temporaryIdentity } from "../../../../../lib/settings/credentials.ts";
import { type OnlyPath, onlyPathSchema, openPath, pathPlaceSchema } from "./only_path.ts";
import { sendPlain, takePlain } from "./plain_copy.ts";

/**
 * Timeout of one connection attempt. On a busy machine some attempts fail, and a retry succeeds.
 */
const OPEN_MS = 5_000;
/** The send buffer's limit while sending zeros. */
const POURED_BYTES = 1024 * 1024;

const roleSchema = z.enum(["sender", "receiver"]);
const argumentsSchema = z.tuple([roleSchema, rtcChoiceSchema, z.string().min(1)]);
const wordSchema = z.discriminatedUnion("word", [
  /** Open the link, and send or receive the folder's files. */
  z.object({ word: z.literal("meet"), link: linkIdSchema, path: onlyPathSchema.default("webrtc") }),
  /** Open the link and send `bytes` zeros, with or without the hello handshake. */
  z.object({
    word: z.literal("pour"),
    link: linkIdSchema,
    bytes: z.int().positive(),
    hello: z.boolean(),
  }),
  /** Add a path to the most recent link. */
  z.object({ word: z.literal("path"), place: pathPlaceSchema }),
  /** Receive a file over plain TCP, or send the folder's first file to `port`. */
  z.object({ word: z.literal("copy"), port: z.int().positive().optional() }),
  z.object({ word: z.literal("signal"), signal: linkSignalSchema }),
  z.object({ word: z.literal("facts") }),
  /** Write that many bytes to the file `filler` as soon as the next block has arrived. */
  z.object({ word: z.literal("fill"), bytes: z.int().positive() }),
]);

function say(event: string, info: Readonly<Record<string, unknown>> = {}): void {
  process.stdout.write(`${JSON.stringify({ event, ...info })}\n`);
}

const [role, rtc, folder] = argumentsSchema.parse(Deno.args);
const linkRole = role === "sender" ? "offerer" : "answerer";
const transfer = { jobId: jobIdSchema.parse("job-transfer"), purpose: "inputs" } as const;
using _guard = guardAgainstStrayFailures(SILENT_LOG);
const backend = await selectBackend(rtc, SILENT_LOG);
const identity = temporaryIdentity();
const manifest: Manifest | undefined = role === "sender" ? await describeFolder(folder) : undefined;
let accept: (signal: LinkSignal) => void = () => {};
let add: (path: LinkBackend) => void = () => {};
let fillerBytes = 0;
let port: DirectPort | undefined;

/** Returns this process's peak memory in MB. */
function peakMb(): number {
  if (Deno.build.os !== "linux") return process.resourceUsage().maxRSS / 1_000;
  // On Linux, maxRSS survives exec, so it would report the memory of a larger parent.
  return Number(/^VmHWM:\s*(\d+)/m.exec(Deno.readTextFileSync("/proc/self/status"))?.[1]) / 1_000;
}

/** Returns the options common to all peer links. */
function peerLinkOptions(id: LinkId): Omit<PeerLinkOptions, "handlers"> {
  const roomId = "transferroom";
  if (!isRoomId(roomId)) throw new Error(`Expected a room id, got ${roomId}`);
  return {
    id,
    role: linkRole,
    isNear: true,
    iceServers: [],
    self: {
      ...identity,
      roomId,
      secret: "transfer",
      peerId: identity.peerIdOf(role),
      role: role === "sender" ? "client" : "worker",
      incarnation: 1,
      metadata: { tags: [], properties: {} },
      membership: new RoomMembership({ roomId, token: "transfer" }),
    },
    expectedPeerId: undefined,
    openTimeoutMs: OPEN_MS,
    timers: systemTimers,
  };
}

/** Opens a direct port on the receiver, as a worker does. */
async function invite(id: LinkId): Promise<void> {
  if (port === undefined) {
    port = await DirectPort.open({ port: 0, clock: systemClock, log: SILENT_LOG });
    port.serve((_link, path) => add(path));
  }
  say("path", { link: id, place: { at: "port", port: port.invitation(id) } });
}

/** Sends or receives the folder's files over a new link that uses only `path`. */
function meet(id: LinkId, path: OnlyPath): void {
  let sender: FileSender | undefined;
  let receiver: FileReceiver | undefined;
  let arrivedBytes = 0;
  let startedAt = performance.now();
  const tell = (end: FileSender | FileReceiver) =>
    end.done.then(
      () => {
        const ms = performance.now() - startedAt;
        say("done", { link: id, ms, arrived: arrivedBytes, by: link.backend });
      },
      (error: unknown) => say("failed", { link: id, reason: String(error), arrived: arrivedBytes }),
    );
  let saidBytes = 0;
  const progress = (bytes: number, bytesMax: number) => {
    // Printing a line for each credit would cost as much as the transfer.
    if (bytes - saidBytes < BLOCK_BYTES) return;
    saidBytes = bytes;
    if (fillerBytes > 0) Deno.writeFileSync(join(folder, "filler"), new Uint8Array(fillerBytes));
    fillerBytes = 0;
    say("progress", { link: id, bytes, bytes_max: bytesMax });
  };
  const link: PeerLink = new PeerLink(path === "webrtc" ? backend : withoutAnswers(backend), {
    ...peerLinkOptions(id),
    handlers: {
      signal: (signal) => say("signal", { signal }),
      pathless: () => path !== "webrtc",
      opened: () => {
        say("opened", { link: id });
        startedAt = performance.now();
        if (manifest === undefined) return;
        sender = new FileSender(link, {
          ...transfer,
          manifest,
          pathOf: (index) => join(folder, manifest.files[index]?.path ?? ""),
          progress,
        });
        tell(sender);
      },
      message: (text) => {
        const decoded = decodeJson(text, linkMessageSchema);
        if (!decoded.ok) throw new Error(decoded.reason);
        const message = decoded.value;
        if (message.type === "transfer_offer") {
          receiver = new FileReceiver(link, {
            ...transfer,
            manifest: message.manifest,
            folder: join(folder, "files"),
            partsFolder: join(folder, "parts"),
            progress,
          });
          tell(receiver);
        } else if ("purpose" in message) {
          sender?.receive(message);
          receiver?.receive(message);
        }
      },
      data: (index, offset, bytes) => {
        arrivedBytes += bytes.length;
        receiver?.data(index, offset, bytes);
      },
      closed: (reason) => {
        say("closed", { link: id, reason });
        sender?.end(new Error(reason));
        receiver?.end(new Error(reason));
      },
    },
  });
  accept = (signal) => link.accept(signal);
  add = (path) => link.addPath(path);
  if (path === "direct" && role === "receiver") void invite(id);
}

/** Copies the first file of the folder over a plain connection. */
async function copy(port: number | undefined): Promise<void> {
  if (port === undefined) {
    const { port, taken } = takePlain(join(folder, "plain.bin"));
    say("listening", { port });
    return await taken;
  }
  const startedAt = performance.now();
  await sendPlain(join(folder, manifest?.files[0]?.path ?? ""), port);
  say("copied", { ms: performance.now() - startedAt });
}

/**
 * Sends or receives zeros, to measure the backend's throughput with or without the hello handshake.
 */
function pour(
  id: LinkId,
  { bytes, hello }: { readonly bytes: number; readonly hello: boolean },
): void {
  const begunAt = performance.now();
  let openedAt = 0;
  let arrivedBytes = 0;
  const opened = () => {
    clearTimeout(deadline);
    openedAt = performance.now();
    say("opened", { link: id, ms: openedAt - begunAt });
    if (role === "sender") pourAll();
  };
  const received = (frame: Uint8Array) => {
    arrivedBytes += frame.length;
    if (role === "sender") {
      say("done", { link: id, ms: performance.now() - openedAt });
      link.close("The bench is done");
    } else if (arrivedBytes >= bytes) {
      send(new Uint8Array(1), 0);
    }
  };
  const told = {
    signal: (signal: LinkSignal) => say("signal", { signal }),
    opened,
    closed: (reason: string) => say("closed", { link: id, reason }),
  };
  const options = peerLinkOptions(id);
  const link: PeerLink | Link = hello
    ? new PeerLink(backend, {
      ...options,
      handlers: { ...told, message: () => {}, data: (_stream, _offset, frame) => received(frame) },
    })
    : backend.create({ ...options, handlers: { ...told, received } });
  const send = (frame: Uint8Array, offset: number) =>
    link instanceof PeerLink ? link.sendData(0, offset, frame) : link.send(frame);
  const pourAll = async () => {
    const frame = new Uint8Array(link instanceof PeerLink ? link.pieceBytes : link.frameBytesMax);
    for (let sent = 0; sent < bytes; sent += frame.length) {
      await link.drainedTo(POURED_BYTES);
      send(frame.subarray(0, Math.min(frame.length, bytes - sent)), sent);
    }
  };
  const deadline = setTimeout(() => link.close("It did not open in time"), OPEN_MS);
  accept = (signal) => link.accept(signal);
}

say("ready", { rtc: backend.name, manifest });
for await (const line of createInterface({ input: process.stdin })) {
  const word = wordSchema.parse(JSON.parse(line));
  switch (word.word) {
    case "meet":
      meet(word.link, word.path);
      break;
    case "fill":
      fillerBytes = word.bytes;
      break;
    case "path":
      add(await openPath(word.place));
      break;
    case "copy":
      void copy(word.port);
      break;
    case "pour":
      pour(word.link, word);
      break;
    case "signal":
      accept(word.signal);
      break;
    case "facts": {
      const { user, system } = process.cpuUsage();
      const rss_mb = Deno.memoryUsage().rss / 1e6;
      say("facts", { cpu_s: (user + system) / 1e6, rss_mb, peak_mb: peakMb() });
      break;
    }
  }
}
Deno.exit(0);
