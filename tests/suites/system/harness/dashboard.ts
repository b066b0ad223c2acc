/** Starts dashboards for tests. */

import { MINUTE_MS } from "../../../../lib/base/time.ts";
import type { Program } from "../../../../lib/demo/lab/program.ts";
import type { Stage } from "./stage.ts";

/** A running dashboard. */
export interface Dashboard {
  readonly program: Program;
  /** Returns the address of one of its pages. */
  at(path: string): string;
  /** Requests a path below `/api/jobs`. */
  request(path: string, init?: RequestInit): Promise<Response>;
  status(method: string, path: string): Promise<number>;
}

/** Starts `dashboard` without a browser. */
export async function startDashboard(
  { lab }: Stage,
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<Dashboard> {
  const program = lab.start(["dashboard", "--json", ...args], env);
  const ready = await program.line(({ event }) => event === "ready", "its address", MINUTE_MS);
  const { origin, hash } = new URL(String(ready["url"]));
  const request: Dashboard["request"] = (path, init) =>
    fetch(`${origin}/api/jobs/${path}?token=${hash.slice(1)}`, init);
  return {
    program,
    at: (path) => `${origin}${path}${hash}`,
    request,
    async status(method, path) {
      const response = await request(path, { method, headers: { origin } });
      await response.body?.cancel();
      return response.status;
    },
  };
}
