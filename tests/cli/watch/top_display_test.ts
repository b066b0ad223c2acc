/** Tests what `top` draws at various screen sizes. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { topLines } from "../../../lib/cli/watch/top_display.ts";
import { topChangeKey, topJson } from "../../../lib/cli/watch/top_view.ts";
import { widthOf } from "../../../lib/text/terminal_text.ts";
import { SOFTWARE_VERSION } from "../../../lib/protocol/name/version.ts";
import { fullRoom, worker } from "./top_stage.ts";

const page = (columns: number, rows = Infinity) => ({ columns, rows, isColored: false });

for (const columns of [120, 80, 40]) {
  Deno.test(`a full room on ${columns} columns`, async () => {
    const golden = new URL(`top_${columns}.txt`, import.meta.url);
    const lines = topLines(fullRoom(), page(columns));
    const text = `${lines.join("\n")}\n`;
    if (Deno.env.get("GOLDEN") === "write") await Deno.writeTextFile(golden, text);
    equal(text, await Deno.readTextFile(golden));
  });
}

Deno.test("no line is wider and no page higher than the screen, and no control character comes through", () => {
  for (const columns of [1, 8, 20, 33, 60, 140]) {
    for (const rows of [0, 1, 2, 4, 5, 7, 10, 13, 24]) {
      const lines = topLines(fullRoom({ trouble: "silent" }), page(columns, rows));
      ok(lines.length <= rows, `${lines.length} lines in ${rows}`);
      for (const line of lines) {
        ok(widthOf(line) <= columns, `${columns}: ${line}`);
        // deno-lint-ignore no-control-regex -- control characters are what is sought
        ok(!/[\u0000-\u001f\u007f]/.test(line), JSON.stringify(line));
      }
    }
  }
});

Deno.test("on a small screen, each section keeps its first row and counts the omitted ones", () => {
  const view = fullRoom();
  const workers = Array.from({ length: 9 }, (_, index) => worker(`gpu-${index}-aaaaaaaaaa`));
  const many = { ...view, list: { ...view.list, workers } };
  const heads = (rows: number) =>
    topLines(many, page(80, rows)).filter((line) => /^[A-Z]{4}/.test(line))
      .map((line) => line.split(/ {2,}/)[0]);
  deepEqual(heads(24), ["WORKER", "QUEUED", "LINK TO"]);
  deepEqual(heads(10), ["WORKER", "QUEUED", "LINK TO"]);
  deepEqual(heads(7), ["WORKER", "QUEUED"]);
  deepEqual(heads(3), []);
  ok(topLines(many, page(80, 14)).some((line) => /^… \d more$/.test(line)));
});

Deno.test("a room that is cut off, lost or not found yet says so, and since when", () => {
  const { list } = fullRoom();
  const stale = { ...list, stale: true, stale_ms: 65_000 };
  const head = (view: Parameters<typeof fullRoom>[0]) => topLines(fullRoom(view), page(120));
  equal(
    head({ list: stale })[1],
    "Stale for 1m 5s: gpu-a is disconnected from the other workers or not responding",
  );
  deepEqual(head({ list: stale, trouble: "it is\u0007 gone" }).slice(1, 3), [
    "Looking for another worker: it is� gone",
    "Stale for 1m 5s",
  ]);
  deepEqual(head({ watched: undefined, trouble: undefined }), ["Looking for a worker"]);
  deepEqual(head({ watched: undefined, trouble: "none is online" }), [
    "Looking for a worker: none is online",
  ]);
});

Deno.test("color codes wrap the text on screens with color", () => {
  const [first] = topLines(fullRoom(), { ...page(120), isColored: true });
  // deno-lint-ignore no-control-regex -- colours are what is sought
  match(first ?? "", /^\u001b\[1m3 workers.*\u001b\[0m$/);
});

Deno.test("changes in ages and measurements alone do not count as updates", () => {
  const view = fullRoom();
  const aged = view.list.workers.map((each) => ({ ...each, last_heard_ms: 9_000 }));
  const older = { ...view.list, workers: aged, stale_ms: 5 };
  equal(topChangeKey(fullRoom({ list: older, links: [] })), topChangeKey(view));
  const table = [
    fullRoom({ list: { ...view.list, stale: true } }),
    fullRoom({ list: { ...view.list, waiting: [] } }),
    fullRoom({ list: { ...view.list, workers: view.list.workers.slice(1) } }),
    fullRoom({ trouble: "lost" }),
    fullRoom({ progress: new Map() }),
  ];
  for (const other of table) ok(topChangeKey(other) !== topChangeKey(view));
});

Deno.test("a worker of another version gives the table a column of versions", () => {
  const page = (version: string) => {
    const { list } = fullRoom();
    const metadata = { tags: [], properties: { sleap_rtc_version: version } };
    const workers = [...list.workers, worker("gpu-d-dddddddddddddddddddd", { metadata })];
    const view = fullRoom({ list: { ...list, workers } });
    return topLines(view, { columns: 120, rows: Infinity, isColored: false }).join("\n");
  };
  match(page("99.0.0"), / VERSION .* 99\.0\.0 /s);
  ok(!page(SOFTWARE_VERSION).includes("VERSION"));
});

Deno.test("with --json, the room is one object", () => {
  const info = JSON.parse(JSON.stringify(topJson(fullRoom())));
  equal(info.watched_peer_id, "gpu-a-aaaaaaaaaaaaaaaaaaaa");
  deepEqual(info.links[0], {
    from_peer_id: "mine-ffffffffffffffffffff",
    to_peer_id: "gpu-a-aaaaaaaaaaaaaaaaaaaa",
    role: "worker",
    rtc: "native",
    path: "relay",
    rtt_ms: 0.3,
    sent_bytes_per_s: 1_234.5,
    received_bytes_per_s: null,
  });
  deepEqual(info.jobs, [
    { job_id: "job-12345678", run_name: "centroid", epochs: 12, last_loss: 0.00123 },
  ]);
});

Deno.test("a running job's phase is in its row, in JSON, and counts as a change", () => {
  const room = fullRoom();
  const at = (done: number) => {
    const phase = {
      phase: "predicting",
      done,
      total: 200,
      unit: "frames",
      left_ms: 90_000,
    } as const;
    const reported = new Map([...room.progress].map(([id, job]) => [id, { ...job, phase }]));
    return { ...room, reported };
  };
  const lines = topLines(at(50), { columns: 100, rows: 40, isColored: false });
  ok(lines.some((line) => line.includes("predicting 25 %, 1m 30s left")), lines.join("\n"));
  deepEqual(JSON.parse(JSON.stringify(topJson(at(50)))).progress, [{
    job_id: "job-12345678",
    phase: "predicting",
    done: 50,
    total: 200,
    unit: "frames",
    left_ms: 90_000,
  }]);
  ok(topChangeKey(at(50)) !== topChangeKey(at(51)));
});
