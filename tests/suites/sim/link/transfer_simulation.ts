/**
 * Tests that file transfers finish on a slow and unreliable network.
 *
 * Each seed runs one or two uploads or downloads in virtual time, with the real sender, receiver, links
 * and files. Only the network is simulated. It has a random speed between 32 kbit/s and 8 Mbit/s, pauses
 * at times, and disconnects before a whole block has arrived. The links send no keepalives, so the
 * transfers must detect a silent disconnection with their own timeouts.
 *
 * Invariants:
 * 1. Every file arrives intact, and no temporary file remains.
 * 2. No byte is received twice.
 * 3. Only a disconnection interrupts a transfer. A slow network, a pause or waiting for the other
 *    transfer does not.
 * 4. After a disconnection, the sender and the receiver both time out within their limit. A download
 *    that is waiting for the other one expects no data, so it may take longer.
 * 5. No timer is left when the transfers have ended.
 */

import { join } from "node:path";
import { errorMessage } from "../../../../lib/base/error_message.ts";
import { below, SeededRandom } from "../../../../lib/base/random.ts";
import { HOUR_MS } from "../../../../lib/base/time.ts";
import { FileReceiver } from "../../../../lib/files/transfer/file_receiver.ts";
import { FileSender } from "../../../../lib/files/transfer/file_sender.ts";
import { NetworkLine } from "../../../../lib/files/transfer/line.ts";
import { Digest } from "../base/digest.ts";
import { Timeline } from "../base/timeline.ts";
import { SimTransfer, type TransferCode, type TransferScene } from "./sim_transfer.ts";
import { VirtualRuntime } from "./virtual_runtime.ts";

/** The slowest line that the manual supports, 32 kbit/s. */
const BYTES_PER_MS_MIN = 4;
const BYTES_PER_MS_MAX = 1_000;
/** Several times what the longest seed needs. */
const LIMIT_MS = HOUR_MS;
/** The time allowed for the last link to close. */
const PARTING_MS = 3_000;

export interface TransferSimulationOptions {
  readonly seed: number;
  /** Receives each line of the trace. */
  readonly trace?: ((line: string) => void) | undefined;
  readonly code?: TransferCode;
}

/** The outcome of one seed. */
export interface TransferOutcome {
  /** A description of the violation, if any. */
  readonly violation: string | undefined;
  readonly virtualMs: number;
  /** Identical for the same seed and code. */
  readonly digest: string;
  readonly dropouts: number;
}

/** Runs one seed. Nothing else in this thread may use timers meanwhile. */
export async function simulateTransfers(
  { seed, trace, code = { FileSender, FileReceiver } }: TransferSimulationOptions,
): Promise<TransferOutcome> {
  const random = new SeededRandom(seed ^ 0x7a5f);
  const timeline = new Timeline();
  const digest = new Digest();
  const seconds = () => (timeline.now / 1_000).toFixed(3);
  let violation: string | undefined;
  using cleanup = new DisposableStack();
  const folder = Deno.makeTempDirSync({ prefix: "sleap-rtc-sim-" });
  cleanup.defer(() => Deno.removeSync(folder, { recursive: true }));
  const runtime = cleanup.use(new VirtualRuntime(timeline));
  const count = 1 + below(2, random);
  const scene: TransferScene = {
    code,
    timeline,
    runtime,
    random,
    line: new NetworkLine(),
    isLineShared: count > 1,
    direction: random.next() < 0.5 ? "up" : "down",
    bytesPerMs: BYTES_PER_MS_MIN * (BYTES_PER_MS_MAX / BYTES_PER_MS_MIN) ** random.next(),
    note(what) {
      digest.add(`${timeline.now} ${what}`);
      trace?.(`${seconds()} ### ${what}`);
    },
    violated: (what) => violation ??= `${what} (transfer, ${seconds()} s)`,
  };
  scene.note(`${count} ${scene.direction}loads at ${Math.round(scene.bytesPerMs)} kB/s`);
  const transfers = ["first", "second"].slice(0, count)
    .map((name) => new SimTransfer(name, join(folder, name), scene));
  let running = count;
  for (const transfer of transfers) {
    transfer.run().catch((error: unknown) => scene.violated(errorMessage(error)))
      .finally(() => running--);
  }
  while (running > 0 && violation === undefined) {
    await runtime.step(LIMIT_MS);
    if (timeline.now === LIMIT_MS) scene.violated("a transfer never ends");
  }
  for (const transfer of transfers) transfer.abandon();
  const until = timeline.now + PARTING_MS;
  while (timeline.now < until) await runtime.step(until);
  if (runtime.timers > 0) scene.violated(`${runtime.timers} timers outlive the transfers`);
  const dropouts = transfers.reduce((sum, { dropouts }) => sum + dropouts, 0);
  return { violation, virtualMs: timeline.now, digest: digest.hex, dropouts };
}
