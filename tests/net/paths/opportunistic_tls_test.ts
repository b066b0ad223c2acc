/** Tests what a listener on the network learns from an `http://` address, and when it stays plain. */

import { deepEqual, doesNotMatch, equal, match, ok, rejects } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { connect, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { createServer as createTlsServer } from "node:tls";
import { z } from "zod";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { enter } from "../../../lib/cli/dispatch.ts";
import { requestServer } from "../../../lib/net/paths/server_connection.ts";
import { openServerSocket } from "../../../lib/net/paths/server_socket.ts";
import { limitsWith } from "../../../signaling/guard/limits.ts";
import { RelayTunnels } from "../../../signaling/http/relay_tunnel.ts";
import { listen } from "../../../signaling/http/listener.ts";
import { startSignaling } from "../../../signaling/server.ts";
import { fakeIo } from "../../cli/fake_io.ts";
import { CERTIFICATE, CERTIFICATE_KEY } from "../../signaling/test_certificate.ts";
import { until } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { relayedLink } from "./relayed_link.ts";

/** A TCP port on loopback that records all that it receives and sends. */
class Front implements AsyncDisposable {
  readonly #sockets = new Set<Socket>();
  readonly #server: Server;
  heard = "";
  connections = 0;

  private constructor(serve: (socket: Socket, front: Front) => void) {
    this.#server = createServer((socket) => {
      this.connections++;
      serve(this.#track(socket), this);
    });
  }

  static async open(serve: (socket: Socket, front: Front) => void, port = 0): Promise<Front> {
    const front = new Front(serve);
    await once(front.#server.listen(port, "127.0.0.1"), "listening");
    return front;
  }

  get url(): string {
    return `http://localhost:${portOf(this.#server)}`;
  }

  /** Connects `socket` to a port of this computer, and returns the connection to that. */
  pass(socket: Socket, port: number): Socket {
    const far = this.#track(connect(port, "127.0.0.1"));
    this.record(socket);
    this.record(far);
    socket.pipe(far).pipe(socket);
    return far;
  }

  record(socket: Socket): Socket {
    return socket.on("data", (data: Buffer) => this.heard += data.toString("latin1"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), "close");
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    return socket.on("error", () => socket.destroy());
  }
}

function portOf(server: Server): number {
  return z.object({ port: z.int() }).parse(server.address()).port;
}

function tapOf(url: string): Promise<Front> {
  return Front.open((socket, front) => front.pass(socket, Number(new URL(url).port)));
}

async function ask(server: string, signal = new AbortController().signal): Promise<string> {
  return (await requestServer({ server }, { path: "/secret", signal })).text;
}

/** Opens one of our ports, which answers every request with `ours`. */
async function ownPort(upgrade: Parameters<typeof listen>[1]["upgrade"] = () => {}) {
  const options = { ...limitsWith({}), hostname: "127.0.0.1", port: 0, isProxied: false };
  const handlers = { answer: () => new Response("ours"), upgrade, onRefused() {} };
  const listener = await listen(options, handlers, SILENT_LOG);
  return { url: listener.url, [Symbol.asyncDispose]: () => listener.close(0) };
}

const PLAIN_ANSWER = "HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nplain";

Deno.test("a listener learns no token, name or path from commands at an http:// address", async () => {
  await using cleanup = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  cleanup.defer(() => Deno.remove(folder, { recursive: true }));
  const at = { hostname: "127.0.0.1", port: 0, dataFolder: join(folder, "data") };
  const server = await startSignaling({ ...at, store: "memory" }, SILENT_LOG);
  cleanup.defer(() => server.stop());
  const tap = cleanup.use(await tapOf(server.url));
  const run = async (home: string, ...args: string[]) => {
    const io = fakeIo({ env: { SLEAP_RTC_HOME: join(folder, home) } });
    equal(await enter(args, io), 0, io.errLines.join("\n"));
    return io.outLines.join("\n");
  };
  const created = await run("owner", "create-room", "--server", tap.url, "--name=Voles", "--json");
  const room = z.object({ room_id: z.string(), token: z.string() }).parse(JSON.parse(created));
  const file = join(folder, "invite");
  await run("owner", "invite", "--for", "annabel", "--role", "user", "--output", file);
  await run("laptop", "join", file);
  match(await run("owner", "room", "members"), /annabel/);

  ok(tap.heard.length > 5_000);
  const words = [room.room_id, room.token, "Voles", "annabel", "localhost", "HTTP/1", "id_token"];
  deepEqual(words.filter((word) => tap.heard.includes(word)), []);
  match(await (await fetch(`${tap.url}/health`)).text(), /"ok"/);
  match(tap.heard, /GET \/health HTTP\/1/, "The tap can read plain HTTP");
});

Deno.test("a listener learns only spent tickets from a relayed link", () =>
  SignalingLab.with(async (lab) => {
    await using tap = await tapOf(lab.room.server);
    const room = { ...lab.room, server: tap.url };
    const { worker, session, link } = await relayedLink(room, "vole-rig");
    equal((await link.discover({})).total_count, 1);

    const words = [room.roomId, room.token, room.secret, "vole-rig", "gpu_memory_mb"];
    deepEqual(words.filter((word) => tap.heard.includes(String(word))), []);
    const answers = [];
    for (const [, ticket = ""] of tap.heard.matchAll(/Bearer (\S+)/g)) {
      const at = { server: lab.room.server, authority: undefined, path: "/relay" } as const;
      answers.push(...await once(openServerSocket({ ...at, frameBytesMax: 100, ticket }), "error"));
    }
    equal(answers.length, 2);
    for (const answer of answers) match(answer.message, /401/);
    await worker.peer.leave();
    await session.close();
  }));

Deno.test("a relay's ticket is unreadable between the servers of a cluster", async () => {
  const tickets: unknown[] = [];
  await using issuer = await ownPort(({ headers }, connection) => {
    tickets.push(headers.authorization);
    connection.destroy();
  });
  await using between = await tapOf(issuer.url);
  const tunnels = new RelayTunnels(() => new URL(between.url).host, limitsWith({}), SILENT_LOG);
  await using first = await ownPort((...request) => void tunnels.take(...request));
  const at = { server: first.url, authority: undefined, path: "/relay" } as const;
  await once(openServerSocket({ ...at, frameBytesMax: 100, ticket: "admit-one" }), "error");
  tunnels.close();
  deepEqual(tickets, ["Bearer admit-one"]);
  doesNotMatch(between.heard, /admit-one|relay/);
});

Deno.test("a plain server is used at once, and is offered TLS only once", async () => {
  const old = createHttpServer((_, response) => response.end("plain"));
  await once(old.listen(0, "127.0.0.1"), "listening");
  await using front = await Front.open((socket, front) => front.pass(socket, portOf(old)));
  for (let round = 0; round < 3; round++) equal(await ask(front.url), "plain");
  equal(front.connections, 2 + 3);
  await once(old.close(), "close");
});

Deno.test("a plain server that was down is offered TLS again", async () => {
  const old = createHttpServer((_, response) => response.end("plain"));
  await once(old.listen(0, "127.0.0.1"), "listening");
  const port = portOf(old);
  const url = `http://127.0.0.1:${port}`;
  equal(await ask(url), "plain");
  await once(old.close(), "close");
  await rejects(ask(url));
  await using upgraded = await ownPort();
  await using front = await Front.open(
    (socket, front) => front.pass(socket, Number(new URL(upgraded.url).port)),
    port,
  );
  equal(await ask(url), "ours");
  doesNotMatch(front.heard, /secret/);
});

Deno.test("a plain server that waits for the end of the headers does not stall the attempt", async () => {
  await using front = await Front.open((socket) =>
    socket.once("data", (data: Buffer) => {
      if (!data.includes("\r\n\r\n")) return;
      socket.end(data.includes("GET /") ? PLAIN_ANSWER : "HTTP/1.1 400 Bad Request\r\n\r\n");
    })
  );
  equal(await ask(front.url), "plain");
});

Deno.test("another's certificate is never accepted unverified at an http:// address", async () => {
  const foreign = createTlsServer({ cert: CERTIFICATE, key: CERTIFICATE_KEY }, (socket) => {
    socket.on("error", () => socket.destroy());
    socket.on("data", () => socket.end("HTTP/1.1 404 Not Found\r\n\r\n"));
  });
  await once(foreign.listen(0, "127.0.0.1"), "listening");
  {
    await using front = await Front.open((socket, front) => {
      if (front.connections <= 2) front.pass(socket, portOf(foreign));
      else socket.once("data", () => socket.end(PLAIN_ANSWER));
    });
    equal(await ask(front.url), "plain");
  }
  await once(foreign.close(), "close");
});

Deno.test("a closed or silent connection does not lead to a plain one", async () => {
  await using closing = await Front.open((socket) => socket.once("data", () => socket.destroy()));
  await rejects(ask(closing.url));
  await using silent = await Front.open((socket, front) => front.record(socket));
  const deadline = new AbortController();
  const asking = ask(silent.url, deadline.signal);
  await until("the handshake to begin", () => silent.heard !== "");
  deadline.abort(new Error("Too late"));
  await rejects(asking, /Too late/);
  deepEqual([closing.connections, silent.connections], [1, 1]);
});

Deno.test("an alert leads to a plain connection only if it refuses the offer", async () => {
  // The numbers are those of RFC 8446, section 6.
  const refusing = [40, 49, 70, 71, 80, 112, 120];
  const others = [0, 10, 20, 22, 47, 50, 51, 90, 109, 110, 200];
  const plain = [];
  for (const alert of [...refusing, ...others]) {
    await using front = await Front.open((socket, { connections }) =>
      socket.once(
        "data",
        () => socket.end(connections <= 2 ? Uint8Array.of(21, 3, 3, 0, 2, 2, alert) : PLAIN_ANSWER),
      )
    );
    const [outcome] = await Promise.allSettled([ask(front.url)]);
    equal(front.connections, outcome.status === "fulfilled" ? 3 : 1);
    if (outcome.status === "fulfilled") plain.push(alert);
  }
  deepEqual(plain, refusing);
});

Deno.test("a handshake that reaches our own port damaged does not lead to a plain connection", async () => {
  await using port = await ownPort();
  await using front = await Front.open((socket, front) =>
    socket.once("data", (hello: Buffer) => {
      // This byte is the length of the session's ID, which is at most 32.
      if (front.connections === 1) hello[43] = 255;
      socket.pause().unshift(hello);
      front.pass(socket, Number(new URL(port.url).port));
    })
  );
  await rejects(ask(front.url), /alert/);
  doesNotMatch(front.heard, /secret/);
});

for (const side of ["client", "server"]) {
  Deno.test(`a flipped bit in the ${side}'s first record header does not lead to a plain connection`, async () => {
    await using port = await ownPort();
    for (let bit = 0; bit < 3 * 8; bit++) {
      const flip = (socket: Socket) =>
        socket.prependOnceListener("data", (data: Buffer) => {
          data.writeUInt8(data.readUInt8(bit >> 3) ^ 1 << bit % 8, bit >> 3);
        });
      await using front = await Front.open((socket, front) => {
        const far = front.pass(socket, Number(new URL(port.url).port));
        flip(side === "client" ? socket : far);
      });
      await Promise.allSettled([ask(front.url)]);
      doesNotMatch(front.heard, /secret/, `Bit ${bit}`);
    }
  });
}

Deno.test("a refusal that a second connection does not confirm leads to an encrypted one", async () => {
  await using port = await ownPort();
  for (
    const refusal of ["HTTP/1.1 400 Bad Request\r\n\r\n", Uint8Array.of(21, 3, 3, 0, 2, 2, 40)]
  ) {
    await using front = await Front.open((socket, front) => {
      if (front.connections === 1) socket.once("data", () => socket.end(refusal));
      else front.pass(socket, Number(new URL(port.url).port));
    });
    equal(await ask(front.url), "ours");
    doesNotMatch(front.heard, /secret/);
  }
});

Deno.test("the error about a proxy that drops TLS names the variable that gets through it", () =>
  SignalingLab.with(async (lab) => {
    await using front = await Front.open((socket, front) =>
      socket.once("data", (data: Buffer) => {
        if (data[0] === 22) return void socket.end();
        socket.pause().unshift(data);
        front.pass(socket, Number(new URL(lab.room.server).port));
      })
    );
    const io = fakeIo({ env: { SLEAP_RTC_HOME: "plain-home" } });
    const create = () => enter(["create-room", "--server", front.url], io);
    using cleanup = new DisposableStack();
    cleanup.defer(() => Deno.env.delete("SLEAP_RTC_PLAIN_SERVER"));
    Deno.env.set("SLEAP_RTC_PLAIN_SERVER", "http://another:8080");
    equal(await create(), 4);
    const [, advised = ""] = /SLEAP_RTC_PLAIN_SERVER=(\S+)/.exec(io.errLines.join("\n")) ?? [];
    equal(advised, front.url);
    Deno.env.set("SLEAP_RTC_PLAIN_SERVER", advised);
    equal(await create(), 0);
  }));

Deno.test("an https:// address does not accept a certificate that the server has made", async () => {
  await using port = await ownPort();
  const io = fakeIo({ env: { SLEAP_RTC_HOME: "no-such-folder" } });
  equal(await enter(["create-room", "--server", port.url.replace("http:", "https:")], io), 4);
  match(io.errLines.join("\n"), /has made itself; begin its address with http:\/\//);
});
