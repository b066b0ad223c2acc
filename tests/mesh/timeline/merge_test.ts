/** Tests that merging timelines recovers the true order when clocks are offset, drift and jump. */

import { deepEqual, equal, notDeepEqual, ok } from "node:assert/strict";
import { below, pick, SeededRandom, shuffle } from "../../../lib/base/random.ts";
import { HOUR_MS, instant, MINUTE_MS } from "../../../lib/base/time.ts";
import { mergeTimelines } from "../../../lib/mesh/timeline/merge.ts";
import type { RecordMessage } from "../../../lib/protocol/record/record_message.ts";
import type { TimelineEntry } from "../../../lib/protocol/record/timeline_entry.ts";
import { TimelineRecorder } from "../../../lib/worker/record/timeline_recorder.ts";
import { Timeline } from "../../suites/sim/base/timeline.ts";
import { ANY_REQUEST, MONDAY } from "../ledger/records.ts";
import { link, peer } from "../peers.ts";

/** Builds workers that are linked only to their neighbors. Their clocks drift by up to `drift`. */
function chain(skewsMs: number[], seed: number, drift = 0) {
  const time = new Timeline();
  const random = new SeededRandom(seed);
  const entries: TimelineEntry[] = [];
  const told: RecordMessage[] = [];
  const recorders: TimelineRecorder[] = skewsMs.map((_, index) => {
    const rate = 1 + drift * random.next();
    const now = () => time.now * rate;
    return new TimelineRecorder({
      self: peer(`w${index}`),
      clock: { now: () => instant(now()), wallMs: () => MONDAY + now() + (skewsMs[index] ?? 0) },
      earlier: [],
      append: (entry) => entries.push(entry),
      send: (to, message) => {
        if (message.type !== "clock_query" && message.type !== "clock_reading") {
          told.push(message);
        } else {
          const deliver = () => recorders[Number(to)]?.hear(link(`${index}`), message);
          time.after(below(20, random), deliver);
        }
      },
    });
  });
  recorders.slice(1).forEach((recorder, before) => {
    recorder.open(link(`${before}`));
    recorders[before]?.open(link(`${before + 1}`));
  });
  return { time, random, entries, told, recorders };
}

Deno.test("events 200 ms apart come out in their true order over a day of bad clocks", () => {
  for (let seed = 1; seed <= 5; seed++) {
    const skewsMs = [0, 3 * HOUR_MS, -7 * MINUTE_MS, 900];
    const { time, random, entries, recorders } = chain(skewsMs, seed, 40e-6);
    const truth: string[] = [];
    for (let round = 1; round < 144; round++) {
      time.run(round * 10 * MINUTE_MS);
      if (round === 70) skewsMs[1] = 0;
      for (const recorder of recorders) recorder.tick();
      for (let count = 0; count < 3; count++) {
        time.run(time.now + 200);
        truth.push(`${time.now}`);
        pick(recorders, random)?.write("info", `${time.now}`);
      }
    }
    const byOwnClocks = entries.toSorted((one, other) => one.at_ms - other.at_ms);
    notDeepEqual(byOwnClocks.flatMap(({ message }) => message || []), truth);
    const merged = mergeTimelines(shuffle([...entries, ...entries], random));
    deepEqual(merged.map(({ message }) => message), truth, `seed ${seed}`);
  }
});

Deno.test("times are those of the majority's clocks", () => {
  const { time, entries, recorders } = chain([HOUR_MS, 0, 0], 1);
  recorders[0]?.write("info", "now");
  time.run(MINUTE_MS);
  const [merged] = mergeTimelines(entries);
  ok(merged && Math.abs(merged.at_ms - MONDAY) < 30 && Math.abs(merged.skew_ms - HOUR_MS) < 30);
});

Deno.test("a lone worker keeps its order when its clock is set back", () => {
  const skewsMs = [HOUR_MS];
  const { entries, recorders: [recorder] } = chain(skewsMs, 1);
  recorder?.write("info", "first");
  skewsMs[0] = 0;
  recorder?.write("info", "second");
  deepEqual(mergeTimelines(entries).map((one) => [one.message, one.error_ms]), [["first", null], [
    "second",
    null,
  ]]);
});

Deno.test("members read a worker's room events, but not the rest of its log", () => {
  const { entries, told, recorders: [recorder] } = chain([0], 1);
  recorder?.write("warning", "Cannot read /data/ann/mice.mp4");
  recorder?.write("info", "w1 left with sleap1.abc", { event: "peer_left", token: "abc" });
  recorder?.hear(link("client"), { type: "timeline_query", request_id: ANY_REQUEST, after: 0 });
  equal(entries.length, 2);
  deepEqual(told, [{ type: "timeline_page", request_id: ANY_REQUEST, entries: entries.slice(1) }]);
  deepEqual([entries[1]?.message, entries[1]?.fields], ["w1 left with [invite withheld]", {
    token: "[withheld]",
  }]);
});
