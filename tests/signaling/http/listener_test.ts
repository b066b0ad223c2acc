/** Tests the HTTP listener's size limits, deadlines, connection caps and TLS. */

import assert from "node:assert/strict";
import { METHODS } from "node:http";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { type Log, SILENT_LOG } from "../../../lib/base/log.ts";
import { connectTcp } from "../../../lib/net/paths/tcp_connection.ts";
import { connectPreferringTls } from "../../../lib/os/tls/opportunistic_tls.ts";
import { limitsWith } from "../../../signaling/guard/limits.ts";
import { listen } from "../../../signaling/http/listener.ts";
import { startSignaling } from "../../../signaling/server.ts";
import type { SignalingOptions } from "../../../signaling/server_options.ts";
import { until } from "../../support/condition.ts";
import { CONFIG_OPTION } from "../../support/deno_config.ts";
import { holdTimers } from "../../support/held_timers.ts";
import { frameHead, openStranger, writeAll } from "../../suites/system/harness/stranger.ts";
import { eventually } from "../lab_peer.ts";
import { AUTHORITY, CERTIFICATE, CERTIFICATE_KEY } from "../test_certificate.ts";
import { METRICS_TOKEN } from "../../support/server_metrics.ts";

const NATIVE_CLASSES = [Request, Response];

async function withServer(
  options: Partial<SignalingOptions>,
  body: (url: string) => Promise<void>,
): Promise<void> {
  const dataFolder = await Deno.makeTempDir();
  const at = { hostname: "127.0.0.1", port: 0, dataFolder, store: "memory" } as const;
  const server = await startSignaling(
    { ...at, metricsToken: METRICS_TOKEN, ...options },
    SILENT_LOG,
  );
  try {
    await body(server.url);
  } finally {
    await server.stop();
    await Deno.remove(dataFolder, { recursive: true });
  }
}

/** Sends `texts`, and returns everything received until the connection closes. */
async function converse(url: string, ...texts: readonly string[]): Promise<string> {
  const { hostname, port } = new URL(url);
  const connection = await Deno.connect({ hostname, port: Number(port) });
  try {
    for (const text of texts) await writeAll(connection, new TextEncoder().encode(text));
    return await heard(connection);
  } finally {
    connection.close();
  }
}

function isGone(error: unknown): boolean {
  return error instanceof Deno.errors.BrokenPipe || error instanceof Deno.errors.ConnectionReset;
}

/** Opens a connection and sends an incomplete request. */
async function half(url: string): Promise<Deno.TcpConn> {
  const { hostname, port } = new URL(url);
  const connection = await Deno.connect({ hostname, port: Number(port) });
  await writeAll(connection, new TextEncoder().encode("GET /health HTTP/1.1\r\nHost:"));
  return connection;
}

async function heard(connection: Deno.TcpConn): Promise<string> {
  const bytes = new Uint8Array(4_096);
  let text = "";
  try {
    for (;;) {
      const count = await connection.read(bytes);
      if (count === null) return text;
      text += String.fromCharCode(...bytes.subarray(0, count));
    }
  } catch (error) {
    if (error instanceof Deno.errors.ConnectionReset) return text;
    throw error;
  }
}

Deno.test("listener: an oversized body is refused, with or without Content-Length", () =>
  withServer({}, async (url) => {
    const head = "POST /create-room HTTP/1.1\r\nHost: a\r\n";
    const stated = await converse(
      url,
      `${head}Content-Length: 70000\r\nConnection: close\r\n\r\n${"x".repeat(70_000)}`,
    );
    assert.match(stated, /^HTTP\/1\.1 413 .*BODY_TOO_LARGE/s);
    const chunk = `1000\r\n${"x".repeat(0x1000)}\r\n`;
    const chunked = await converse(
      url,
      `${head}Transfer-Encoding: chunked\r\n\r\n`,
      chunk.repeat(20),
    );
    assert.match(chunked, /^HTTP\/1\.1 413 .*BODY_TOO_LARGE/s);
  }));

Deno.test("listener: an endless body is cut off at the limit, whatever its target", () =>
  withServer({ limits: { bodyBytesMax: 100, requestMs: 600_000 } }, async (url) => {
    for (const [target, status] of [["/create-room", 413], ["/nowhere", 413], ["*", 400]]) {
      const head = `POST ${target} HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000000\r\n\r\n`;
      const answer = await converse(url, head + "x".repeat(101));
      assert.match(answer, new RegExp(`^HTTP/1.1 ${status} .*connection: close`, "s"));
    }
  }));

