/** Streams the model to open pages as server-sent events: the whole model first, then patches. */

import { jsonText } from "../text/terminal_text.ts";
import { BLANK_PAGE, type PageModel } from "./page/model.ts";
import { patchBetween } from "./page/patch.ts";

/** Pages that may be open at once. Each costs a comparison per update. */
export const READERS_MAX = 32;
/**
 * Updates without a change after which a comment is sent. It keeps proxies from closing the stream,
 * and ends the stream of a reader that has vanished or whose link was revoked.
 */
const QUIET_UPDATES_MAX = 4;

/** The latest model and its readers. A slow reader skips updates, so nothing piles up for it. */
export class PageStream {
  /** For each reader, a function that sends what it lacks. */
  readonly #readers = new Set<() => void>();
  #model = BLANK_PAGE;

  /** Replaces the model. */
  show(model: PageModel): void {
    this.#model = model;
    for (const update of this.#readers) update();
  }

  /** Opens a stream for a new reader. Returns `undefined` if there are too many. */
  open(): ReadableStream<Uint8Array> | undefined {
    if (this.#readers.size >= READERS_MAX) return undefined;
    const encoder = new TextEncoder();
    let sent = BLANK_PAGE;
    let quiet = 0;
    let queue: ReadableStreamDefaultController<Uint8Array>;
    const update = () => {
      if (sent === this.#model || (queue.desiredSize ?? 0) <= 0) return;
      const patch = jsonText(patchBetween(sent, this.#model));
      sent = this.#model;
      if (patch === "{}" && ++quiet < QUIET_UPDATES_MAX) return;
      quiet = 0;
      queue.enqueue(encoder.encode(patch === "{}" ? ":\n\n" : `data: ${patch}\n\n`));
    };
    this.#readers.add(update);
    return new ReadableStream({
      start: (controller) => void (queue = controller),
      pull: update,
      cancel: () => void this.#readers.delete(update),
    });
  }
}
