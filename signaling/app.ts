/** Builds the HTTP app from its routes, rate limits, error handling and metrics. */

import { Hono } from "hono";
import { bodyLimit } from "hono/body-limit";
import { causeChain } from "../lib/base/failure.ts";
import { msBetween } from "../lib/base/time.ts";
import { SOFTWARE_VERSION } from "../lib/protocol/name/version.ts";
import { Authority } from "./guard/authority.ts";
import { Buckets } from "../lib/base/bucket.ts";
import { HttpRefusal, tooMany } from "./guard/http_refusal.ts";
import { crossSiteRefusal } from "./guard/cross_site.ts";
import type { AppPorts } from "./http/app_ports.ts";
import { addDiscoveryRoutes } from "./http/discovery_routes.ts";
import { addMemberRoutes } from "./http/member_routes.ts";
import { prefersHtml, sendPage } from "./http/page.ts";
import type { AppEnv } from "./http/request.ts";
import { addRoomRoutes } from "./http/room_routes.ts";
import { ROUTES } from "./http/route.ts";
import { addStatusRoutes } from "./http/status_routes.ts";
import { welcomePage } from "./http/welcome_page.ts";

const PATHS: ReadonlySet<string> = new Set(ROUTES.map(({ path }) => path));

/** Creates the app. It opens no port, so tests can call it directly. */
export function createApp(ports: AppPorts): Hono<AppEnv> {
  const { clock, log, meter, limits } = ports;
  const authority = new Authority(ports);
  const app = new Hono<AppEnv>();

  app.use(async (c, next) => {
    const startedAt = clock.now();
    await next();
    // Clients choose paths and methods, so only known ones become metric labels.
    const route = PATHS.has(c.req.path) ? c.req.path : "unknown";
    const method = c.req.method === "GET" || c.req.method === "POST" ? c.req.method : "other";
    const tookMs = msBetween(startedAt, clock.now());
    meter.count({ kind: "request_answered", route, method, status: c.res.status, tookMs });
  });

  // Before the rate limit, so that another site's page cannot use up the lab's quota.
  app.use(async (c, next) => {
    const refused = crossSiteRefusal(c.req.raw.headers, ports.publicUrl);
    if (refused !== undefined) throw refused;
    await next();
  });

  const requests = new Buckets(limits.requests);
  app.use(async (c, next) => {
    const { address } = c.env;
    const now = clock.now();
    if (requests.take(address, now)) return await next();
    throw tooMany("requests from this address", requests.waitMs(address, now));
  });

  app.use(bodyLimit({
    maxSize: limits.bodyBytesMax,
    onError: () => {
      const text = `The request body is larger than ${limits.bodyBytesMax} bytes`;
      throw new HttpRefusal(413, "BODY_TOO_LARGE", text);
    },
  }));

  ports.legacy?.addTo(app, ports);
  addRoomRoutes(app, ports, authority);
  addMemberRoutes(app, ports, authority);
  addDiscoveryRoutes(app, ports, authority);
  addStatusRoutes(app, ports);

  app.notFound((c) => {
    const { method, path } = c.req;
    // Someone who opens the server's address in a browser gets a page that explains it.
    const page = prefersHtml(c) ? welcomePage(path, SOFTWARE_VERSION, ports.publicUrl) : undefined;
    if (page !== undefined && path === "/") return sendPage(c, page);
    meter.count({ kind: "refused", by: "http", code: "NOT_FOUND" });
    if (page !== undefined) return sendPage(c, page, 404);
    const text = method === "GET" && path === "/"
      ? "This is a sleap-rtc server. To use it, run `sleap-rtc join` with your lab's invite."
      : `Unknown route: ${method} ${path.slice(0, 100)}`;
    return c.json(new HttpRefusal(404, "NOT_FOUND", text).body, 404);
  });

  app.onError((error, c) => {
    const refused = error instanceof HttpRefusal ? error : new HttpRefusal(
      500,
      "INTERNAL",
      "Internal server error; see the server's log",
      { cause: error },
    );
    meter.count({ kind: "refused", by: "http", code: refused.code });
    if (refused.status >= 500) {
      const fields = { path: c.req.path, error: causeChain(refused.cause ?? refused.message) };
      log.write("error", "A request failed", fields);
    }
    return c.json(refused.body, refused.status, { ...refused.headers });
  });

  return app;
}
