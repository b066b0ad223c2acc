/** Measures the time from `dashboard` until an already running browser shows the lab. */

import { join } from "node:path";
import { MINUTE_MS } from "../../lib/base/time.ts";
import { median, rounded } from "../../tests/support/statistics.ts";
import { Stage } from "../../tests/suites/system/harness/stage.ts";
import type { Bench } from "./bench.ts";

/** Each round is a new user with only an invite to a room of three workers. */
export const bench: Bench = {
  summary: "Time from the dashboard command to the lab on screen",
  rounds: 5,
  options: { bin: { value: "PATH", summary: "A compiled program (the sources if left out)" } },
  async *run({ rounds, options }) {
    const { DrivenBrowser } = await import("../../tests/suites/system/harness/driven_browser.ts");
    await using browser = await DrivenBrowser.launch();
    const bin = options.get("bin");
    await using stage = await Stage.open({ bin });
    const { folder, lab } = stage;
    const three = ["a", "b", "c"].map((name) => ({ name, gpuMemoryMb: 8_000 }));
    await lab.meshed(await lab.addWorkers(three), MINUTE_MS);
    const times: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const startedAt = performance.now();
      const drawn = async (selector: string) => {
        await browser.page.locator(selector).nth(2).waitFor();
        return rounded(performance.now() - startedAt);
      };
      const home = { SLEAP_RTC_HOME: join(folder, `newcomer-${round}`) };
      const top = lab.start(["dashboard", "--json"], home);
      const { url } = await top.line(({ event }) => event === "ready", "its address", MINUTE_MS);
      await browser.page.goto(String(url));
      const workers_ms = await drawn(".worker");
      await browser.page.getByRole("link", { name: "Network" }).click();
      const whole_ms = await drawn(".event.of-worker");
      times.push(whole_ms);
      yield { round, workers_ms, whole_ms };
      await top.end();
    }
    yield { rounds, whole_p50_ms: rounded(median(times)), whole_max_ms: Math.max(...times) };
  },
};
