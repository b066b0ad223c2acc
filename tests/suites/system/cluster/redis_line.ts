/**
 * A TCP proxy to Redis that simulates a network partition: traffic stops, and neither end is
 * notified.
 */

import { connect, createServer, type Server, type Socket } from "node:net";
import { sparePort } from "../harness/daemon.ts";

export class RedisLine implements Disposable {
  readonly #sockets = new Set<Socket>();
  #server: Server | undefined;
  #url: string | undefined;
  /** During a partition: the delayed deliveries, which run when it heals. */
  #stuck: (() => void)[] | undefined;

  /** Starts forwarding to `port`, and returns the proxy's URL. */
  to(port: number): string {
    if (this.#url !== undefined) return this.#url;
    const own = sparePort();
    this.#server = createServer((near) => {
      const far = connect({ host: "127.0.0.1", port });
      this.#carry(near, far);
      this.#carry(far, near);
    }).listen(own, "127.0.0.1");
    return this.#url = `redis://127.0.0.1:${own}`;
  }

  cut(): void {
    this.#stuck = [];
  }

  mend(): void {
    for (const arrive of this.#stuck ?? []) arrive();
    this.#stuck = undefined;
  }

  [Symbol.dispose](): void {
    this.#server?.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #carry(from: Socket, to: Socket): void {
    const pass = (arrive: () => void) => this.#stuck?.push(arrive) ?? arrive();
    this.#sockets.add(from.setNoDelay());
    from.on("data", (bytes) => pass(() => to.write(bytes)));
    from.on("error", () => from.destroy()).on("close", () => pass(() => to.end()));
  }
}
