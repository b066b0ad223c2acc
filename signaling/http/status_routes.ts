/** Serves health checks, metrics and API documentation. None of them names a room or a peer. */

import type { Hono } from "hono";
import { causeChain } from "../../lib/base/failure.ts";
import { HOUR_MS, SECOND_MS } from "../../lib/base/time.ts";
import { within } from "../../lib/os/deadline.ts";
import { PROTOCOL_VERSION, SOFTWARE_VERSION } from "../../lib/protocol/name/version.ts";
import { orServerBusy } from "../guard/authority.ts";
import { HttpRefusal, retryAfter } from "../guard/http_refusal.ts";
import { countStoredRooms } from "../guard/deleted_rooms.ts";
import { isSameSecret } from "../identity/credential.ts";
import { StoreUnavailable } from "../store/store.ts";
import type { AppPorts } from "./app_ports.ts";
import { docsPage } from "./docs_page.ts";
import { openApiDocument } from "./openapi.ts";
import { sendPage } from "./page.ts";
import { type AppEnv, requestCredentials } from "./request.ts";
import { ROUTES } from "./route.ts";

/** How long the metrics may lack other servers' rooms. Lower: scrapes cause more scans of DynamoDB. */
const COUNT_AGE_SECONDS_MAX = HOUR_MS / SECOND_MS;

export function addStatusRoutes(
  app: Hono<AppEnv>,
  { rooms, store, clock, log, limits, metrics, metricsToken, publicUrl }: AppPorts,
): void {
  app.get("/health", (c) => {
    const { rooms: live, workers, clients, sockets } = rooms.counts();
    return c.json({
      status: "ok",
      version: SOFTWARE_VERSION,
      protocol: PROTOCOL_VERSION,
      timestamp: new Date(clock.wallMs()).toISOString(),
      rooms: live,
      peers: workers + clients,
      sockets,
    });
  });

  app.get("/ready", async (c) => {
    await orServerBusy(within(store.ping(), limits.readyMs, () => {
      return new StoreUnavailable(
        `The store did not respond within ${limits.readyMs} ms`,
        { retryAfterMs: limits.retryAfterMs },
      );
    }));
    if (rooms.draining || !rooms.isServing) {
      const text = `The server is ${
        rooms.draining ? "about to stop" : "disconnected from its cluster"
      }`;
      const headers = retryAfter(limits.retryAfterMs);
      throw new HttpRefusal(503, "SERVER_BUSY", text, { headers });
    }
    return c.json({ status: "ready" });
  });

  app.get("/metrics", async (c) => {
    const { bearer } = await requestCredentials(c, undefined);
    // A local request is no exception. A proxy on this computer makes every request look like one.
    if (metricsToken === undefined || !isSameSecret(bearer ?? "", metricsToken)) {
      const text = "Metrics require the bearer token from --metrics-token-file";
      throw new HttpRefusal(401, "UNAUTHORIZED", text);
    }
    const now = Math.floor(clock.wallMs() / SECOND_MS);
    // The other metrics matter most while the store is down.
    const stored = await countStoredRooms(store, now, COUNT_AGE_SECONDS_MAX).catch((
      error: unknown,
    ) =>
      void log.write("warning", "Could not count the stored rooms", { error: causeChain(error) })
    );
    const text = await metrics.text(rooms.counts(), stored);
    return c.body(text, 200, { "content-type": metrics.contentType });
  });

  // Built at the first request and cached, since it takes a few milliseconds and never changes.
  let document: ReturnType<typeof openApiDocument> | undefined;
  let page: string | undefined;
  const getDocument = () => document ??= openApiDocument(ROUTES, publicUrl);

  app.get("/openapi.json", (c) =>
    c.body(JSON.stringify(getDocument()), 200, {
      "content-type": "application/json",
    }));

  app.get("/docs", (c) => {
    page ??= docsPage(getDocument());
    return sendPage(c, page);
  });
}
