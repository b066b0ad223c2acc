/**
 * Serves the dashboard on loopback. Other local users and other sites in the browser can reach that
 * too, so the room's data requires a token and cross-site requests are rejected.
 */

import { timingSafeEqual } from "node:crypto";
import { getMimeType } from "hono/utils/mime";
import { UsageError } from "../base/usage_error.ts";
import { randomName } from "../os/random_ids.ts";
import type { PageModel } from "./page/model.ts";
import type { PageFiles } from "./page_files.ts";
import { PageStream, READERS_MAX } from "./page_stream.ts";

/** 130 bits. */
const SECRET_LENGTH = 26;
/** Any other host name may be a DNS rebinding attack. Any port is allowed, for `ssh -L`. */
const OWN_HOST = /^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/;

/** The paths that the page routes itself. */
const PAGES = /^\/(jobs\/[^/]+|compare)?$/;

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

/** The server of one run of `top --web`. */
export class PageServer implements AsyncDisposable {
  readonly #files: PageFiles;
  readonly #stream = new PageStream();
  readonly #token = randomName(SECRET_LENGTH);
  readonly #closing = new AbortController();
  readonly #server: Deno.HttpServer<Deno.NetAddr>;
  #ticket: string | undefined;
  #api: ((request: Request) => Promise<Response>) | undefined;

  /**
   * @param port 0 picks a free port.
   * @throws {UsageError} If the port cannot be used.
   */
  constructor(files: PageFiles, port: number) {
    this.#files = files;
    try {
      const options = { hostname: "127.0.0.1", port, signal: this.#closing.signal, onListen() {} };
      this.#server = Deno.serve(options, (request) => this.#answer(request));
    } catch (cause) {
      const reason = cause instanceof Error ? cause.message : String(cause);
      const advice = "Choose another --port, or omit it to use any free port.";
      throw new UsageError(`Cannot listen on port ${port}: ${reason}. ${advice}`, { cause });
    }
  }

  /** The page's address, with the token. */
  get url(): string {
    return `http://127.0.0.1:${this.#server.addr.port}/#${this.#token}`;
  }

  /** Returns a single-use address for opening a browser, whose command line all users can see. */
  singleUseUrl(): string {
    this.#ticket = randomName(SECRET_LENGTH);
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
    const [host, origin] = [headers.get("host") ?? "", headers.get("origin")];
    const address = URL.parse(url);
    if (address === null || !OWN_HOST.test(host) || (origin ?? address.origin) !== address.origin) {
      return reply(403, "Open this page at 127.0.0.1 or localhost");
    }
    const name = PAGES.test(address.pathname) ? "index.html" : address.pathname.slice(1);
    const token = address.searchParams.get("token") ?? "";
    if (name.startsWith("api/")) return this.#answerApi(request, token);
    if (method !== "GET") return reply(405, "This address is read-only", { allow: "GET" });
    if (name === "events") return this.#events(token);
    if (name.startsWith("open/")) return this.#redeem(name.slice("open/".length));
    const file = this.#files.get(name);
    if (file === undefined) return reply(404, "No such file");
    return reply(200, file, { "content-type": getMimeType(name) ?? "application/octet-stream" });
  }

  async #answerApi(request: Request, token: string): Promise<Response> {
    if (!isSecret(token, this.#token)) return reply(401, "Wrong token");
    // Browsers send `Origin` with every such request, and a foreign one was rejected above.
    if (request.method !== "GET" && !request.headers.has("origin")) {
      return reply(403, "A request that changes a job needs an Origin header");
    }
    if (this.#api === undefined) return reply(503, "The dashboard is starting");
    const { status, body, headers } = await this.#api(request);
    return reply(status, body, Object.fromEntries(headers));
  }

  #events(token: string): Response {
    if (!isSecret(token, this.#token)) return reply(401, "Wrong token");
    const events = this.#stream.open();
    if (events === undefined) {
      return reply(
        503,
        `Too many dashboard pages are open (maximum ${READERS_MAX}). Close one and reload.`,
      );
    }
    return reply(200, events, { "content-type": "text/event-stream" });
  }

  #redeem(ticket: string): Response {
    if (this.#ticket === undefined || !isSecret(ticket, this.#ticket)) {
      return reply(
        401,
        "This address was already used. If you did not open it, restart sleap-rtc top --web",
      );
    }
    this.#ticket = undefined;
    return reply(303, "", { location: `/#${this.#token}` });
  }
}

function reply(
  status: number,
  body: BodyInit | null,
  headers: Record<string, string> = {},
): Response {
  return new Response(body, { status, headers: { ...headers, ...HEADERS } });
}

function isSecret(given: string, secret: string): boolean {
  const encoder = new TextEncoder();
  const [one, other] = [encoder.encode(given), encoder.encode(secret)];
  return one.length === other.length && timingSafeEqual(one, other);
}
