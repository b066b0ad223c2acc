/** Tests the content and width of the worker table. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { adminLines, workerLines } from "../../../lib/cli/view/worker_table.ts";
import { decode } from "../../../lib/protocol/decoding/decode.ts";
import { widthOf } from "../../../lib/text/terminal_text.ts";
import { SOFTWARE_VERSION } from "../../../lib/protocol/name/version.ts";
import { type WorkerList, workerListSchema } from "../../../lib/protocol/worker/query.ts";

function listOf(value: unknown): WorkerList {
  const decoded = decode(value, workerListSchema);
  if (!decoded.ok) throw new Error(decoded.reason);
  return decoded.value;
}

function worker(peer_id: string, memory: number, rest: Readonly<Record<string, unknown>> = {}) {
  return {
    peer_id,
    incarnation: 1,
    status: "available",
    current_job: null,
    metadata: { properties: { gpu_memory_mb: memory, gpu_model: "RTX A5000" } },
    is_admin: false,
    alive: true,
    last_heard_ms: 340,
    ...rest,
  };
}

const LIST = listOf({
  workers: [
    worker("gpu-a-aaaaaaaaaaaaaaaaaaaa", 24_564, { is_admin: true, last_heard_ms: 0 }),
    worker("gpu-b-bbbbbbbbbbbbbbbbbbbb", 16_000, {
      status: "busy",
      current_job: {
        job_id: "job-12345678",
        client_id: "laptop-cccccccccccccccccccc",
        pass: { name: "ann", key: "A".repeat(43), made_at: 0 },
      },
    }),
    worker("gpu-c-cccccccccccccccccccc", 0, { alive: false, last_heard_ms: null, metadata: {} }),
  ],
  total_count: 3,
  admin_peer_id: "gpu-a-aaaaaaaaaaaaaaaaaaaa",
  term: 2,
  stale: false,
  stale_ms: 0,
});
const ADMIN = { via: "admin", tookMs: 3.21 } as const;

Deno.test("the table lists the workers and the source of the answer", () => {
  deepEqual(workerLines(LIST, ADMIN, { columns: 100, isColored: false }, { showsAdmin: true }), [
    "WORKER   STATUS     GPU MEMORY  MODEL      JOB           OWNER       SEEN",
    "gpu-a *  available     24.5 GB  RTX A5000  -             -           0ms ago",
    "gpu-b    busy            16 GB  RTX A5000  job-12345678  ann@laptop  340ms ago",
    "gpu-c    offline             -  -          -             -           -",
    "",
    "3 workers, 1 available, admin gpu-a, answered by admin in 3.2 ms",
    "* admin",
  ]);
  const named = workerLines(LIST, { ...ADMIN, roomName: "Behaviour lab" }, {
    columns: 100,
    isColored: false,
  });
  match(named.at(-1) ?? "", /^Behaviour lab: 3 workers, /);
});

Deno.test("workers of one name are told apart by their ids", () => {
  const twins = listOf({
    ...LIST,
    workers: [
      worker("gpu-a-aaaaaaaaaaaaaaaaaaaa", 1),
      worker("gpu-a-bbbbbbbbbbbbbbbbbbbb", 1),
      worker("big", 1),
    ],
  });
  const [, ...rows] = workerLines(twins, ADMIN, { columns: 100, isColored: false });
  deepEqual(rows.slice(0, 3).map((row) => row.split(/ {2,}/)[0]), [
    "gpu-a-aaaa",
    "gpu-a-bbbb",
    "big",
  ]);
});

Deno.test("a failed trainer is shown with its reason", () => {
  const fault = "No module named 'torch'";
  const list = listOf({
    ...LIST,
    workers: [
      worker("gpu-a-aaaaaaaaaaaaaaaaaaaa", 1, {
        metadata: { properties: { tried_runner: "sleap-nn", trainer_fault: fault } },
      }),
    ],
  });
  const lines = workerLines(list, ADMIN, { columns: 100, isColored: false });
  equal(lines.at(-1), `gpu-a: sleap-nn failed its self-test: ${fault}`);
  match(lines.join("\n"), /^1 of 3 workers, 0 available$/m);
});

Deno.test("the versions of sleap-nn are listed if the room has several", () => {
  const listed = (...all: object[]) => {
    const workers = all.map((properties, at) =>
      worker(`gpu-${"ab"[at]}-aaaaaaaaaaaaaaaaaaaa`, 1, { metadata: { properties } })
    );
    return workerLines(listOf({ ...LIST, workers }), ADMIN, { columns: 100, isColored: false })
      .filter((line) => line.startsWith("sleap-nn")).join("; ");
  };
  const one = { sleap_nn_version: "0.3.5" };
  equal(listed(one, one), "");
  equal(
    listed(one, { ...one, sleap_nn_versions: ["0.3.5", "0.3.4"] }),
    "sleap-nn 0.3.5: gpu-a, gpu-b; sleap-nn 0.3.4: gpu-b",
  );
});

Deno.test("the programs that workers offer are listed", () => {
  const properties = { commands: ["to-csv", "to-nwb"] };
  const list = listOf({
    ...LIST,
    workers: [worker("gpu-a-aaaaaaaaaaaaaaaaaaaa", 1, { metadata: { properties } })],
  });
  const lines = workerLines(list, ADMIN, { columns: 100, isColored: false });
  equal(lines.at(-1), "gpu-a offers `sleap-rtc run`: to-csv, to-nwb");
});

Deno.test("a shared or failed GPU is shown beside the status", () => {
  const statuses: [properties: Record<string, unknown>, alive: boolean, wanted: string][] = [
    [{ gpu_in_use_by_others: true }, true, "available (in use by others)"],
    [{ gpu_in_use_by_others: false }, true, "available"],
    [{ gpu_in_use_by_others: true, gpu_fault: "GPU is lost" }, true, "available (GPU failed)"],
    [{ gpu_in_use_by_others: true }, false, "offline"],
    [{ is_trying_trainer: true }, true, "available (self-test running)"],
    [{ trainer_fault: "No module named 'torch'" }, true, "available (trainer failed)"],
  ];
  for (const [properties, alive, wanted] of statuses) {
    const list = listOf({
      ...LIST,
      workers: [worker("gpu-a-aaaaaaaaaaaaaaaaaaaa", 1, { alive, metadata: { properties } })],
    });
    const [, row = ""] = workerLines(list, ADMIN, { columns: 100, isColored: false });
    equal(row.split(/ {2,}/)[1], wanted);
  }
});

Deno.test("versions are shown only if one differs from ours", () => {
  const running = (version: string) => ({
    metadata: { properties: { gpu_memory_mb: 8_000, sleap_rtc_version: version } },
  });
  const shown = (others: string, serverVersion?: string) =>
    workerLines(
      listOf({
        ...LIST,
        workers: [
          worker("gpu-a-aaaaaaaaaaaaaaaaaaaa", 8_000, running(SOFTWARE_VERSION)),
          worker("gpu-b-bbbbbbbbbbbbbbbbbbbb", 8_000, running(others)),
          worker("gpu-c-cccccccccccccccccccc", 8_000),
        ],
      }),
      { ...ADMIN, serverVersion },
      { columns: 100, isColored: false },
    );
  const alike = shown(SOFTWARE_VERSION, SOFTWARE_VERSION).join("\n");
  ok(!alike.includes("VERSION") && !alike.includes("differ"), alike);
  const mixed = shown("99.0.0");
  match(mixed[0] ?? "", / VERSION /);
  match(mixed[2] ?? "", / 99\.0\.0 /);
  match(mixed[3] ?? "", / - +340ms ago$/);
  for (const lines of [mixed, shown("99.0.0", SOFTWARE_VERSION)]) {
    equal(lines.at(-1), `Versions differ: this program is ${SOFTWARE_VERSION}, gpu-b is 99.0.0`);
  }
  equal(
    shown(SOFTWARE_VERSION, "99.1.0").at(-1),
    `Versions differ: this program is ${SOFTWARE_VERSION}, the server is 99.1.0`,
  );
});

Deno.test("on narrow screens the less important columns go first", () => {
  const heads: [number, string[]][] = [
    [100, ["WORKER", "STATUS", "GPU", "MEMORY", "MODEL", "JOB", "OWNER", "SEEN"]],
    [72, ["WORKER", "STATUS", "GPU", "MEMORY", "MODEL", "JOB", "OWNER"]],
    [60, ["WORKER", "STATUS", "GPU", "MEMORY", "JOB", "OWNER"]],
    [46, ["WORKER", "STATUS", "GPU", "MEMORY", "JOB"]],
    [32, ["WORKER", "STATUS", "GPU", "MEMORY"]],
    [22, ["WORKER", "STATUS"]],
    [18, ["WORKER", "STATUS"]],
  ];
  for (const [columns, wanted] of heads) {
    const lines = workerLines(LIST, ADMIN, { columns, isColored: false });
    deepEqual(lines[0]?.split(/\s+/), wanted, `${columns} columns`);
    const table = lines.slice(0, 4);
    ok(table.every((line) => widthOf(line) <= columns), table.join("\n"));
  }
});

Deno.test("an empty list has a footer that says so, and a stale one a warning", () => {
  const empty = listOf({
    workers: [],
    total_count: 2,
    admin_peer_id: null,
    term: 0,
    stale: true,
    stale_ms: 61_000,
  });
  deepEqual(workerLines(empty, { via: "server", tookMs: 12 }, { columns: 80, isColored: false }), [
    "0 of 2 workers, 0 available",
    "Stale: the workers have not reported to the server for 1m 1s",
  ]);
  const [, byAdmin] = workerLines(empty, { via: "admin", tookMs: 12 }, {
    columns: 80,
    isColored: false,
  });
  equal(byAdmin, "Stale: the worker that answered has been disconnected from the others for 1m 1s");
});

Deno.test("a worker's properties cannot move the cursor", () => {
  const evil = listOf({
    ...LIST,
    workers: [worker("gpu-d-dddddddddddddddddddd", 1, {
      metadata: { properties: { gpu_model: "\u001b[2J\u001b[1;1HA5000\u0007" } },
    })],
  });
  const text = workerLines(evil, ADMIN, { columns: 100, isColored: false }).join("\n");
  match(text, /A5000�/);
  ok(!text.includes("\u001b"));
});

Deno.test("colors appear only if enabled", () => {
  const plain = workerLines(LIST, ADMIN, { columns: 100, isColored: false }).join("\n");
  const colored = workerLines(LIST, ADMIN, { columns: 100, isColored: true }).join("\n");
  ok(!plain.includes("\u001b"));
  // deno-lint-ignore no-control-regex -- colours are what is removed
  equal(colored.replace(/\u001b\[\d+m/g, ""), plain);
});

Deno.test("the admin is named even if a filter hides its row", () => {
  deepEqual(adminLines(LIST), ["Admin worker: gpu-a"]);
  deepEqual(adminLines({ ...LIST, workers: [] }), ["Admin worker: gpu-a"]);
  deepEqual(adminLines({ ...LIST, admin_peer_id: null }), []);
});