Deno.test("listener: chunked bodies and HTTP/1.0 are served, and invalid targets are refused", () =>
  withServer({}, async (url) => {
    const rest = "HTTP/1.1\r\nHost: a\r\nConnection: close\r\n";
    const chunks = 'Transfer-Encoding: chunked\r\n\r\n1\r\n{\r\nc\r\n"room_id":1}\r\n0\r\n';
    const invalid = /^HTTP\/1\.1 400 .*Invalid request path/s;
    const cases: [string, RegExp][] = [
      [`POST /members ${rest}${chunks}`, /^HTTP\/1\.1 400 .*room_id: Must be a room id/s],
      [`POST /anonymous-signin ${rest}`, /^HTTP\/1\.1 200 .*id_token/s],
      ["GET /health HTTP/1.0\r\n", /^HTTP\/1\.1 200 .*"ok"/s],
      [`HEAD /health ${rest}`, /^HTTP\/1\.1 200 [^{]*$/],
      [`GET //a/health ${rest}`, /^HTTP\/1\.1 404 /],
      [`GET ${url}/health ${rest}`, invalid],
      ["GET /health HTTP/1.0\r\nHost: a b\r\n", invalid],
    ];
    for (const [request, answer] of cases) {
      assert.match(await converse(url, `${request}\r\n`), answer);
    }
  }));

Deno.test("listener: every method is answered or closed, with or without an offer to upgrade", () =>
  withServer({}, async (url) => {
    const statuses: Record<string, string> = {
      GET: "200",
      HEAD: "200",
      TRACE: "405",
      TRACK: "400",
      CONNECT: "",
    };
    for (const method of [...METHODS, "TRACK"]) {
      for (const rest of ["close", "close, Upgrade\r\nUpgrade: h2c"]) {
        const answer = await converse(
          url,
          `${method} /health HTTP/1.1\r\nHost: a\r\nConnection: ${rest}\r\n\r\n`,
        );
        assert.equal(answer.slice(9, 12), statuses[method] ?? "404", `${method} ${rest}`);
      }
    }
  }));

Deno.test("listener: a request that offers another protocol is served with its body", () =>
  withServer({}, async (url) => {
    const bodies = [
      'Content-Length: 13\r\n\r\n{"room_id":1}',
      'Transfer-Encoding: chunked\r\n\r\nd\r\n{"room_id":1}\r\n0\r\n\r\n',
    ];
    for (const protocol of ["h2c", "TLS/1.2", "websocket"]) {
      const head =
        `POST /members HTTP/1.1\r\nHost: a\r\nConnection: close, Upgrade\r\nUpgrade: ${protocol}\r\n`;
      for (const body of bodies) {
        assert.match(
          await converse(url, head + body),
          /^HTTP\/1\.1 400 .*room_id: Must be a room id/s,
        );
      }
    }
  }));

Deno.test("listener: a host is accepted in any spelling, and an invalid one is answered", () =>
  withServer({}, async (url) => {
    const hosts = {
      200: [
        ...["[0:0:0:0:0:0:0:1]:8080", "[2001:0DB8::1]", "[::ffff:127.0.0.1]:80", "127.1:81"],
        ...["lab:", "LAB.example.:080", "my_lab:65535", "ann@lab", "l%61b", "lab/path", ""],
      ],
      400: ["10.0.0.256:8080", "lab:65536", "lab:x", "[::1", "::1", "a.1", ":80"],
    };
    for (const [status, names] of Object.entries(hosts)) {
      for (const host of names) {
        for (const line of ["GET /health", "POST /anonymous-signin"]) {
          const answer = await converse(
            url,
            `${line} HTTP/1.1\r\nHost: ${host}\r\nConnection: close\r\n\r\n`,
          );
          assert.equal(answer.slice(9, 12), status, `${line} at ${host}`);
        }
      }
    }
  }));

Deno.test("listener: a connection is closed if its handler fails", async () => {
  const options = { ...limitsWith({}), hostname: "127.0.0.1", port: 0, isProxied: false };
  const handlers = {
    answer: () => assert.fail("A bug"),
    upgrade() {},
    onRefused() {},
  };
  const listener = await listen(options, handlers, SILENT_LOG);
  try {
    const request = "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\nx";
    assert.equal(await converse(listener.url, request), "");
  } finally {
    await listener.close(0);
  }
});

Deno.test("listener: the global Request and Response stay Deno's own", () =>
  withServer({}, async (url) => {
    await converse(url, "GET /health HTTP/1.0\r\n\r\n");
    assert.deepEqual([Request, Response], NATIVE_CLASSES);
  }));

Deno.test("listener: an incomplete request times out, and so does an idle connection", async () => {
  const requestMs = 12_345;
  using timers = holdTimers(requestMs);
  await withServer({ limits: { requestMs } }, async (url) => {
    const { hostname, port } = new URL(url);
    const post = "POST /create-room HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\n";
    const get = "GET /health HTTP/1.1\r\nHost: a\r\n";
    const afterTimeout = async (connection: Deno.TcpConn) => {
      let text: string | undefined;
      const hearing = heard(connection).then((all) => text = all);
      await eventually("the timeout", () => text ?? void timers.fire());
      return await hearing;
    };
    for (const text of [`${post}x`, get, ""]) {
      using connection = await Deno.connect({ hostname, port: Number(port) });
      await writeAll(connection, new TextEncoder().encode(text));
      await until("the deadline to start", () => timers.pending > 0);
      assert.equal(await afterTimeout(connection), "");
    }
    using idle = await Deno.connect({ hostname, port: Number(port) });
    await writeAll(idle, new TextEncoder().encode(`${get}\r\n`));
    const first = new Uint8Array(4_096);
    await idle.read(first);
    assert.match(new TextDecoder().decode(first), /^HTTP\/1\.1 200/);
    await afterTimeout(idle);
  });
});

Deno.test("listener: a client that does not read its responses is disconnected", () =>
  withServer({ limits: { requestMs: 200 } }, async (url) => {
    const { hostname, port } = new URL(url);
    const deaf = await Deno.connect({ hostname, port: Number(port) });
    // Keep sending requests until the responses fill the buffers and the server disconnects.
    const asked = new TextEncoder().encode("GET /docs HTTP/1.1\r\nHost: a\r\n\r\n".repeat(20));
    await assert.rejects(async () => {
      const ends = performance.now() + 20_000;
      while (performance.now() < ends) {
        await writeAll(deaf, asked);
        await new Promise((resolve) => setTimeout(resolve, 5));
      }
    }, isGone);
    deaf.close();
  }));

Deno.test("listener: connections over the limit are closed, and later ones are served", () =>
  withServer({ limits: { connectionsMax: 3 } }, async (url) => {
    const { hostname, port } = new URL(url);
    const held = [];
    for (let count = 0; count < 8; count++) {
      held.push(await Deno.connect({ hostname, port: Number(port) }));
    }
    await Promise.race(held.slice(3).map((connection) => connection.read(new Uint8Array(1))));
    for (const connection of held) connection.close();
    await eventually("an answer", async () => {
      const status = await fetch(`${url}/health`).then(async (answer) => {
        await answer.body?.cancel();
        return answer.status;
      }, () => undefined);
      return status === 200 ? true : undefined;
    });
  }));

/** Starts TLS at an `http://` address, as our programs do. */
async function secured(url: string): Promise<Socket> {
  const { hostname, port } = new URL(url);
  const { signal } = new AbortController();
  return await connectPreferringTls(
    () => connectTcp({ host: hostname, port: Number(port) }, signal),
    signal,
  );
}

/** Sends `text` over TLS, and returns everything received until the connection closes. */
async function converseSecurely(url: string, text: string): Promise<string> {
  const socket = await secured(url);
  assert.ok(socket instanceof TLSSocket);
  let answer = "";
  socket.on("data", (data) => answer += data);
  // An empty write never completes on Deno's TLS socket.
  if (text !== "") socket.write(text);
  await new Promise((resolve) => socket.once("close", resolve));
  return answer;
}

Deno.test("listener: the limits on sizes and times also hold for its own TLS", () =>
  withServer({ limits: { bodyBytesMax: 100, requestMs: 300 } }, async (url) => {
    const head = "POST /create-room HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000\r\n\r\n";
    const { hostname, port } = new URL(url);
    using stalled = await Deno.connect({ hostname, port: Number(port) });
    await writeAll(stalled, Uint8Array.of(22, 3, 1));
    const [tooLong, ...cutOff] = await Promise.all([
      converseSecurely(url, head + "x".repeat(101)),
      ...["", "GET /health HTTP/1.1\r\n", head].map((text) => converseSecurely(url, text)),
      heard(stalled),
    ]);
    assert.match(tooLong ?? "", /^HTTP\/1\.1 413 /);
    assert.deepEqual(cutOff.filter((answer) => answer.includes("HTTP")), []);
  }));

Deno.test("listener: connections with its own TLS count against the limits until they close", () =>
  withServer({ limits: { pendingPerAddressMax: 2 } }, async (url) => {
    const held = [await secured(url), await secured(url)];
    await assert.rejects(secured(url));
    for (const socket of held) socket.destroy();
    const again = await eventually("a free place", () => secured(url).catch(() => undefined));
    again.destroy();
  }));

Deno.test("listener: stopping closes connections that are silent, or in a handshake", async () => {
  const waiting: Deno.TcpConn[] = [];
  await withServer({ limits: { requestMs: 600_000, stopMs: 20 } }, async (url) => {
    const { hostname, port } = new URL(url);
    for (const bytes of [[], [22, 3, 1]]) {
      const connection = await Deno.connect({ hostname, port: Number(port) });
      await writeAll(connection, Uint8Array.from(bytes));
      waiting.push(connection);
    }
    await converse(url, "GET /health HTTP/1.0\r\n\r\n");
  });
  for (const connection of waiting) {
    assert.doesNotMatch(await heard(connection), /HTTP/);
    connection.close();
  }
});

Deno.test("listener: a healthy port is not reopened, with or without TLS", async () => {
  const dataFolder = await Deno.makeTempDir();
  const notices: string[] = [];
  const log: Log = { write: (level, message) => void notices.push(`${level}: ${message}`) };
  const at = { hostname: "127.0.0.1", port: 0, store: "memory" } as const;
  const tls = { cert: CERTIFICATE, key: CERTIFICATE_KEY };
  const limits = { probeMs: 12_345 };
  using timers = holdTimers(limits.probeMs);
  const servers = await Promise.all([
    startSignaling({ ...at, limits, dataFolder: `${dataFolder}/plain` }, log),
    startSignaling({ ...at, limits, dataFolder: `${dataFolder}/tls`, tls }, log),
  ]);
  for (let round = 0; round < 3; round++) {
    timers.fire();
    assert.equal(timers.pending, servers.length);
    await until("the probes to be answered", () => timers.pending === 0);
  }
  await Promise.all(servers.map((server) => server.stop()));
  await Deno.remove(dataFolder, { recursive: true });
  assert.deepEqual(notices.filter((notice) => !notice.startsWith("info")), []);
});

/** A server that probes its port often. It needs its own process to get a low open-file limit. */
const POOR_SERVER = `
  import { startSignaling } from ${
  JSON.stringify(import.meta.resolve("../../../signaling/server.ts"))
};
  const at = { hostname: "127.0.0.1", port: 0, dataFolder: Deno.args[0], store: "memory" };
  const server = await startSignaling({ ...at, limits: { probeMs: 100 } }, { write: () => {} });
  console.log(server.url);`;

Deno.test({
  name: "listener: the server recovers after connections exhaust its file descriptors",
  ignore: Deno.build.os !== "linux",
  fn: async () => {
    const folder = await Deno.makeTempDir();
    const command = 'ulimit -n 150 && exec "$0" eval --no-check "$@"';
    const server = new Deno.Command("sh", {
      args: ["-c", command, Deno.execPath(), CONFIG_OPTION, POOR_SERVER, folder],
      stdout: "piped",
    }).spawn();
    const reader = server.stdout.getReader();
    try {
      const { value = new Uint8Array() } = await reader.read();
      const url = new TextDecoder().decode(value).trim();
      const { hostname, port } = new URL(url);
      const crowd = [];
      for (let count = 0; count < 300; count++) {
        const connecting = Deno.connect({ hostname, port: Number(port) });
        crowd.push(
          await connecting.catch((error: unknown) => {
            // Reopening the port resets queued connections and briefly refuses new ones.
            const { ConnectionRefused, ConnectionReset } = Deno.errors;
            if (!(error instanceof ConnectionRefused || error instanceof ConnectionReset)) {
              throw error;
            }
          }),
        );
      }
      for (const connection of crowd) connection?.close();
      await eventually("an answer once the crowd has gone", async () => {
        const signal = AbortSignal.timeout(500);
        const answer = await fetch(`${url}/health`, { signal }).catch(() => undefined);
        await answer?.body?.cancel();
        return answer?.status === 200 ? true : undefined;
      });
    } finally {
      server.kill("SIGKILL");
      await server.status;
      await reader.cancel();
      await Deno.remove(folder, { recursive: true });
    }
  },
});

Deno.test("listener: incomplete requests are capped per address, not counting WebSockets", () =>
  withServer({ limits: { pendingPerAddressMax: 3, requestMs: 60_000 } }, async (url) => {
    const sockets = [];
    for (let index = 0; index < 5; index++) sockets.push(await openStranger(url, "192.0.2.1"));
    const halves = [await half(url), await half(url), await half(url)];
    const health = "GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    assert.equal(await converse(url, health), "");
    halves.pop()?.close();
    const metrics = health.replace("/health", "/metrics")
      .replace("Host:", `Authorization: Bearer ${METRICS_TOKEN}\r\nHost:`);
    const told = await eventually("a free place", async () => {
      return (await converse(url, metrics)) || undefined;
    });
    assert.match(told, /refusals_total\{by="connection",code="ADDRESS_FULL"\} [1-9]/);
    for (const connection of halves) connection.close();
    for (const { connection } of sockets) connection.close();
  }));

Deno.test("listener: a trusted proxy is exempt from the per-address limit", () =>
  withServer(
    { isProxied: true, limits: { pendingPerAddressMax: 1, requestMs: 60_000 } },
    async (url) => {
      const halves = [await half(url), await half(url)];
      const health = "GET /health HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
      assert.match(await converse(url, health), /^HTTP\/1\.1 200/);
      for (const connection of halves) connection.close();
    },
  ));

Deno.test("listener: a stalled TLS handshake counts as pending and times out", () =>
  withServer({
    tls: { cert: CERTIFICATE, key: CERTIFICATE_KEY },
    limits: { requestMs: 200, pendingPerAddressMax: 1 },
  }, async (url) => {
    const { hostname, port } = new URL(url);
    const silent = await Deno.connect({ hostname, port: Number(port) });
    assert.equal(await converse(url), "");
    assert.equal(await heard(silent), "");
    silent.close();
  }));

Deno.test("listener: a frame of 60 MB ends the socket at its first bytes", () =>
  withServer({}, async (url) => {
    const { connection } = await openStranger(url, "192.0.2.1");
    await writeAll(connection, frameHead(60_000_000));
    // The close frame and its code, 1009 (RFC 6455 section 5.5.1).
    assert((await heard(connection)).includes("\x88\x02\x03\xf1"));
    connection.close();
  }));

Deno.test("listener: behind a trusted proxy, callers are identified by the forwarded address", () =>
  withServer({ isProxied: true, limits: { socketsPerAddressMax: 1 } }, async (url) => {
    const one = await openStranger(url, "198.51.100.1");
    const other = await openStranger(url, "198.51.100.2");
    await assert.rejects(openStranger(url, "198.51.100.2"), /429/);
    one.connection.close();
    other.connection.close();
    await eventually("a free place", async () => {
      try {
        (await openStranger(url, "198.51.100.2")).connection.close();
        return true;
      } catch {
        return undefined;
      }
    });
  }));

Deno.test("listener: a socket anywhere but at /ws is refused with a reason", () =>
  withServer({}, async (url) => {
    const answer = await converse(
      url,
      "GET /chat HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n" +
        "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
    );
    assert.match(answer, /^HTTP\/1\.1 404 .*NOT_FOUND/s);
  }));

Deno.test("listener: with a certificate it speaks TLS, sockets included", () =>
  withServer({ tls: { cert: CERTIFICATE, key: CERTIFICATE_KEY } }, async (url) => {
    assert.match(url, /^https:/);
    const client = Deno.createHttpClient({ caCerts: [AUTHORITY] });
    const health = await fetch(`${url}/health`, { client });
    assert.equal(health.status, 200);
    await health.body?.cancel();
    client.close();
    const { hostname, port } = new URL(url);
    const options = { hostname, port: Number(port), caCerts: [AUTHORITY] };
    const connection = await Deno.connectTls(options);
    const lines = ["GET /ws HTTP/1.1", "Host: a", "Upgrade: websocket", "Connection: Upgrade"];
    lines.push("Sec-WebSocket-Version: 13", "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==", "", "");
    await connection.write(new TextEncoder().encode(lines.join("\r\n")));
    const bytes = new Uint8Array(4_096);
    let text = "";
    while (!text.includes("challenge")) {
      const count = await connection.read(bytes);
      assert(count !== null, `a challenge, got ${text}`);
      text += new TextDecoder("latin1").decode(bytes.subarray(0, count));
    }
    connection.close();
  }));

Deno.test("listener: a proxy's idle connection outlives the request deadline", () =>
  withServer({ isProxied: true, limits: { requestMs: 20 } }, async (url) => {
    using connection = await Deno.connect({
      hostname: "127.0.0.1",
      port: Number(new URL(url).port),
    });
    const head = "GET /health HTTP/1.1\r\nHost: localhost\r\n";
    await writeAll(connection, new TextEncoder().encode(`${head}\r\n`));
    await new Promise((resolve) => setTimeout(resolve, 200));
    await writeAll(connection, new TextEncoder().encode(`${head}Connection: close\r\n\r\n`));
    assert.match(await heard(connection), /200 OK.*timeout=75.*200 OK/s);
  }));
