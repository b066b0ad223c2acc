/** Tests each custom lint rule on valid and invalid code. */

import { deepEqual } from "node:assert/strict";
import { FOLDERS } from "../../scripts/lint/folders.ts";
import plugin from "../../scripts/lint/plugin.ts";

interface Case {
  readonly path: string;
  readonly source: string;
}

const OPENING = "/** Knows this. Does not know that. */\n\n";

function caseOf(path: string, source: string): Case {
  return { path, source: OPENING + source };
}

/** Returns the distinct rules that `source` violates at `path`. */
function broken({ path, source }: Case): string[] {
  return [...new Set(Deno.lint.runPlugin(plugin, path, source).map((found) => found.id))];
}

/**
 * Registers a test that `rule` accepts every source in `kept` and reports every source in `breaks`.
 */
function testRule(
  rule: string,
  { kept, breaks }: { readonly kept: readonly Case[]; readonly breaks: readonly Case[] },
): void {
  Deno.test(`house/${rule}`, () => {
    for (const item of kept) deepEqual(broken(item), [], `${item.path}: ${item.source}`);
    for (const item of breaks) {
      deepEqual(broken(item), [`house/${rule}`], `${item.path}: ${item.source}`);
    }
  });
}

testRule("layers", {
  kept: [
    caseOf("main.ts", 'import { run } from "./lib/cli/program.ts";'),
    caseOf("lib/cli/worker.ts", 'import { a } from "../worker/runner.ts";'),
    caseOf("lib/cli/setup/server_start.ts", 'import { a } from "../../../signaling/app.ts";'),
    caseOf("lib/cli/cleanup_cognito.ts", 'const a = await import("../../signaling/a.ts");'),
    caseOf("lib/remote/room/session.ts", 'import type { Link } from "../../net/link/link.ts";'),
    caseOf("lib/mesh/node.ts", 'import { a } from "./election.ts";'),
    caseOf("lib/mesh/node.ts", 'import type { PeerId } from "../base/id.ts";'),
    caseOf(
      "lib/protocol/name/version.ts",
      'import m from "../../../deno.json" with { type: "json" };',
    ),
    caseOf("lib/protocol/name/name.ts", 'import { z } from "zod";'),
    caseOf("signaling/rooms/rooms.ts", 'import { a } from "../../lib/protocol/name/name.ts";'),
    caseOf("signaling/store/sqlite.ts", 'import { a } from "./store.ts";'),
    caseOf("signaling/server.ts", 'import { a } from "../lib/os/disk/a.ts";'),
    caseOf("tests/mesh/node_test.ts", 'import { a } from "../../lib/mesh/node.ts";'),
    caseOf("tests/scripts/demo_test.ts", 'import { a } from "../../scripts/demo.ts";'),
    caseOf("scripts/bench/demo.ts", 'import { a } from "../../tests/suites/system/harness/a.ts";'),
    caseOf("scripts/demo.ts", 'import { a } from "./compile/a.ts";'),
    caseOf("scripts/demo.ts", 'const name = "x"; await import(name);'),
    caseOf("lib/worker/runner.ts", 'import { a } from "./jobs/a.ts";'),
    caseOf("lib/worker/jobs/a.ts", 'import { a } from "../trainer/b.ts";'),
    caseOf("lib/sleap/labels/archive/a.ts", 'import { a } from "../b.ts";'),
    caseOf("lib/client/submit/a.ts", 'import { a } from "../../remote/run/b.ts";'),
    caseOf("lib/sleap/labels/a.ts", 'import { a } from "../../os/b.ts";'),
    caseOf("lib/worker/core/slot/a.ts", 'import { a } from "../../../sleap/runner/b.ts";'),
    caseOf("signaling/http/a.ts", 'import { a } from "../guard/b.ts";'),
  ],
  breaks: [
    caseOf("lib/os/a.ts", 'import { a } from "../worker/jobs/b.ts";'),
    caseOf("lib/client/submit/a.ts", 'import { a } from "../../cli/terminal/b.ts";'),
    caseOf("lib/sleap/labels/a.ts", 'import { a } from "../../files/jobs/b.ts";'),
    caseOf("lib/sleap/config/a.ts", 'import { a } from "../runner/b.ts";'),
    caseOf("lib/os/a.ts", 'import { a } from "../sleap/labels/b.ts";'),
    caseOf("lib/remote/run/a.ts", 'import { a } from "../../planning/b.ts";'),
    caseOf("lib/web/a.ts", 'import { a } from "../cli/terminal/b.ts";'),
    caseOf("lib/worker/gpu/a.ts", 'import type { A } from "../trainer/b.ts";'),
    caseOf("lib/worker/jobs/a.ts", 'import { a } from "../b.ts";'),
    caseOf("lib/remote/room/a.ts", 'const a = await import("../run/b.ts");'),
    caseOf("lib/cli/stuff/a.ts", 'import { a } from "../terminal/b.ts";'),
    caseOf("main.ts", 'import { a } from "./lib/worker/runner.ts";'),
    caseOf("lib/cli/worker.ts", 'import { a } from "../../signaling/app.ts";'),
    caseOf("lib/worker/runner.ts", 'const app = await import("../../signaling/app.ts");'),
    caseOf("lib/net/link/link.ts", 'export { a } from "../../worker/runner.ts";'),
    caseOf("lib/mesh/node.ts", 'import type { Job } from "../worker/core/job.ts";'),
    caseOf("lib/keeper/a.ts", 'type A = import("../worker/jobs/b.ts").A;'),
    caseOf("lib/files/a.ts", 'export * from "../client/session.ts";'),
    caseOf("lib/protocol/name/name.ts", 'import { a } from "../../mesh/node.ts";'),
    caseOf("lib/base/id.ts", 'import { z } from "zod";'),
    caseOf("lib/base/id.ts", 'import { a } from "../protocol/name.ts";'),
    caseOf("lib/worker/runner.ts", 'import { a } from "../../tests/world.ts";'),
    caseOf("lib/worker/runner.ts", 'import { a } from "../../main.ts";'),
    caseOf("lib/worker/runner.ts", "export const load = (name: string) => import(name);"),
    caseOf("lib/stuff/thing.ts", 'import { a } from "../base/id.ts";'),
    caseOf("signaling/app.ts", 'import { a } from "../lib/mesh/node.ts";'),
    caseOf("signaling/app.ts", 'import { a } from "../lib/os/a.ts";'),
    caseOf("signaling/app.ts", 'import { a } from "../scripts/demo.ts";'),
    caseOf("scripts/demo.ts", 'import { a } from "../tests/suites/system/harness/a.ts";'),
    caseOf("scripts/compile/a.ts", 'const a = await import("../../tests/support/a.ts");'),
    caseOf("tests/suites/system/a_test.ts", 'import { a } from "../../../scripts/demo.ts";'),
    caseOf(
      "tests/suites/system/harness/a.ts",
      'import type { A } from "../../../../scripts/bench/a.ts";',
    ),
  ],
});

