/** Provides an in-process DynamoDB, and a proxy that injects faults in front of it. */

import assert from "node:assert/strict";
import type { Server } from "node:http";
import dynalite from "dynalite";
import { useDummyCredentials } from "../aws_credentials.ts";

/** Starts `dynalite`, and sets dummy AWS credentials for this process. */
export async function startDynalite(): Promise<{ endpoint: string; stop(): Promise<void> }> {
  useDummyCredentials();
  const server: Server = dynalite({ createTableMs: 0 });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  assert(address !== null && typeof address === "object");
  return {
    endpoint: `http://127.0.0.1:${address.port}`,
    stop: () => new Promise((resolve) => server.close(() => resolve())),
  };
}

/** The proxy's mode: forward requests, answer with HTTP 500, or hang. */
export type Weather = "clear" | "failing" | "silent";

/** A fault-injecting proxy. */
export interface WeatherStation {
  readonly endpoint: string;
  /** Counts the requests received so far. */
  requests(): number;
  become(next: Weather): void;
  stop(): Promise<void>;
}

/** DynamoDB's answer to a request that exceeds the table's capacity. */
export function throttled(): Response {
  return Response.json({ __type: "ProvisionedThroughputExceededException" }, { status: 400 });
}

/**
 * Starts a proxy to `target`, initially without faults.
 *
 * @param intercept May delay an operation such as `Scan`, or answer it in place of the target.
 */
export function startWeather(
  target: string,
  intercept?: (operation: string, body: string) => Response | undefined | Promise<undefined>,
): WeatherStation {
  useDummyCredentials();
  let weather: Weather = "clear";
  let calm: (() => void)[] = [];
  let requests = 0;
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen: () => {} }, async (ask) => {
    requests++;
    if (weather === "failing") return new Response("{}", { status: 500 });
    if (weather === "silent") {
      await new Promise<void>((resolve) => calm.push(resolve));
      return new Response("{}", { status: 500 });
    }
    const body = await ask.text();
    const operation = ask.headers.get("x-amz-target")?.split(".")[1] ?? "";
    return await intercept?.(operation, body) ??
      await fetch(target, { method: "POST", headers: ask.headers, body });
  });
  return {
    endpoint: `http://127.0.0.1:${server.addr.port}`,
    requests: () => requests,
    become(next: Weather): void {
      weather = next;
      for (const resolve of calm) resolve();
      calm = [];
    },
    stop: () => server.shutdown(),
  };
}
