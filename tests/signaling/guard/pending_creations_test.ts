/** Tests the limits on rooms under concurrent requests. */

import { equal } from "node:assert/strict";
import { SILENT_LOG } from "../../../lib/base/log.ts";
import { createRoom, signIn } from "../../../lib/remote/room/room_api.ts";
import { startSignaling } from "../../../signaling/server.ts";
import { withFolder } from "../../support/condition.ts";

for (const limit of ["roomsMax", "roomsPerOwnerMax"]) {
  Deno.test(`concurrent creations get exactly as many rooms as ${limit} allows`, () =>
    withFolder(async (dataFolder) => {
      const { url, stop } = await startSignaling(
        { hostname: "127.0.0.1", port: 0, dataFolder, store: "sqlite", limits: { [limit]: 3 } },
        SILENT_LOG,
      );
      await using _server = { [Symbol.asyncDispose]: stop };
      const idToken = await signIn(url, new AbortController().signal);
      const creations = Array.from({ length: 30 }, () => createRoom(url, { idToken }));
      const outcomes = await Promise.allSettled(creations);
      equal(outcomes.filter(({ status }) => status === "fulfilled").length, 3);
    }));
}