Deno.test("house/layers: each folder may import only lower layers", () => {
  for (const [layer, folders] of Object.entries(FOLDERS)) {
    const names = Object.keys(folders);
    for (const [folder, below] of Object.entries(folders)) {
      const lower = names.slice(names.indexOf(folder) + 1);
      deepEqual(below.filter((name) => !lower.includes(name)), [], `${layer}/${folder}`);
    }
  }
});

// Other files' imports come from the real sources: `slot.ts` imports `slot_state.ts`, and
// `rooms.ts` indirectly imports `expiry.ts`.
testRule("circles", {
  kept: [
    caseOf("lib/worker/core/slot/slot.ts", 'import { a } from "./slot_state.ts";'),
    caseOf("lib/worker/core/slot/new.ts", 'import { a } from "./slot.ts";'),
    caseOf("tests/suites/sim/a.ts", 'import { a } from "./a.ts";'),
  ],
  breaks: [
    caseOf("lib/worker/core/slot/slot_state.ts", 'import { a } from "./slot.ts";'),
    caseOf("lib/worker/core/slot/slot_state.ts", 'import type { A } from "./slot.ts";'),
    caseOf("lib/worker/core/output/pace.ts", 'export { a } from "./pace.ts";'),
    caseOf("signaling/rooms/expiry.ts", 'import { a } from "./rooms.ts";'),
  ],
});

