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
    "WORKER   GPU  MODEL       MEMORY  STATUS   USED BY  JOB           SEEN",
    "gpu-a *  0    RTX A5000  24.5 GB  free     -        -             0ms ago",
    "gpu-b    0    RTX A5000    16 GB  busy     ann      job-12345678  340ms ago",
    "gpu-c    CPU  -                -  offline  -        -             -",
    "",
    "3 workers, 1 of 2 GPUs free, admin gpu-a, answered by admin in 3.2 ms",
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
  match(lines.join("\n"), /^1 of 3 workers, no GPUs$/m);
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

Deno.test("a row says who or what uses its GPU, and for how long", () => {
  const inMinutes = (minutes: number) => Date.now() + minutes * 60_000;
  const job = { job_id: "job-12345678", client_id: "desk-cccccccccccccccccccc" };
  const slot = (gpu_index: number, properties: object, status = "available") => ({
    status,
    current_job: status === "busy" ? job : null,
    properties: { gpu_index, gpu_memory_mb: 24_564, gpu_memory_used_mb: 300, ...properties },
  });
  const bob = (mb: number) => ({
    gpu_in_use_by_others: true,
    gpu_others: "bob's python",
    gpu_memory_others_mb: mb,
    gpu_memory_used_mb: mb + 300,
  });
  const cpu_jobs = [JSON.stringify({ ...job, job_id: "job-87654321" })];
  const workers = [
    worker("rig", 24_564, {
      metadata: { properties: { gpu_model: "A5000", cpu_jobs } },
      slots: [
        slot(0, { free_at_ms: inMinutes(75) }, "busy"),
        slot(1, { free_at_ms: inMinutes(-1), ...bob(400) }, "busy"),
        slot(3, bob(19_000)),
        slot(4, bob(400)),
      ],
    }),
    worker("box", 0, {
      metadata: {
        properties: { gpu_memory_mb: 8_000, held_for: "mei", held_until_ms: inMinutes(30) },
      },
    }),
  ];
  const lines = workerLines(listOf({ ...LIST, workers, total_count: 2 }), ADMIN, {
    columns: 80,
    isColored: false,
  });
  deepEqual(lines, [
    "WORKER  GPU        MEMORY  STATUS    USED BY                TIME LEFT",
    "rig     0     0.3/24.5 GB  busy      @desk                     1h 15m",
    "rig     1     0.7/24.5 GB  busy      @desk, bob's python  nearly done",
    "rig     3    19.3/24.5 GB  occupied  bob's python                   -",
    "rig     4     0.7/24.5 GB  free      bob's python                   -",
    "rig     CPU             -  busy      @desk                          -",
    "box     0            8 GB  held      mei                          30m",
    "",
    "2 workers, 1 of 5 GPUs free",
  ]);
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
    [100, ["WORKER", "GPU", "MODEL", "MEMORY", "STATUS", "USED BY", "JOB", "SEEN"]],
    [72, ["WORKER", "GPU", "MODEL", "MEMORY", "STATUS", "USED BY", "JOB"]],
    [60, ["WORKER", "GPU", "MEMORY", "STATUS", "USED BY", "JOB"]],
    [46, ["WORKER", "GPU", "MEMORY", "STATUS", "USED BY"]],
    [32, ["WORKER", "GPU", "STATUS", "USED BY"]],
    [22, ["WORKER", "GPU", "STATUS"]],
  ];
  for (const [columns, wanted] of heads) {
    const lines = workerLines(LIST, ADMIN, { columns, isColored: false });
    deepEqual(lines[0]?.split(/ {2,}/), wanted, `${columns} columns`);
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
    "0 of 2 workers, no GPUs",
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
      metadata: { properties: { gpu_memory_mb: 1, gpu_model: "\u001b[2J\u001b[1;1HA5000\u0007" } },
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
