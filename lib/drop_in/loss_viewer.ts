/**
 * Emulates sleap-nn's ZeroMQ messages to SLEAP's loss window, and listens for its Stop button.
 * Workers of the original Python sleap-rtc relay both for their clients.
 */

import { z } from "zod";
import type { Log } from "../base/log.ts";
import type { LiveEvent } from "../remote/run/live_event.ts";
import { isOver } from "../protocol/link/job_message.ts";
import { decodeJson } from "../protocol/decoding/decode.ts";
import { ZmqSocket } from "./zmq_socket.ts";

const portSchema = z.int().min(1).max(65_535).nullish();
/** `trainer_config.zmq`. */
export const viewerPortsSchema = z.object({
  controller_port: portSchema,
  publish_port: portSchema,
});
/** The loopback ports that a loss window listens on. */
export type ViewerPorts = z.infer<typeof viewerPortsSchema>;

const stopSchema = z.object({ command: z.enum(["stop", "cancel"]) });

/** The connection to a loss window, if one is open. */
export class LossViewer implements Disposable {
  readonly #controller: ZmqSocket | undefined;
  readonly #publisher: ZmqSocket | undefined;
  readonly #messages = new LossMessages();

  /** @param stop Called when the user presses Stop. */
  constructor({ controller_port, publish_port }: ViewerPorts, stop: () => void, log: Log) {
    // A saved configuration keeps the ports of the window that wrote it, so usually nothing is
    // listening.
    const failed = ({ message }: Error) =>
      log.write("debug", `Cannot update SLEAP's loss window: ${message}`);
    const message = (text: string) => void (decodeJson(text, stopSchema).ok && stop());
    if (controller_port) {
      this.#controller = new ZmqSocket("SUB", controller_port, { failed, message });
    }
    if (publish_port) this.#publisher = new ZmqSocket("PUB", publish_port, { failed });
  }

  /** Forwards a job event to the window. */
  watch(event: LiveEvent): void {
    for (const message of this.#messages.of(event)) {
      this.#publisher?.send(JSON.stringify({ what: "", logs: null, ...message }));
    }
  }

  [Symbol.dispose](): void {
    this.#controller?.[Symbol.dispose]();
    this.#publisher?.[Symbol.dispose]();
  }
}

/**
 * Converts a job's events to the window's messages. Only numbers are passed on, because the
 * window's decoder can execute code.
 */
export class LossMessages {
  #epoch: number | undefined;
  #hasBatch = false;
  #hasBegun = false;

  of(event: LiveEvent): object[] {
    if (event.type === "started") {
      // A run that resumes on another worker continues the same plot and clock.
      if (this.#hasBegun) return [];
      this.#hasBegun = true;
      return [{ event: "train_begin", wandb_url: null }, ...this.#begin(0)];
    }
    if (event.type === "trained") return [{ event: "train_end" }];
    if (event.type === "batch") {
      return [...this.#begin(event.epoch), this.#batchEnd(event.batch, event.loss)];
    }
    if (event.type !== "epoch" || !isOver(event.epoch)) return [];
    const { epoch, train_loss, val_loss } = event.epoch;
    const messages = this.#begin(epoch);
    const loss = train_loss ?? val_loss;
    // Only a batch rescales the axes, and some trainers report none.
    if (!this.#hasBatch && loss !== null) messages.push(this.#batchEnd(0, loss));
    // SLEAP 1.5 reads only the first two names.
    const logs = {
      train_loss,
      ...(val_loss !== null && { val_loss }),
      "train/loss": train_loss,
      "val/loss": val_loss,
    };
    return [...messages, { event: "epoch_end", epoch, logs }];
  }

  #begin(epoch: number): object[] {
    if (epoch === this.#epoch) return [];
    [this.#epoch, this.#hasBatch] = [epoch, false];
    return [{ event: "epoch_begin", epoch }];
  }

  #batchEnd(batch: number, loss: number): object {
    this.#hasBatch = true;
    return { event: "batch_end", batch, logs: { train_loss: loss } };
  }
}
