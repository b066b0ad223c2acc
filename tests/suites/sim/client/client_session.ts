/** Keeps one process of a simulated client registered with the server. */

import type { RoomId } from "../../../../lib/base/id.ts";
import type { Random } from "../../../../lib/base/random.ts";
import { Reconnection } from "../../../../lib/net/core/reconnection.ts";
import type { FromServer } from "../../../../lib/protocol/signal/signal_message.ts";
import { INVITE_KEY } from "../base/stand_in_signer.ts";
import type { Timeline } from "../base/timeline.ts";
import type { LinkUser } from "../network/link_layer.ts";
import { ServerLine } from "../network/server_line.ts";
import type { SignalServer } from "../network/signal_server.ts";
import { WorkerProcess } from "../world/worker_process.ts";

export interface SessionSurroundings {
  readonly timeline: Timeline;
  readonly random: Random;
  readonly server: SignalServer;
  readonly roomId: RoomId;
}

export class ClientSession {
  readonly line: ServerLine;
  readonly #process: WorkerProcess;

  constructor(client: LinkUser, around: SessionSurroundings, heard: (message: FromServer) => void) {
    const { timeline, random, server, roomId } = around;
    this.#process = new WorkerProcess(timeline, random);
    this.line = new ServerLine({
      name: client.name,
      server,
      process: this.#process,
      reconnection: new Reconnection("client", random),
      heard,
      lost: () => {},
      registration: () => ({
        type: "register",
        room_id: roomId,
        member_key: INVITE_KEY,
        member_signature: "not looked at",
        peer_id: client.peerId,
        role: client.role,
        incarnation: client.incarnation,
        protocol: 1,
        public_key: "not looked at",
        signature: "not looked at",
        metadata: client.metadata,
      }),
    });
    this.line.start();
  }

  kill(): void {
    this.line.close();
    this.#process.end();
  }
}