testRule("purity", {
  kept: [
    "export type Later = Promise<Date>;",
    "export function later(wait: () => Promise<void>): Promise<void> { return wait(); }",
    "export interface Port { readonly process: string; fetch(): void }",
    "export const of = (port: { fetch(): void }) => port.fetch();",
    "export const named = { process: 1, Date: 2 };",
    "export class Made { fetch(): void {} readonly process = 1; }",
    "export type Clock = typeof Date;",
    "export const half = (a: number) => Math.floor(a / 2);",
    'import { z } from "zod"; export const text = z.string();',
  ].map((source) => caseOf("lib/mesh/node.ts", source)).concat([
    caseOf("lib/net/link/dial.ts", "export const now = () => Date.now();"),
    caseOf(
      "signaling/socket/socket.ts",
      "export async function a(): Promise<void> { await fetch('/'); }",
    ),
  ]),
  breaks: [
    "export const now = () => Date.now();",
    "export const now = () => performance.now();",
    "export const now = () => new Date();",
    "export const now = Date as unknown;",
    "export const make = { Date };",
    "export const random = () => Math.random();",
    "export const { random } = Math;",
    'export const random = Math["random"];',
    "export const id = () => crypto.randomUUID();",
    'import { randomBytes } from "node:crypto"; export const a = randomBytes;',
    'import { setTimeout as wait } from "node:timers/promises"; export const a = wait;',
    "setTimeout(() => {}, 1);",
    "setInterval(() => {}, 1);",
    "queueMicrotask(() => {});",
    "export const later = Promise.resolve();",
    "export const later = () => new Promise<void>(() => {});",
    "export async function later(): Promise<void> {}",
    "export const later = async () => {};",
    "export class Made { async later(): Promise<void> {} }",
    "await 1;",
    "for await (const a of []) a;",
    'export const socket = () => new WebSocket("ws://a");',
    'export const get = () => fetch("http://a");',
    "export const cores = () => Deno.args;",
    "export const cores = () => process.argv;",
    "export const escape = () => globalThis;",
    'export const load = () => import("./b.ts");',
  ].flatMap((source) =>
    [
      "lib/mesh/node.ts",
      "lib/worker/core/job.ts",
      "lib/files/core/plan.ts",
      "lib/sleap/config/a.ts",
      "lib/sleap/runner/a.ts",
    ].map((path) => caseOf(path, source))
  ).concat(
    caseOf("lib/base/time.ts", "export const now = () => Date.now();"),
    caseOf("lib/keeper/core/a.ts", 'import { a } from "../../os/clock.ts";'),
  ),
});

testRule("job-api", {
  kept: [
    caseOf("lib/cli/a.ts", 'import { Room } from "../api/room.ts";'),
    caseOf("lib/cli/a.ts", 'import { a } from "../client/view/a.ts";'),
    caseOf("lib/cli/a.ts", 'import { a } from "../keeper/core/a.ts";'),
    caseOf("lib/web/a.ts", 'import type { A } from "../client/tasks/a.ts";'),
    caseOf("lib/api/job.ts", 'import { a } from "../client/tasks/a.ts";'),
    caseOf("lib/cli/a.ts", 'import { a } from "../remote/room/a.ts";'),
    caseOf("lib/drop_in/a.ts", 'import { a } from "../planning/a.ts";'),
  ],
  breaks: [
    caseOf("lib/cli/a.ts", 'import { a } from "../client/follow/a.ts";'),
    caseOf("lib/cli/a.ts", 'import { a } from "../client/a.ts";'),
    caseOf("lib/cli/a.ts", 'import { a } from "../client/new_folder/a.ts";'),
    caseOf("lib/cli/a.ts", 'import { a } from "../planning/a.ts";'),
    caseOf("lib/web/a.ts", 'import { a } from "../remote/monitor/a.ts";'),
    caseOf("lib/drop_in/a.ts", 'import { a } from "../results/a.ts";'),
    caseOf("lib/cli/drop_in/a.ts", 'import { a, type B } from "../../remote/run/a.ts";'),
    caseOf("lib/cli/a.ts", 'export const a = () => import("../keeper/a.ts");'),
    caseOf("lib/web/a.ts", 'export { a } from "../client/tasks/a.ts";'),
  ],
});

