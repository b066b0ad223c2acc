/** Runs a real signaling server with one room on loopback, for tests of its clients. */

import { SILENT_LOG } from "../../lib/base/log.ts";
import { createRoom } from "../../lib/remote/room/room_api.ts";
import type { RoomAccess } from "../../lib/settings/config.ts";
import { newRoomSecret } from "../../lib/settings/credentials.ts";
import { type SignalingServer, startSignaling } from "../../signaling/server.ts";
import type { SignalingOptions } from "../../signaling/server_options.ts";
import { withFolder } from "./condition.ts";
import { METRICS_TOKEN } from "./server_metrics.ts";

/** A server that can be stopped and restarted at the same address. */
export class SignalingLab {
  readonly room: RoomAccess;
  readonly #dataFolder: string;
  readonly #options: Partial<SignalingOptions>;
  #server: SignalingServer;

  private constructor(
    dataFolder: string,
    server: SignalingServer,
    room: RoomAccess,
    options: Partial<SignalingOptions>,
  ) {
    this.#dataFolder = dataFolder;
    this.#options = options;
    this.#server = server;
    this.room = room;
  }

  /** Starts a server with `options`, runs `body`, and stops the server. */
  static async with(
    body: (lab: SignalingLab) => Promise<void>,
    options: Partial<SignalingOptions> = {},
  ): Promise<void> {
    await withFolder(async (dataFolder) => {
      const server = await startServer(dataFolder, 0, options);
      const { roomId, token } = await createRoom(server.url, {});
      const room = { server: server.url, roomId, token, secret: newRoomSecret() };
      const lab = new SignalingLab(dataFolder, server, room, options);
      try {
        await body(lab);
      } finally {
        await lab.#server.stop();
      }
    });
  }

  async stop(): Promise<void> {
    await this.#server.stop();
  }

  /** Restarts the server with its stored rooms. */
  async restart(): Promise<void> {
    await this.#server.stop();
    const port = Number(new URL(this.room.server).port);
    this.#server = await startServer(this.#dataFolder, port, this.#options);
  }
}

function startServer(
  dataFolder: string,
  port: number,
  options: Partial<SignalingOptions>,
): Promise<SignalingServer> {
  const at = { hostname: "127.0.0.1", port, dataFolder, store: "sqlite" } as const;
  return startSignaling({ ...at, metricsToken: METRICS_TOKEN, ...options }, SILENT_LOG);
}
