/** Tests how requests and sockets report the answers of a reverse proxy. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { Failure } from "../../../lib/base/failure.ts";
import { explainConnectionError } from "../../../lib/net/paths/connection_error.ts";
import { openServerSocket } from "../../../lib/net/paths/server_socket.ts";
import { post } from "../../../lib/net/room/server_api_call.ts";

const redirect = (status: number, location: string) => ({ status, headers: { location } });
const answers: [string, (path: string) => ResponseInit, RegExp][] = [
  ...[502, 503, 504].map((status): typeof answers[0] => [
    `status ${status}`,
    () => ({ status }),
    new RegExp(`a proxy in front of it cannot reach it \\(HTTP ${status}\\)`),
  ]),
  [
    "a redirect to HTTPS",
    (path) => redirect(308, `https://lab.test${path}`),
    /to https:..lab.test.rtc$/,
  ],
  ["a redirect to a sign-in", () => redirect(302, "/login?token=secret"), /localhost:\d+\/login$/],
  ["a redirect to nowhere", () => redirect(301, "javascript:x"), /sent a redirect \(HTTP 301\)/],
];
for (const [what, answer, reason] of answers) {
  Deno.test(`a reverse proxy answers with ${what}`, async () => {
    const paths: string[] = [];
    await using front = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
      paths.push(new URL(url).pathname);
      return new Response("<html>", answer(new URL(url).pathname));
    });
    const at = { server: `http://localhost:${front.addr.port}/rtc`, authority: undefined };
    const request = { ...at, path: "/create-room", body: {}, bearer: "secret", signal: undefined };
    const failure = await post(request).catch((error: unknown) => error);
    ok(failure instanceof Failure);
    equal(failure.kind, "server_unreachable");
    match(failure.message.split(";")[0] ?? "", reason);

    const socket = openServerSocket({ ...at, path: "/ws", frameBytesMax: 100 });
    const closed = new Promise((resolve) => socket.once("close", resolve));
    const error = await new Promise((resolve) => socket.once("error", resolve));
    await closed;
    const problem = await explainConnectionError(error, at, new AbortController().signal);
    match(problem?.reason ?? "", reason);
    deepEqual(paths, ["/rtc/create-room", "/rtc/ws"]);
  });
}

Deno.test("a handshake that is answered like an ordinary request points to the proxy", async () => {
  const cases = [
    ["/ws", Response.json({}, { status: 404 }), true],
    ["/relay", Response.json({}, { status: 404 }), true],
    ["/ws", new Response("<html>"), true],
    ["/ws", new Response("<html>", { status: 403 }), true],
    ["/ws", Response.json({}, { status: 429 }), false],
    ["/ws", Response.json({}, { status: 503 }), false],
    ["/relay", Response.json({}, { status: 401 }), false],
  ] as const;
  for (const [path, response, isProxy] of cases) {
    await using front = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => response,
    );
    const at = { server: `http://127.0.0.1:${front.addr.port}`, authority: undefined };
    const socket = openServerSocket({ ...at, path, frameBytesMax: 100 });
    const closed = new Promise((resolve) => socket.once("close", resolve));
    const error = await new Promise((resolve) => socket.once("error", resolve));
    await closed;
    const problem = await explainConnectionError(error, at, new AbortController().signal);
    equal(/WebSockets.*Upgrade.*\/relay/.test(problem?.next ?? ""), isProxy, `${response.status}`);
  }
});
