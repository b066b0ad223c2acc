/** Serves the original's deprecated routes, which list workers from the server's own records. */

import type { Context, Hono } from "hono";
import type { RoomId } from "../../lib/base/id.ts";
import { msBetween, SECOND_MS } from "../../lib/base/time.ts";
import type { Filters } from "../../lib/protocol/worker/query.ts";
import { type Authority, orServerBusy } from "../guard/authority.ts";
import type { AppPorts } from "./app_ports.ts";
import { type AppEnv, decodeBody, decodeQuery, requestCredentials } from "./request.ts";
import { discoverQuerySchema, discoverSchema } from "./request_body.ts";

/** The deprecation date (RFC 9745). There is no sunset date, because clients fall back on this route. */
const DEPRECATED_AT = Date.UTC(2026, 10, 20);
/**
 * Headers that announce the deprecation and the successor. See docs/api_reference.md#deprecations.
 */
const DEPRECATION = {
  deprecation: `@${DEPRECATED_AT / SECOND_MS}`,
  link: '</ws>; rel="successor-version", </docs>; rel="deprecation"; type="text/html"',
};

export function addDiscoveryRoutes(
  app: Hono<AppEnv>,
  { rooms, clock, meter }: AppPorts,
  authority: Authority,
): void {
  app.get("/discover-workers", async (c) => {
    const { room_id, ...filters } = decodeQuery(c, discoverQuerySchema);
    return await listWorkers(c, { room_id, filters, token: undefined });
  });

  app.post("/discover-workers", async (c) => listWorkers(c, await decodeBody(c, discoverSchema)));

  async function listWorkers(
    c: Context<AppEnv>,
    query: {
      readonly room_id: RoomId;
      readonly filters: Filters;
      readonly token?: string | undefined;
    },
  ): Promise<Response> {
    const startedAt = clock.now();
    await authority.requireMember(query.room_id, await requestCredentials(c, query.token));
    const list = await orServerBusy(rooms.workerList(query.room_id, query.filters));
    const feature = `${c.req.method} /discover-workers`;
    meter.count({ kind: "legacy_used", feature, client: c.env.program });
    meter.count({ kind: "discovered", way: "http", tookMs: msBetween(startedAt, clock.now()) });
    return c.json({ ...list, epoch: list.term }, 200, DEPRECATION);
  }
}