testRule("doors", {
  kept: [
    caseOf("lib/mesh/replica/automerge.ts", 'import * as A from "@automerge/automerge/slim";'),
    caseOf(
      "lib/net/link/webrtc/native_library.ts",
      'export const load = () => import("node-datachannel");',
    ),
    caseOf("lib/protocol/name/identity.ts", 'import { base32nopad } from "@scure/base";'),
    caseOf("tests/rtc/werift_test.ts", 'import { RTCPeerConnection } from "werift";'),
    caseOf("scripts/bench/registry.ts", 'import * as A from "@automerge/automerge/slim";'),
  ],
  breaks: [
    caseOf("lib/mesh/registry.ts", 'import * as A from "@automerge/automerge";'),
    caseOf("lib/net/link/lifecycle/link.ts", 'import type { RTCPeerConnection } from "werift";'),
    caseOf(
      "lib/net/link/lifecycle/link.ts",
      'export const load = () => import("node-datachannel");',
    ),
    caseOf("lib/net/link/lifecycle/link.ts", 'type Peer = import("werift").RTCPeerConnection;'),
    caseOf("lib/cli/train.ts", 'import { read } from "@talmolab/sleap-io.js/lite";'),
    caseOf("signaling/app.ts", 'export { jwtVerify } from "jose";'),
    caseOf("signaling/app.ts", 'import { S3Client } from "@aws-sdk/client-s3";'),
  ],
});

testRule("file-name", {
  kept: [
    caseOf("lib/base/seeded_random.ts", ""),
    caseOf("tests/mesh/node_test.ts", ""),
    caseOf("signaling/web/dashboard.d.ts", ""),
  ],
  breaks: [
    caseOf("lib/base/seededRandom.ts", ""),
    caseOf("lib/base/seeded-random.ts", ""),
    caseOf("lib/base/utils.ts", ""),
    caseOf("lib/net/link/types.ts", ""),
    caseOf("tests/helpers/world.ts", ""),
    caseOf("scripts/common.ts", ""),
  ],
});

testRule("opening-sentence", {
  kept: [
    caseOf("lib/base/id.ts", "export const a = 1;"),
    { path: "main.ts", source: "#!/usr/bin/env -S deno run\n/** Starts it all. */\n\nrun();" },
    { path: "tests/a_test.ts", source: "export const a = 1;" },
  ],
  breaks: [
    { path: "lib/base/id.ts", source: "export const a = 1;" },
    { path: "lib/base/id.ts", source: "// Knows ids.\n\nexport const a = 1;" },
    { path: "lib/base/id.ts", source: "/** A docstring. */\nexport const a = 1;" },
    { path: "signaling/app.ts", source: "/** @module */\n\nexport const a = 1;" },
    { path: "signaling/app.ts", source: 'import { z } from "zod";\n\n/** Late. */\n\nz.string();' },
  ],
});

testRule("no-console", {
  kept: [
    caseOf(
      "lib/cli/discover.ts",
      'export const say = (out: { write(a: string): void }) => out.write("");',
    ),
    caseOf("scripts/demo.ts", 'console.log("a");'),
    caseOf("tests/a_test.ts", 'console.log("a");'),
  ],
  breaks: [
    caseOf("lib/cli/discover.ts", 'console.log("a");'),
    caseOf("signaling/app.ts", 'console.error("a");'),
    caseOf("main.ts", 'console.error("a");'),
  ],
});

testRule("no-doubt", {
  kept: [
    caseOf(
      "lib/net/link/lifecycle/link.ts",
      '/** What todo lists are. */ export const a = "TODO";',
    ),
  ],
  breaks: [
    caseOf("lib/net/link/lifecycle/link.ts", "// TODO: later\n"),
    caseOf("tests/a_test.ts", "/* FIXME */"),
    caseOf("scripts/demo.ts", "/** Works. XXX not always */\nexport const a = 1;"),
  ],
});

testRule("plain-messages", {
  kept: [
    caseOf("lib/cli/train.ts", 'fail("Unexpected argument. Remove it.");'),
    caseOf("lib/cli/train.ts", "/Expected HTTP/.test(message);"),
    caseOf("tests/a_test.ts", 'fail("Expected a room, got none");'),
  ],
  breaks: [
    caseOf("lib/cli/train.ts", 'fail("Expected a room");'),
    caseOf("lib/cli/train.ts", "fail(`Error: Expected ${wanted}`);"),
    caseOf("signaling/app.ts", "fail(`${wanted}, got ${found}`);"),
  ],
});

testRule("no-empty-catch", {
  kept: [
    caseOf("lib/net/link/lifecycle/link.ts", "try { go(); } catch (error) { log(error); }"),
    caseOf("lib/net/link/lifecycle/link.ts", "go().catch((error: unknown) => log(error));"),
  ],
  breaks: [
    caseOf("lib/net/link/lifecycle/link.ts", "try { go(); } catch { /* never happens */ }"),
    caseOf("tests/a_test.ts", "try { go(); } catch (error) {} finally { end(); }"),
    caseOf("signaling/app.ts", "go().catch(() => {});"),
    caseOf("signaling/app.ts", "go().catch(function () {});"),
  ],
});

