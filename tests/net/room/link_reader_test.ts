/**
 * Tests a worker's rate limits on incoming messages, and the blocking of peers that exceed them.
 */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { instant, MINUTE_MS, SECOND_MS } from "../../../lib/base/time.ts";
import { LinkReader } from "../../../lib/net/room/link_reader.ts";
import { readFromClient } from "../../../lib/protocol/link/link_message.ts";
import { peer } from "../../mesh/peers.ts";
import { helloOf } from "./hellos.ts";

const QUERY = '{"type":"query_workers","request_id":"a","filters":{}}';
const ALIVE = '{"type":"job_alive"}';

function scene() {
  const clock = { at: 0, now: () => instant(clock.at) };
  const reasons: string[] = [];
  const said: string[] = [];
  const scene = { clock, reasons, said, unknown: 0 };
  return Object.assign(scene, {
    reader: new LinkReader(clock, () => scene.unknown++),
    link: {
      hello: helloOf("a"),
      bufferedBytes: 0,
      sendPaced: (text: string) => void said.push(text),
      close: (why: string) => void reasons.push(why),
    },
  });
}

const floods: [string, string, number][] = [
  ["keepalives", ALIVE, 100_000],
  ["queries with long answers", QUERY, 1_000],
  ["unknown messages", '{"type":"moon_phase"}', 100_000],
  ["unknown requests", '{"type":"moon_phase","request_id":"r1"}', 100_000],
  ["long messages", `{"type":"moon_phase","x":"${"x".repeat(900_000)}"}`, 1_000],
];
for (const [what, text, times] of floods) {
  Deno.test(`a machine that floods a worker with ${what} is blocked, and other machines are not`, () => {
    const { clock, reasons, reader, link } = scene();
    const eve = helloOf("e");
    let said = 0;
    while (reasons.length === 0 && said < times) {
      said++;
      reader.read(link, eve, text, readFromClient);
    }
    match(reasons[0] ?? "", /blocked for 10m/);
    ok(reader.rejectIfBlocked(link, eve));
    equal(reader.rejectIfBlocked(link, helloOf("a")), false);
    equal(reader.read(link, helloOf("a"), ALIVE, readFromClient)?.type, "job_alive");
    clock.at += 11 * MINUTE_MS;
    equal(reader.rejectIfBlocked(link, eve), false);
  });
}

Deno.test("the traffic of a normal room and a fast transfer stays within the limits", () => {
  const { clock, reasons, reader, link } = scene();
  const ann = helloOf("a");
  const credit = {
    type: "transfer_credit",
    job_id: "job-aaaaaaaa",
    purpose: "results",
    received_bytes: 1,
  };
  // Results at 250 MB/s, plus the queries of a whole room.
  for (let second = 0; second < 12; second++) {
    for (let index = 0; index < 1_000; index++) {
      reader.read(link, ann, JSON.stringify(credit), readFromClient);
    }
    for (let index = 0; index < 7; index++) reader.read(link, ann, QUERY, readFromClient);
    clock.at += SECOND_MS;
  }
  deepEqual(reasons, []);
});

Deno.test("a flood of one-byte pieces exceeds the budget, but 50,000 tiny files or a large one do not", () => {
  const { reasons, reader, link } = scene();
  const ann = helloOf("a");
  const eve = helloOf("e");
  for (let file = 0; file < 50_000; file++) ok(reader.admitsData(link, ann, 100));
  for (let piece = 0; piece < 500_000; piece++) ok(reader.admitsData(link, ann, 16_000));
  deepEqual(reasons, []);
  let pieces = 0;
  while (pieces < 1_000_000 && reader.admitsData(link, eve, 1)) pieces++;
  match(reasons[0] ?? "", /blocked for 10m/);
  ok(reader.rejectIfBlocked(link, eve));
});

Deno.test("unknown messages count toward the budget, and unknown requests get a reply", () => {
  const heard = scene();
  const { reasons, reader, link, said } = heard;
  const ann = helloOf("a");
  equal(reader.read(link, ann, '{"type":"moon_phase"}', readFromClient), undefined);
  deepEqual([said, heard.unknown], [[], 1]);
  equal(
    reader.read(link, ann, '{"type":"job_pause","request_id":"r1"}', readFromClient),
    undefined,
  );
  deepEqual(said.map((text) => JSON.parse(text)), [
    { type: "unknown_request", request_id: "r1", asked: "job_pause" },
  ]);
  deepEqual([reasons, heard.unknown], [[], 2]);
});

Deno.test("an invalid message closes the link without blocking the peer", () => {
  const { reasons, reader, link } = scene();
  equal(reader.read(link, helloOf("a"), '{"type":"job_start"}', readFromClient), undefined);
  match(reasons[0] ?? "", /Invalid message: /);
  equal(reader.rejectIfBlocked(link, helloOf("a")), false);
});

Deno.test("workers that share a key have separate budgets, but a flood from one blocks them all", () => {
  const { reasons, reader, link } = scene();
  const machine = helloOf("a");
  const ask = (index: number, times: number) => {
    const hello = { ...machine, role: "worker", peer_id: peer(`w${index}`) } as const;
    for (let asked = 0; asked < times; asked++) reader.read(link, hello, QUERY, readFromClient);
  };
  for (let index = 0; index < 31; index++) ask(index, 10);
  deepEqual(reasons, []);
  ask(0, 100);
  ok(reader.rejectIfBlocked(link, machine));
});
