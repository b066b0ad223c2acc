/**
 * Tests the handover messages of `--detach`, and locking between commands and the background
 * process.
 */

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import type { JobHandOver } from "../../../lib/client/tasks/hand_over.ts";
import { backgroundPid, becomeBackground } from "../../../lib/downloader/launch.ts";
import { isTakenOver, takeOver, tryWork } from "../../../lib/downloader/locks.ts";
import {
  type PendingDownload,
  PendingDownloads,
} from "../../../lib/downloader/pending_downloads.ts";
import { handOverNotes } from "../../../lib/cli/detach/hand_over_text.ts";
import { taskIdIn } from "../../../lib/protocol/job/task.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { INFO } from "../../keeper/core/tasks.ts";
import { idOf } from "../../pool/core/members.ts";
import { withFolder } from "../../support/condition.ts";

const room = {
  server: "http://127.0.0.1",
  roomId: roomIdSchema.parse("yhqssgzh3s4f"),
  token: "token",
  secret: "secret",
};
const DOWNLOAD: PendingDownload = {
  version: 1,
  created_at_ms: 0,
  job_id: INFO.id,
  link: { room, rtc: "auto", iceServers: [] },
  reattach_ms: 0,
  log: { path: "log", json: false, verbose: false, level: "warning" },
};

Deno.test("detach: the computer may be switched off only if workers keep every task", () => {
  const lines = (info: Partial<JobHandOver>) =>
    handOverNotes({
      tasks: 5,
      safe: 5,
      replicated: 0,
      keepers: [idOf("a")],
      isStarted: false,
      refusal: undefined,
      obstacle: undefined,
      ...info,
    }).map(({ text, kind }) => kind === "detail" ? `(${text})` : text);
  deepEqual(lines({ replicated: 2 }), [
    "Detached. You can switch this computer off.",
    "(Stored on a. Only 2 of 5 tasks have a second copy.)",
  ]);
  deepEqual(lines({ safe: 3, obstacle: "the disk is full." }), [
    "Detached, but workers have stored 3 of 5 tasks: the disk is full.",
    "(Stored on a. There is no second copy.)",
    "Keep this computer on: its background process runs the rest.",
  ]);
  deepEqual(lines({ tasks: 1, safe: 0, keepers: [], obstacle: "the workers are draining" }), [
    "Detached, but no worker has stored the job: the workers are draining.",
    "Keep this computer on: its background process runs the job.",
  ]);
});

Deno.test("detach: there is one background process, and its ID ends with it", () =>
  withFolder(async (home) => {
    const downloads = new PendingDownloads(home);
    {
      using first = await becomeBackground(downloads);
      ok(first);
      equal(await becomeBackground(downloads), undefined);
      equal(await backgroundPid(downloads), Deno.pid);
    }
    equal(await backgroundPid(downloads), undefined);
  }));

Deno.test("detach: taking over one task waits until the background process releases its job", () =>
  withFolder(async (home) => {
    const downloads = new PendingDownloads(home);
    const work = await tryWork(downloads, DOWNLOAD);
    await downloads.write("1-1", DOWNLOAD);
    let isTaken = false;
    const taking = takeOver(downloads, [taskIdIn(INFO.id, 2)]).finally(() => isTaken = true);
    while (!await isTakenOver(downloads, DOWNLOAD)) equal(isTaken, false);
    work?.[Symbol.dispose]();
    {
      using _taken = await taking;
      equal(await tryWork(downloads, DOWNLOAD), undefined);
    }
    using again = await tryWork(downloads, DOWNLOAD);
    ok(again);
  }));

Deno.test("detach: a download from a later release stays, and hides no other", () =>
  withFolder(async (home) => {
    const downloads = new PendingDownloads(home);
    await Deno.mkdir(downloads.folder);
    await downloads.write("2-2", DOWNLOAD);
    await Deno.writeTextFile(join(downloads.folder, "1-1.json"), `{"version":2}`);
    await rejects(downloads.read("1-1"), /Cannot read .*1-1\.json/);
    deepEqual([...await downloads.all()], [["2-2", DOWNLOAD]]);
    deepEqual(await downloads.names(), ["1-1", "2-2"]);
  }));
