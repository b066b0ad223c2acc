/** Tests that the API reference matches the server's schemas, with nothing missing or invented. */

import assert from "node:assert/strict";
import { fromServerSchema, toServerSchema } from "../../lib/protocol/signal/signal_message.ts";
import { refusalCodeSchema } from "../../lib/protocol/signal/refusal_code.ts";
import { HTTP_REFUSAL_CODES } from "../../signaling/guard/http_refusal.ts";
import { SIGNALING_LIMITS } from "../../signaling/guard/limits.ts";
import { ROUTES } from "../../signaling/http/route.ts";
import { Metrics } from "../../signaling/metrics/metrics.ts";
import { CLOSE_CODE } from "../../signaling/rooms/room_event.ts";

const REFERENCE = await Deno.readTextFile(
  new URL("../../docs/api_reference.md", import.meta.url),
);
/** The rows of all its tables. */
const ROWS = REFERENCE.split("\n").filter((line) => line.startsWith("| "));
/** Every word that it formats as inline code. */
const WORDS = new Set(
  [...REFERENCE.replace(/```.*?```/gs, "").matchAll(/`([^`]+)`/g)].flatMap(([, code = ""]) =>
    code.split(/[^A-Za-z0-9_]+/)
  ),
);

function assertNamed(what: string, names: Iterable<string>): void {
  const missing = [...names].filter((name) => !WORDS.has(name));
  assert.deepEqual(missing, [], `${what} that docs/api_reference.md does not name`);
}

Deno.test("api reference: every route has a row, and every message and refusal a name", () => {
  for (const { method, path } of ROUTES) {
    const pattern = new RegExp(`\\b${method.toUpperCase()}\\b[^|]*${path}\\b`);
    assert(ROWS.some((row) => pattern.test(row)), `${method} ${path}`);
  }
  const requests = toServerSchema.options.map(({ shape }) => shape.type.value);
  const answers = fromServerSchema.options.map(({ shape }) => shape.type.value);
  assertNamed("Messages", [...requests, ...answers]);
  assertNamed("Refusals", [...refusalCodeSchema.options, ...HTTP_REFUSAL_CODES]);
});

Deno.test("api reference: the row of each route has the statuses that it refuses with", () => {
  for (const { method, path, refusals } of ROUTES) {
    const pattern = new RegExp(`\\b${method.toUpperCase()}\\b[^|]*${path}\\b(?!-)`);
    const told = ROWS.find((row) => pattern.test(row))?.split("|").at(-2)?.trim() ?? "";
    assert.equal(told, refusals.toSorted().join(" "), `${method} ${path}`);
  }
});

Deno.test("api reference: no refusal is made up", () => {
  const codes = new Set<string>([...refusalCodeSchema.options, ...HTTP_REFUSAL_CODES]);
  const invented = [...WORDS].filter((word) =>
    /^(?!SLEAP_RTC_)[A-Z]+(_[A-Z]+)+$/.test(word) && !codes.has(word)
  );
  assert.deepEqual(invented, []);
});

Deno.test("api reference: the row or section of each request names its fields", () => {
  for (const { shape } of toServerSchema.options) {
    const type = shape.type.value;
    const row = ROWS.find((line) => line.split("|")[1]?.includes(`\`${type}\``));
    assert(row !== undefined, `a row of ${type}`);
    const fields = Object.keys(shape).filter((name) => !["type", "request_id"].includes(name));
    const text = REFERENCE.split("\n### ").find((part) => part.startsWith(`\`${type}\`\n`)) ?? row;
    for (const field of fields) assert(text.includes(field), `${field} of ${type}`);
  }
});

Deno.test("api reference: every field of the welcome and every close code is there", () => {
  const welcome = fromServerSchema.options.find(({ shape }) =>
    shape.type.value === "registered_auth"
  );
  assertNamed("Fields", Object.keys(welcome?.shape ?? {}).filter((name) => name !== "type"));
  const told = /^Close codes: ([\s\S]+?)\n\n/m.exec(REFERENCE)?.[1] ?? "";
  for (const code of Object.values(CLOSE_CODE)) assert(told.includes(String(code)), String(code));
});

Deno.test("api reference: every metric has a row", async () => {
  const counts = { rooms: 0, registryRooms: 0, workers: 0, clients: 0, sockets: 0 };
  const text = await new Metrics().text({
    ...counts,
    bufferedBytes: 0,
    relayedLinks: 0,
    servers: 1,
  });
  const names = [...text.matchAll(/^# TYPE (?:sleap_rtc_)?(\w+)/gm)].map(([, name = ""]) => name);
  assert(names.length > 20);
  assertNamed("Metrics", names);
});

Deno.test("api reference: the documented limits are the enforced ones", () => {
  const text = /\n## Limits\n([^]+?)\n## /.exec(REFERENCE)?.[1]?.replace(/\s+/g, " ") ?? "";
  const limits = SIGNALING_LIMITS;
  const count = (value: number) => value.toLocaleString("en");
  const rate = ({ capacity, perSecond }: typeof limits.frames, what: string) =>
    `${count(capacity)} ${what}, then ${perSecond}/s`;
  for (
    const stated of [
      rate(limits.frames, "frames"),
      rate(limits.openings, "new sockets"),
      rate(limits.requests, "requests"),
      rate(limits.creations, "sign-ins and new rooms"),
      `${limits.registerMs / 1_000} s to register`,
      `${limits.requestMs / 1_000} s for a request to arrive`,
      `a ping every ${limits.pingIntervalMs / 1_000} s`,
      `after ${limits.silenceMs / 1_000} s of silence`,
      `${count(limits.socketsPerAddressMax)} open sockets`,
      `${limits.authFailures.capacity} wrong tokens`,
      `${limits.pendingPerAddressMax} pending connections`,
      ...[limits.relaysPerRoomMax, limits.relaysPerAddressMax, limits.relaysMax]
        .map((links) => `${count(links)} relayed links`),
    ]
  ) assert(text.includes(stated), stated);
});
