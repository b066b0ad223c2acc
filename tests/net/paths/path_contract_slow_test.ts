/**
 * Runs the link contract over a direct port, a real signaling server's relay and a worker's relay.
 */

import type { PeerId } from "../../../lib/base/id.ts";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { instant } from "../../../lib/base/time.ts";
import type { LinkBackend } from "../../../lib/net/link/lifecycle/link.ts";
import { dialPort } from "../../../lib/net/paths/direct_dial.ts";
import { DirectPort } from "../../../lib/net/paths/direct_port.ts";
import { ServerRelay } from "../../../lib/net/paths/server_relay.ts";
import { SignalClient } from "../../../lib/net/room/signal_client.ts";
import { systemClock } from "../../../lib/os/clock.ts";
import type { FromServer } from "../../../lib/protocol/signal/signal_message.ts";
import type { RoomAccess } from "../../../lib/settings/config.ts";
import { temporaryIdentity } from "../../../lib/settings/credentials.ts";
import { linkContract } from "../../support/contract/link_contract.ts";
import { eventually } from "../../support/condition.ts";
import { SignalingLab } from "../../support/signaling_lab.ts";
import { linkOf } from "../link/hello_self.ts";
import { MiddleWorker } from "./middle_worker.ts";

const LINK = linkOf("ada.bob.1");

/** Wraps `path` so that disposing of it also calls `free`. */
function standing(path: LinkBackend, free: () => Promise<void>): LinkBackend {
  return {
    name: path.name,
    create: (options) => path.create(options),
    dispose: async () => {
      await path.dispose();
      await free();
    },
  };
}

linkContract(
  "direct port",
  async () => {
    const port = await DirectPort.open({ port: 0, clock: systemClock, log: SILENT_LOG });
    const arrived = Promise.withResolvers<LinkBackend>();
    port.serve((_linkId, path) => arrived.resolve(path));
    const offerer = await dialPort({ ...port.invitation(LINK), addresses: ["127.0.0.1"] });
    if (offerer === undefined) throw new Error("Expected a path, got none");
    const answerer = standing(await arrived.promise, () => Promise.resolve(port[Symbol.dispose]()));
    return { offerer, answerer };
  },
  {},
  new Set(["signals"] as const),
);

/** Registers a worker in the room, and records the server's messages. */
function enter(room: RoomAccess, name: string) {
  const identity = temporaryIdentity();
  const said: FromServer[] = [];
  const peerId: PeerId = identity.peerIdOf(name);
  const client = new SignalClient({
    ...room,
    peerId,
    role: "worker",
    incarnation: 1,
    identity,
    metadata: () => ({ tags: [], properties: {} }),
    log: SILENT_LOG,
    handlers: { received: (message) => said.push(message), lost: () => {}, refused: () => {} },
  });
  const heard = <Type extends FromServer["type"]>(type: Type) =>
    eventually(
      type,
      () =>
        said.find((message): message is Extract<FromServer, { type: Type }> => {
          return message.type === type;
        }),
    );
  return { client, peerId, heard };
}

linkContract(
  "relay by the server",
  async () => {
    const opened = Promise.withResolvers<RoomAccess>();
    const over = Promise.withResolvers<void>();
    const lab = SignalingLab.with(({ room }) => {
      opened.resolve(room);
      return over.promise;
    });
    const room = await opened.promise;
    const peers = [enter(room, "ada"), enter(room, "bob")] as const;
    await Promise.all(peers.map(({ heard }) => heard("registered_auth")));
    const [ada, bob] = peers;
    const relay = new ServerRelay(room, (message) => ada.client.send(message));
    relay.ask(LINK, bob.peerId);
    const [mine, theirs] = await Promise.all(peers.map(({ heard }) => heard("link_relayed")));
    const offerer = relay.by(mine?.ticket ?? "");
    const answerer = standing(relay.by(theirs?.ticket ?? ""), async () => {
      await Promise.all(peers.map(({ client }) => client.stop()));
      over.resolve();
      await lab;
    });
    return { offerer, answerer };
  },
  {},
  new Set(["signals", "directness"] as const),
);

linkContract(
  "relay by a worker",
  async () => {
    // A fast clock lifts the relay's rate limit, which is not under test.
    const scene = await MiddleWorker.open({
      clock: { now: () => instant(1_000 * performance.now()) },
    });
    const [offerer, answerer] = await scene.carried();
    return { offerer, answerer: standing(answerer, () => scene.close()) };
  },
  {},
  new Set(["signals", "directness"] as const),
);
