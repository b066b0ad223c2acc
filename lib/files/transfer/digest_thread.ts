/**
 * Hashes one large file on a separate thread, given its path or its parts. It is a Web Worker with
 * almost no imports, because Node's threads take 50% longer to start.
 */

import { createHash } from "node:crypto";
import { errorMessage } from "../../base/error_message.ts";

/** The size of each read, small enough to stay in the CPU cache until it is hashed. */
const PART_BYTES = 256 * 1024;
/** Reads between two reports. Higher: a slow disk looks dead. Lower: more messages. */
const PARTS_PER_REPORT = 16;

/**
 * The bytes read so far and, at the end, their SHA-256 in hex. Or else the reason for a failure.
 */
export type DigestReport =
  | { readonly bytes: number; readonly hex?: string }
  | { readonly failure: string };

/** The next bytes of the file, at the start of `buffer`, or null at its end. */
export type StreamPart = { readonly buffer: ArrayBuffer; readonly bytes: number } | null;
/** The answer to a part: its buffer, or the SHA-256 in hex at the end. */
export type StreamReply = ArrayBuffer | string;

/** The global object of a Web Worker, which the types of the main thread do not describe. */
interface ThreadScope {
  onmessage: (event: MessageEvent<string | StreamPart>) => void;
  postMessage(reply: DigestReport | StreamReply, transfer?: Transferable[]): void;
}

function digest(path: string, report: (report: DigestReport) => void): void {
  using file = Deno.openSync(path);
  const hash = createHash("sha256");
  const buffer = new Uint8Array(PART_BYTES);
  for (let bytes = 0, parts = 1;; parts++) {
    const read = file.readSync(buffer);
    if (read === null) return report({ bytes, hex: hash.digest("hex") });
    hash.update(buffer.subarray(0, read));
    bytes += read;
    if (parts % PARTS_PER_REPORT === 0) report({ bytes });
  }
}

function serve(scope: ThreadScope): void {
  const hash = createHash("sha256");
  scope.onmessage = ({ data }) => {
    if (data === null) return scope.postMessage(hash.digest("hex"));
    if (typeof data !== "string") {
      hash.update(new Uint8Array(data.buffer, 0, data.bytes));
      return scope.postMessage(data.buffer, [data.buffer]);
    }
    try {
      digest(data, (report) => scope.postMessage(report));
    } catch (error) {
      scope.postMessage({ failure: errorMessage(error) });
    }
  };
}

function isThread(scope: object): scope is ThreadScope {
  return "WorkerGlobalScope" in scope;
}

const scope: object = globalThis;
if (isThread(scope)) serve(scope);
