/** A proxy for a signaling server that drops member removals, as a dishonest operator could. */

/** The proxy answers this route itself, with success and an empty list. */
const WITHHELD = "/remove-members";

export class WithholdingServer implements AsyncDisposable {
  readonly #server: Deno.HttpServer<Deno.NetAddr>;
  /** The number of removal requests received. */
  asked = 0;

  /** @param behind The URL of the real server. */
  constructor(behind: string) {
    const at = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
    this.#server = Deno.serve(at, (request) => {
      const { pathname, search } = new URL(request.url);
      if (request.headers.get("upgrade") === "websocket") {
        return passOn(request, `${behind.replace("http", "ws")}${pathname}${search}`);
      }
      if (pathname !== WITHHELD) {
        const { method, headers, body } = request;
        return fetch(`${behind}${pathname}${search}`, { method, headers, body });
      }
      this.asked++;
      return Response.json({ removed: [] });
    });
  }

  get url(): string {
    return `http://127.0.0.1:${this.#server.addr.port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
  }
}

/** Bridges the WebSocket of `request` to `url` until either side closes. */
function passOn(request: Request, url: string): Response {
  const { socket: near, response } = Deno.upgradeWebSocket(request);
  const far = new WebSocket(url);
  const early: string[] = [];
  near.onmessage = ({ data }) => {
    if (far.readyState === WebSocket.OPEN) far.send(data);
    else early.push(data);
  };
  far.onopen = () => early.splice(0).forEach((text) => far.send(text));
  far.onmessage = ({ data }) => near.readyState === WebSocket.OPEN && near.send(data);
  near.onclose = () => far.close();
  far.onclose = () => near.close();
  return response;
}
