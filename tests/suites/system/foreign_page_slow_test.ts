/** Tests in a real browser that pages of other sites cannot use a lab's signaling server. */

import assert from "node:assert/strict";
import { within } from "../../../lib/os/deadline.ts";
import { lacks } from "../../requirements.ts";
import { withPage } from "./harness/browser.ts";
import { HANG_MS } from "./harness/condition.ts";
import { onStage } from "./harness/stage.ts";
import { type Found, StrangersSite } from "./harness/strangers_site.ts";
import { fetchMetrics } from "../../support/server_metrics.ts";

const STRANGER = "kittens.test";

function browserTest(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, ignore: lacks("chromium"), fn });
}

/**
 * Opens a foreign page. Returns what it obtained, and the metrics of requests that the server
 * granted.
 */
async function visit(
  pageOf: (site: StrangersSite, server: string) => string,
): Promise<{ readonly found: Found; readonly done: readonly string[] }> {
  let outcome: { readonly found: Found; readonly done: readonly string[] } | undefined;
  await onStage("auto", async ({ lab }) => {
    const { server } = lab.room;
    const numbers = () => fetchMetrics(server);
    const granted = (text: string) =>
      text.split("\n").filter((line) =>
        /^sleap_rtc_(sockets_opened|http_requests)_total.* [1-9]/.test(line) &&
        !/status="4\d\d"|method="GET"/.test(line)
      );
    const before = granted(await numbers());
    await using site = new StrangersSite(server);
    await withPage(pageOf(site, server), [STRANGER], async () => {
      const found = await within(site.found, HANG_MS, "the page has not reported");
      const after = granted(await numbers());
      outcome = { found, done: after.filter((line) => !before.includes(line)) };
    });
  });
  assert.ok(outcome !== undefined);
  return outcome;
}

/** Returns the attempts that obtained something. */
function gains(found: Found): Found {
  assert.equal(Object.keys(found).length, 9, JSON.stringify(found));
  return Object.fromEntries(Object.entries(found).filter(([, got]) => got !== "nothing"));
}

for (const name of ["127.0.0.1", "localhost", STRANGER]) {
  browserTest(`e2e: a cross-origin page gets no data from a server at ${name}`, async () => {
    const { found, done } = await visit((site, server) =>
      site.pageAgainst(server.replace("127.0.0.1", name))
    );
    assert.deepEqual([gains(found), done], [{}, []]);
  });
}

browserTest(
  "e2e: DNS rebinding reveals only that the server exists",
  async () => {
    const { found, done } = await visit((site) => site.reboundPage(STRANGER));
    // After rebinding, loading `/health` as a script is the same access as fetching it.
    const { "fetch /health": health, script: _script, ...others } = gains(found);
    assert.match(health ?? "", /"status":"ok"/);
    assert.deepEqual([others, done], [{}, []]);
  },
);