testRule("no-cast", {
  kept: [
    caseOf("lib/net/link/lifecycle/link.ts", "export const a = JSON.parse(text) as unknown;"),
    caseOf("lib/net/link/lifecycle/link.ts", "const a: unknown = JSON.parse(text); read(a);"),
    caseOf("lib/net/link/lifecycle/link.ts", "export const a = [1, 2] as const;"),
    caseOf("lib/net/link/lifecycle/link.ts", "export const a = schema.parse(JSON.parse(text));"),
    caseOf("tests/a_test.ts", "export const a = JSON.parse(text) as Message;"),
  ],
  breaks: [
    caseOf("lib/net/link/lifecycle/link.ts", "export const a = JSON.parse(text) as Message;"),
    caseOf("lib/net/link/lifecycle/link.ts", "export const a = <Message>JSON.parse(text);"),
    caseOf("signaling/app.ts", "export const a = await request.json() as Message;"),
    caseOf("signaling/app.ts", "export const a = (await request.json()) as Message;"),
    caseOf("lib/net/link/lifecycle/link.ts", "export const a: Message = JSON.parse(text);"),
    caseOf("lib/net/link/lifecycle/link.ts", "export const a = b as any;"),
    caseOf("lib/net/link/lifecycle/link.ts", "export const a = b as never;"),
    caseOf("lib/net/link/lifecycle/link.ts", "export const a = b as unknown as Message;"),
  ],
});

testRule("absence", {
  kept: [
    caseOf("lib/os/disk/existence.ts", 'import { existsSync } from "node:fs";'),
    caseOf("tests/os/a_test.ts", 'import { existsSync } from "node:fs";'),
  ],
  breaks: [
    caseOf("lib/keeper/a.ts", 'import { existsSync as has } from "node:fs";'),
    caseOf("signaling/a.ts", 'import fs from "node:fs"; fs.existsSync("a");'),
  ],
});

testRule("platform-calls", {
  kept: [
    caseOf("lib/os/platform/renaming.ts", "await Deno.rename(a, b);"),
    caseOf("lib/keeper/store.ts", "await store.lock(jobId);"),
    caseOf("tests/a_test.ts", "await Deno.symlink(a, b);"),
  ],
  breaks: [
    caseOf("lib/keeper/store.ts", "await Deno.rename(a, b);"),
    caseOf("lib/keeper/store.ts", "await Deno.symlink(a, b);"),
    caseOf("signaling/app.ts", "await file.tryLock(true);"),
  ],
});

testRule("import-map", {
  kept: [
    caseOf(
      "lib/net/link/lifecycle/link.ts",
      'import { z } from "zod"; import { a } from "node:path";',
    ),
  ],
  breaks: [
    caseOf("lib/net/link/lifecycle/link.ts", 'import { z } from "npm:zod@4";'),
    caseOf("tests/a_test.ts", 'import { equal } from "jsr:@std/assert";'),
    caseOf("scripts/demo.ts", 'const a = await import("https://example.org/a.ts");'),
  ],
});

Deno.test("a violation says what was expected, what was found and what to do", () => {
  const source = OPENING + 'import { a } from "../worker/core/job.ts";';
  deepEqual(
    Deno.lint.runPlugin(plugin, "lib/mesh/node.ts", source).map(({ message, hint }) => ({
      message,
      hint,
    })),
    [{
      message: "lib/mesh may not import lib/worker/core/job.ts",
      hint: "Imports point down: move what is needed down, or pass it in from above",
    }],
  );
});

testRule("plain-statements", {
  kept: [
    caseOf("lib/os/a.ts", "const [a, b] = pair;"),
    caseOf("lib/os/a.ts", "const [first] = [...failed, ...cancelled];"),
    caseOf("lib/os/a.ts", "[a, b] = [b, a];"),
    caseOf("lib/os/a.ts", "const a = { ...b, ...(c && { c }) };"),
  ],
  breaks: [
    caseOf("lib/os/a.ts", "const [a, b] = [x, y];"),
    caseOf("tests/a_test.ts", "for (let [a, b] = [0, 1];;) f(a, b);"),
    caseOf("lib/os/a.ts", "const a = { ...{ b, c }, d };"),
  ],
});
