/**
 * Serves the dashboard on loopback, or shares it with the network. Other users and other sites in the
 * browser can reach either, so the room's data requires a token. On loopback, cross-site requests
 * are rejected too. A shared dashboard answers only GET, under any host name.
 */

import { getMimeType } from "hono/utils/mime";
import { errorMessage } from "../base/error_message.ts";
import { UsageError } from "../base/usage_error.ts";
import type { PageModel } from "./page/model.ts";
import type { PageFiles } from "./page_files.ts";
import { PageStream, READERS_MAX } from "./page_stream.ts";
import { matchesToken, newPageToken } from "./page_token.ts";

/** Any other host name may be a DNS rebinding attack. Any port is allowed, for `ssh -L`. */
const OWN_HOST = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/;

/** The paths that the page routes itself. */
const PAGES = /^\/(jobs\/[^/]+|compare|network)?$/;

const HEADERS = {
  "content-security-policy": "default-src 'none'; script-src 'self'; style-src 'self'; " +
    "img-src 'self'; media-src 'self'; font-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; " +
    "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
  "cache-control": "no-store",
};

/** How a dashboard is served to other devices. */
export interface PageSharing {
  readonly hostname: string;
  readonly tls: Deno.TlsCertifiedKeyPem | undefined;
  /** Returns the current token, which may change at any time. */
  token(): string | undefined;
}

/** The server of one run of `dashboard`. */
export class PageServer implements AsyncDisposable {
  readonly #files: PageFiles;
  readonly #stream = new PageStream();
  readonly #isShared: boolean;
  readonly #token: PageSharing["token"];
  readonly #closing = new AbortController();
  readonly #server: Deno.HttpServer<Deno.NetAddr>;
  #ticket: string | undefined;
  #api: ((request: Request) => Promise<Response>) | undefined;

  /**
   * @param port 0 picks a free port.
   * @throws {UsageError} If the address cannot be used.
   */
  constructor(files: PageFiles, port: number, sharing?: PageSharing) {
    const ownToken = newPageToken();
    const { hostname = "127.0.0.1", tls, token = () => ownToken } = sharing ?? {};
    this.#files = files;
    this.#isShared = sharing !== undefined;
    this.#token = token;
    try {
      const options = { hostname, port, ...tls, signal: this.#closing.signal, onListen() {} };
      this.#server = Deno.serve(options, (request) => this.#answer(request));
    } catch (cause) {
      const advice = this.#isShared
        ? "Choose another --port or --host."
        : "Choose another --port, or omit it to use any free port.";
      throw new UsageError(`Cannot listen on port ${port}: ${errorMessage(cause)}. ${advice}`, {
        cause,
      });
    }
  }

  /** The page's address on this computer, with the token. */
  get url(): string {
    return `http://127.0.0.1:${this.#server.addr.port}/#${this.#token()}`;
  }

  /** Returns a single-use address for opening a browser, whose command line all users can see. */
  singleUseUrl(): string {
    this.#ticket = newPageToken();
    return new URL(`open/${this.#ticket}`, this.url).href;
  }

  /** Shows `model` on all pages, and on those that are opened later. */
  show(model: PageModel): void {
    this.#stream.show(model);
  }

  /** Passes requests under `/api` to `answer`, if they have the token and come from the page. */
  serveApi(answer: (request: Request) => Promise<Response>): void {
    this.#api = answer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closing.abort();
    await this.#server.finished;
  }

  #answer(request: Request): Response | Promise<Response> {
    const { method, url, headers } = request;
    const host = headers.get("host") ?? "";
    const origin = headers.get("origin");
    const address = URL.parse(url);
    const isOwn = OWN_HOST.test(host) && (origin === null || origin === address?.origin);
    if (address === null || !(isOwn || this.#isShared)) {
      return reply(403, "Open this page at 127.0.0.1 or localhost");
    }
    const name = PAGES.test(address.pathname) ? "index.html" : address.pathname.slice(1);
    const token = address.searchParams.get("token") ?? "";
    const isApi = name.startsWith("api/");
    if (method !== "GET" && (this.#isShared || !isApi)) {
      return reply(405, "This address is read-only", { allow: "GET" });
    }
    if (isApi) return this.#answerApi(request, token);
    if (name === "events") return this.#events(token);
    if (name.startsWith("open/")) return this.#redeem(name.slice("open/".length));
    const file = this.#files.get(name);
    if (file === undefined) return reply(404, "No such file");
    return reply(200, file, { "content-type": getMimeType(name) ?? "application/octet-stream" });
  }

  async #answerApi(request: Request, token: string): Promise<Response> {
    if (!matchesToken(token, this.#token())) return reply(401, "Wrong token");
    // Browsers send `Origin` with every such request, and a foreign one was rejected above.
    if (request.method !== "GET" && !request.headers.has("origin")) {
      return reply(403, "A request that changes a job needs an Origin header");
    }
    if (this.#api === undefined) return reply(503, "The dashboard is starting");
    const { status, body, headers } = await this.#api(request);
    return reply(status, body && this.#untilRevoked(body, token), Object.fromEntries(headers));
  }

  #events(token: string): Response {
    if (!matchesToken(token, this.#token())) return reply(401, "Wrong token");
    const events = this.#stream.open();
    if (events === undefined) {
      return reply(
        429,
        `Too many dashboard pages are open (maximum ${READERS_MAX}). Close one and reload.`,
      );
    }
    return reply(200, this.#untilRevoked(events, token), { "content-type": "text/event-stream" });
  }

  /** Ends a response that is under way, such as the events or a video, once its token is revoked. */
  #untilRevoked(body: ReadableStream<Uint8Array>, token: string): ReadableStream<Uint8Array> {
    if (!this.#isShared) return body;
    return body.pipeThrough(
      new TransformStream({
        transform: (chunk, queue) =>
          matchesToken(token, this.#token()) ? queue.enqueue(chunk) : queue.terminate(),
      }),
    );
  }

  #redeem(ticket: string): Response {
    if (!matchesToken(ticket, this.#ticket)) {
      return reply(
        401,
        "This address was already used. If you did not open it, restart sleap-rtc dashboard",
      );
    }
    this.#ticket = undefined;
    return reply(303, "", { location: `/#${this.#token()}` });
  }
}

function reply(
  status: number,
  body: BodyInit | null,
  headers: Record<string, string> = {},
): Response {
  return new Response(body, { status, headers: { ...headers, ...HEADERS } });
}
