/** Tests the hub that holds a process's links: lookup by ID, events and shutdown. */

import { deepEqual, equal } from "node:assert/strict";
import type { LinkId, PeerId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import type { HelloSelf } from "../../../lib/net/link/hello.ts";
import { DirectPort } from "../../../lib/net/paths/direct_port.ts";
import { ServerRelay } from "../../../lib/net/paths/server_relay.ts";
import { type LinkAttempt, LinkHub } from "../../../lib/net/room/link_hub.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import { isPathMessage, readBetweenWorkers } from "../../../lib/protocol/link/link_message.ts";
import { until } from "../../support/condition.ts";
import { CLIENT, WORKER } from "../../support/linked_peers.ts";
import { linkOf, selfOf } from "../link/hello_self.ts";
import { MemoryBackend, settled } from "../link/memory_backend.ts";

const ONE = linkOf("one");
const LIMIT_MS = 120_000;

function attempt(linkId: LinkId, peerId: PeerId): LinkAttempt {
  return { linkId, peerId, isWorker: peerId !== CLIENT.peerId, limitMs: LIMIT_MS };
}

/** A hub that records the events of its links. */
class Hub {
  readonly told: string[] = [];
  readonly hub: LinkHub;

  constructor(
    backend: MemoryBackend,
    self: HelloSelf,
    { server = "http://127.0.0.1:1", port, meshBackend = backend }: {
      server?: string;
      port?: DirectPort;
      meshBackend?: MemoryBackend;
    } = {},
  ) {
    this.hub = new LinkHub(backend, {
      meshBackend,
      self,
      port,
      relay: new ServerRelay({ server }, () => false),
      carriersTo: () => [],
      iceServers: [],
      log: SILENT_LOG,
      handlers: {
        signal: () => {},
        opened: (link, hello) => this.told.push(`${link.id} opened by ${hello.role}`),
        message: (link, _hello, text) => {
          const heard = readBetweenWorkers(text);
          if (heard.is === "message" && isPathMessage(heard.message)) {
            this.hub.onPathMessage(link, heard.message);
          } else this.told.push(`${link.id} said ${text}`);
        },
        data: (link, _hello, stream, offset, bytes) =>
          this.told.push(`${link.id} sent ${stream} ${offset} ${bytes.length}`),
        closed: (link, _peerId, hello, reason) =>
          this.told.push(`${link.id} closed ${hello?.role ?? "unknown"}: ${reason}`),
      },
    });
  }
}

function pair(): [Hub, Hub] {
  const backend = new MemoryBackend();
  return [new Hub(backend, CLIENT), new Hub(backend, WORKER)];
}

Deno.test("link hub: a link's opening, messages and close are each reported once, with its peer", async () => {
  const [client, worker] = pair();
  client.hub.begin("offerer", attempt(ONE, WORKER.peerId));
  client.hub.begin("offerer", attempt(ONE, WORKER.peerId));
  worker.hub.begin("answerer", attempt(ONE, CLIENT.peerId));
  await settled();
  client.hub.get(ONE)?.sendMessage("hello");
  client.hub.get(ONE)?.sendData(2, 5, new Uint8Array(3));
  await settled();
  client.hub.drop(ONE, "Enough");
  client.hub.drop(ONE, "Enough");
  await settled();
  deepEqual(worker.told, [
    "one opened by client",
    "one said hello",
    "one sent 2 5 3",
    'one closed client: The peer closed the connection: "Enough"',
  ]);
  deepEqual(client.told, ["one opened by worker", "one closed worker: Enough"]);
  equal(client.hub.get(ONE), undefined);
});

Deno.test("link hub: an unexpected peer is refused", async () => {
  const [client, worker] = pair();
  client.hub.begin("offerer", attempt(ONE, CLIENT.peerId));
  worker.hub.begin("answerer", attempt(ONE, CLIENT.peerId));
  await settled();
  equal(client.told.length, 1);
  equal(client.told[0]?.startsWith("one closed unknown: "), true);
  await worker.hub.close("The test is over");
});

Deno.test("link hub: closing ends every link, open or not, and resolves when all have ended", async () => {
  const [client, worker] = pair();
  client.hub.begin("offerer", attempt(ONE, WORKER.peerId));
  worker.hub.begin("answerer", attempt(ONE, CLIENT.peerId));
  await settled();
  client.hub.begin("offerer", attempt(linkOf("two"), WORKER.peerId));
  await client.hub.close("The peer stops");
  deepEqual(client.told.slice(1).toSorted(), [
    "one closed worker: The peer stops",
    "two closed unknown: The peer stops",
  ]);
  await client.hub.close("Again");
  await worker.hub.close("The test is over");
});

Deno.test("link hub: a relay ticket may arrive before the other end's first signal", async () => {
  let came: string | null = null;
  const at = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
  await using server = Deno.serve(at, ({ headers }) => {
    came = headers.get("authorization");
    return new Response(null, { status: 403 });
  });
  const url = `http://127.0.0.1:${server.addr.port}`;
  const { hub } = new Hub(new MemoryBackend(), WORKER, { server: url });
  hub.relayed(ONE, "ticket");
  hub.begin("answerer", attempt(ONE, CLIENT.peerId));
  await until("the worker at the server", () => came === "Bearer ticket");
  await hub.close("The test is over");
});

Deno.test("link hub: a link between workers moves to TLS, unless one of them has no port", async () => {
  const backend = new MemoryBackend();
  const options = { port: 0, clock: systemClock, log: SILENT_LOG };
  using port = await DirectPort.open(options);
  using otherPort = await DirectPort.open(options);
  const ann = selfOf("ann", "c");
  const bob = selfOf("bob", "d");
  const two = linkOf("two");
  const answerer = new Hub(backend, WORKER, { port });
  const portless = new Hub(backend, ann);
  const other = new Hub(backend, bob, { port: otherPort });
  for (const [{ hub }, linkId, { peerId }] of [[portless, ONE, ann], [other, two, bob]] as const) {
    hub.begin("offerer", attempt(linkId, WORKER.peerId));
    answerer.hub.begin("answerer", attempt(linkId, peerId));
  }
  await until("the move", () => answerer.hub.get(two)?.backend === "tls");
  other.hub.get(two)?.sendMessage("hello");
  await until("the message", () => answerer.told.includes("two said hello"));
  equal(portless.hub.get(ONE)?.backend, backend.name);
  for (const { hub } of [answerer, portless, other]) await hub.close("The test is over");
});

Deno.test("link hub: only links to workers use the mesh's backend", async () => {
  const meshBackend = new MemoryBackend(true, undefined, { name: "werift", frameBytesMax: 16_384 });
  const { hub } = new Hub(new MemoryBackend(), WORKER, { meshBackend });
  hub.begin("answerer", attempt(ONE, CLIENT.peerId));
  hub.begin("answerer", attempt(linkOf("two"), selfOf("ann", "c").peerId));
  hub.begin("offerer", attempt(linkOf("three"), selfOf("bob", "d").peerId));
  deepEqual([...hub.all].map(({ backend }) => backend), ["native", "werift", "werift"]);
  await hub.close("The test is over");
});
