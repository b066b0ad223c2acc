/** Tests the routes and access control of the dashboard's server. */

import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import { browserCommand } from "../../lib/cli/web/browser.ts";
import { BLANK_PAGE } from "../../lib/web/page/model.ts";
import { PageServer } from "../../lib/web/page_server.ts";
import { PageStream, READERS_MAX } from "../../lib/web/page_stream.ts";

const FILES = new Map([["index.html", new TextEncoder().encode("<p>")]]);

/** Returns the response headers. Uses a raw socket, because `fetch` sets `Host` itself. */
async function ask(server: PageServer, request: string, headers = "Host: 127.0.0.1") {
  using socket = await Deno.connect({ port: Number(new URL(server.url).port) });
  await socket.write(new TextEncoder().encode(`${request} HTTP/1.1\r\n${headers}\r\n\r\n`));
  const bytes = new Uint8Array(4_096);
  return new TextDecoder().decode(bytes.subarray(0, await socket.read(bytes) ?? 0));
}

Deno.test("the room's data requires the token, our own host and our own origin", async () => {
  await using server = new PageServer(FILES, 0);
  server.show({ ...BLANK_PAGE, room: "lab" });
  const events = `/events?token=${new URL(server.url).hash.slice(1)}`;
  const cases = [
    [200, `GET ${events}`],
    [200, `GET ${events}`, "Host: localhost:9\r\nOrigin: http://localhost:9"],
    [200, "GET /"],
    [401, "GET /events"],
    [401, `GET ${events.slice(0, -1)}0`],
    [401, "GET /open/"],
    [403, `GET ${events}`, "Host: localhost.stranger.example"],
    [403, "GET /", "Host: localhost:99999"],
    [403, `GET ${events}`, "Host: localhost:9\r\nOrigin: http://localhost:8"],
    [403, `GET ${events}`, "Host: localhost\r\nOrigin: null"],
    [404, "GET /../deno.json"],
    [405, `POST ${events}`],
  ] as const;
  for (const [status, request, headers] of cases) {
    const answer = await ask(server, request, headers);
    equal(answer.split(" ")[1], String(status), `${request} ${headers}`);
    match(answer, /content-security-policy: default-src 'none'; script-src 'self';/);
  }
});

Deno.test("a job's routes take the token, and its actions our own origin too", async () => {
  await using server = new PageServer(FILES, 0);
  server.serveApi(() => Promise.resolve(new Response("")));
  const job = "/api/jobs/job-abcdefghijkl";
  const token = `?token=${new URL(server.url).hash.slice(1)}`;
  const from = (origin: string) => `Host: localhost\r\nOrigin: ${origin}`;
  const cases = [
    [200, "GET /jobs/job-abcdefghijkl"],
    [200, `GET ${job}/log${token}`],
    [200, `POST ${job}/cancel${token}`, from("http://localhost")],
    [401, `GET ${job}/log`],
    [401, `GET ${job}/images/0?token=0`],
    [401, `POST ${job}/cancel`, from("http://localhost")],
    [403, `POST ${job}/cancel${token}`],
    [403, `POST ${job}/cancel${token}`, from("http://localhost:8")],
    [403, `POST ${job}/cancel${token}`, from("null")],
    [404, `GET /%61pi/jobs/job-abcdefghijkl/log`],
  ] as const;
  for (const [status, request, headers] of cases) {
    const answer = await ask(server, request, headers);
    equal(answer.split(" ")[1], String(status), `${request} ${headers}`);
    match(answer, /x-content-type-options: nosniff/);
  }
});

Deno.test("the address on a browser's command line works once", async () => {
  await using server = new PageServer(FILES, 0);
  const { pathname } = new URL(server.singleUseUrl());
  ok((await ask(server, `GET ${pathname}`)).includes(`location: /${new URL(server.url).hash}`));
  match(await ask(server, `GET ${pathname}`), /^HTTP\/1.1 401/);
});

Deno.test("a port in use is reported with advice", async () => {
  await using server = new PageServer(FILES, 0);
  throws(() => new PageServer(FILES, Number(new URL(server.url).port)), /Choose another --port/);
});

Deno.test("a slow reader skips to the latest model", async () => {
  const stream = new PageStream();
  const reader = stream.open()?.getReader();
  for (const room of "abcdef") stream.show({ ...BLANK_PAGE, room });
  const next = async () => new TextDecoder().decode((await reader?.read())?.value);
  deepEqual([await next(), await next()], ['data: {"room":"a"}\n\n', 'data: {"room":"f"}\n\n']);
});

Deno.test("readers are limited, and one that leaves makes room", async () => {
  const stream = new PageStream();
  const [first] = Array.from({ length: READERS_MAX }, () => stream.open());
  equal(stream.open(), undefined);
  await first?.cancel();
  ok(stream.open());
});

Deno.test("a browser is started only where somebody would see it", () => {
  const command = (os: typeof Deno.build.os, env: Record<string, string>, isTerminal = true) =>
    browserCommand({ env: (name) => env[name], isTerminal }, os);
  equal(command("linux", { DISPLAY: ":0" }), "xdg-open");
  equal(command("linux", { BROWSER: "firefox" }, false), "firefox");
  equal(command("linux", {}), undefined);
  equal(command("darwin", {}), "open");
  equal(command("darwin", {}, false), undefined);
  equal(command("darwin", { SSH_CONNECTION: "there" }), undefined);
  equal(command("darwin", { BROWSER: "none" }), undefined);
});

Deno.test("a shared dashboard answers only GET, under any name, and only with the current token", async () => {
  let token: string | undefined = "first";
  const sharing = { hostname: "127.0.0.1", tls: undefined, token: () => token };
  await using server = new PageServer(FILES, 0, sharing);
  server.serveApi(() => Promise.resolve(new Response("")));
  const status = async (request: string) =>
    Number(
      (await ask(server, request, "Host: lab.example\r\nOrigin: http://lab.example")).split(" ")[1],
    );
  const job = "/api/jobs/job-abcdefghijkl";
  equal(await status(`GET ${job}?token=first`), 200);
  equal(await status(`POST ${job}/cancel?token=first`), 405);
  equal(await status("GET /open/"), 401);
  server.show({ ...BLANK_PAGE, room: "lab" });
  const events = (await fetch(new URL("/events?token=first", server.url))).body?.getReader();
  match(new TextDecoder().decode((await events?.read())?.value), /lab/);
  token = "second";
  server.show({ ...BLANK_PAGE, room: "secret" });
  equal((await events?.read())?.done, true);
  equal(await status(`GET ${job}?token=first`), 401);
  equal(await status(`GET ${job}?token=second`), 200);
  token = undefined;
  equal(await status(`GET ${job}`), 401);
});
