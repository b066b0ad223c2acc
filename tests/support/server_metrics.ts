/** Gives a test's server a token for `/metrics`, and reads them with it. */

import { join } from "node:path";

export const METRICS_TOKEN = "of-our-prometheus";

/** Saves the token in `folder`, and returns the option of `signal` and `bench-server` that names it. */
export function metricsTokenArgs(folder: string): string[] {
  const file = join(folder, "metrics.token");
  Deno.writeTextFileSync(file, METRICS_TOKEN, { mode: 0o600 });
  return ["--metrics-token-file", file];
}

/** @throws {Error} If the server refuses the token. */
export async function fetchMetrics(server: string | URL, signal?: AbortSignal): Promise<string> {
  const headers = { authorization: `Bearer ${METRICS_TOKEN}` };
  const response = await fetch(new URL("/metrics", server), { headers, ...signal && { signal } });
  const text = await response.text();
  if (response.status === 401) throw new Error(`${server} refused the metrics token: ${text}`);
  return text;
}
