/** Measures the frame times of the dashboard in a very large synthetic room. */

import { setTimeout as pause } from "node:timers/promises";
import { z } from "zod";
import { loadPageFiles } from "../../lib/web/page_files.ts";
import { pageModelOf } from "../../lib/web/page_model.ts";
import { PageServer } from "../../lib/web/page_server.ts";
import { median, p95, rounded } from "../../tests/support/statistics.ts";
import { madeUpJobs, madeUpRoom } from "../../tests/web/made_up_room.ts";
import type { Bench } from "./bench.ts";

/** Records the time between frames while scrolling the jobs list. */
const RECORD_FRAMES = `{
  window.gaps = [];
  let last;
  requestAnimationFrame(function frame(now) {
    if (last) gaps.push(now - last);
    last = now;
    document.querySelector("#jobs .body").scrollTop = gaps.length % 600;
    requestAnimationFrame(frame);
  });
}`;

/** In each half-second round, every running job finishes an epoch and every link's rate changes. */
export const bench: Bench = {
  summary: "Frame times of the dashboard in Chromium, in a very large room",
  rounds: 30,
  options: {
    workers: { value: "N", summary: "Workers, in a full mesh (100 if left out)" },
    jobs: { value: "N", summary: "Jobs, of which each worker runs one (1000 if left out)" },
  },
  async *run({ rounds, options }) {
    const { DrivenBrowser } = await import("../../tests/suites/system/harness/driven_browser.ts");
    const size = z.coerce.number().int().min(1);
    const workers = size.parse(options.get("workers") ?? 100);
    const jobs = size.parse(options.get("jobs") ?? 1_000);
    await using server = new PageServer(await loadPageFiles(), 0);
    server.serveApi(() => Promise.resolve(Response.json([])));
    await using browser = await DrivenBrowser.launch();
    const { page } = browser;
    const nowMs = Date.now();
    const show = (epoch: number) => {
      const size = { workers, jobs, epoch, nowMs };
      server.show(pageModelOf(madeUpRoom(size), madeUpJobs(size), nowMs));
    };
    show(100);
    await page.goto(server.url);
    await browser.sees("Jobs", "Epoch 100");
    await browser.shoot(`workers_${workers}`);
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Performance.enable", { timeDomain: "threadTicks" });
    await page.evaluate(RECORD_FRAMES);
    for (let round = 1; round <= rounds; round++) {
      show(100 + round);
      await pause(500);
    }
    const gaps = z.array(z.number()).parse(await page.evaluate("gaps"));
    const { metrics } = await devtools.send("Performance.getMetrics");
    const seconds = metrics.filter(({ name }) => /^(Script|Layout|RecalcStyle)Duration$/.test(name))
      .reduce((sum, { value }) => sum + value, 0);
    await browser.sees("Jobs", `Epoch ${100 + rounds}`);
    yield {
      workers,
      jobs,
      frame_p50_ms: rounded(median(gaps)),
      frame_p95_ms: rounded(p95(gaps)),
      frame_max_ms: rounded(Math.max(...gaps)),
      cpu_ms_per_update: rounded(1_000 * seconds / rounds),
      flaws: (await browser.flaws()).length + browser.complaints.length,
    };
  },
};
