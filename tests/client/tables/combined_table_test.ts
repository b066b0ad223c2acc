/** Tests the table that joins those of a study. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { present } from "../../../lib/base/read_result.ts";
import { writeCombinedTable } from "../../../lib/client/tables/combined_table.ts";
import { readFrameTimes } from "../../../lib/sleap/labels/videos/frame_timeline.ts";
import { fixture } from "../../fixtures/fixture.ts";
import { withFolder } from "../../support/condition.ts";
import { frameTimesOf } from "../../../lib/client/study/saved_times.ts";
import { readVideoClock } from "../../../lib/client/tables/video_clock.ts";

/** `source` is a video, or the rate of one that has 50,000 evenly timed frames. */
function combine(tables: Record<string, [text: string, source?: number | string]>) {
  return withFolder(async (folder) => {
    const parts = Object.entries(tables).map(([name, [text, source]], at) => {
      const table = join(folder, `${at}.csv`);
      Deno.writeTextFileSync(table, text);
      const readTimes = async () => {
        if (source === undefined) return undefined;
        const found = typeof source === "number"
          ? present({ frames: 50_000, rate: source })
          : await readVideoClock(source, folder);
        ok(found.state === "present" && found.value);
        return await frameTimesOf(found.value, folder);
      };
      return { name, table, readTimes };
    });
    const path = join(folder, "all.csv");
    await writeCombinedTable(path, parts, { awaited: [], signal: new AbortController().signal });
    return { rows: parse(Deno.readTextFileSync(path)) };
  });
}

Deno.test("tables with other body parts, odd names and no rows are joined", async () => {
  const { rows } = await combine({
    "day1/a,b": ['track,frame_idx,nose.x\r\n"one, ""big""\nmouse",15,1.5\r\nt,30,\r\n', 30],
    "empty": ["track,frame_idx,nose.x\n", 30],
    "=cmd": ["track,frame_idx,ear.x,nose.x\n,2,7,8"],
  });
  deepEqual(rows, [
    ["video", "time_s", "track", "frame_idx", "nose.x", "ear.x"],
    ["day1/a,b", "0.5", 'one, "big"\nmouse', "15", "1.5", ""],
    ["day1/a,b", "1", "t", "30", "", ""],
    ["'=cmd", "", "", "2", "8", "7"],
  ]);
});

Deno.test("names stay text, also those in an earlier release's table, and numbers stay numbers", async () => {
  const { rows } = await combine({
    old: ['track,frame_idx,=2+2.x\n+/+,0,-1.5\n"=A(1,2)",1,-2.5\n'],
    new: [`track,frame_idx,"'=2+2.x"\n"'+/+",0,-3.5\n`],
  });
  deepEqual(rows.map((row) => row.slice(2)), [
    ["track", "frame_idx", "'=2+2.x"],
    ["'+/+", "0", "-1.5"],
    ["'=A(1,2)", "1", "-2.5"],
    ["'+/+", "0", "-3.5"],
  ]);
});

Deno.test("a frame that its video does not have gets no time", async () => {
  const text = "track,frame_idx\nt,0\nt,50000\n";
  const { rows } = await combine({ even: [text, 10], uneven: [text, fixture("dropped.mp4")] });
  deepEqual(rows.slice(1).map(([, time]) => time), ["0", "", "0", ""]);
});

Deno.test("rows that span the reader's blocks stay whole", async () => {
  const lines = Array.from({ length: 40_000 }, (_, at) => `"é\n${at}",${at}\n`);
  const { rows } = await combine({ a: [`track,frame_idx\n${lines.join("")}`, 1] });
  equal(rows.length, 40_001);
  equal(
    rows.slice(1).findIndex(([, time, track], at) => track !== `é\n${at}` || time !== `${at}`),
    -1,
  );
});

Deno.test("times are the video's own if it has dropped frames", async () => {
  const video = fixture("dropped.mp4");
  const times = await readFrameTimes(video) ?? [];
  const last = times.length - 1;
  const { rows } = await combine({ a: [`track,frame_idx\nt,0\nt,${last}\n`, video] });
  deepEqual(rows.slice(1).map(([, time]) => Number(time)), [
    0,
    Number(((times[last] ?? 0) - (times[0] ?? 0)).toFixed(6)),
  ]);
});
