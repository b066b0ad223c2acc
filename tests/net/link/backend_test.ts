/** Tests which WebRTC backend is selected, and the reason that is logged. */

import { deepEqual, equal, rejects } from "node:assert/strict";
import { type LogFields, SILENT_LOG } from "../../../lib/base/log.ts";
import type { LinkBackend, WebRtcName } from "../../../lib/net/link/lifecycle/link.ts";
import {
  type BackendLoaders,
  selectBackend,
  selectMeshBackend,
} from "../../../lib/net/link/webrtc/backend.ts";

function backend(name: WebRtcName): LinkBackend {
  return {
    name,
    create: () => {
      throw new Error("Expected no link to be made");
    },
    dispose: () => Promise.resolve(),
  };
}

const both: BackendLoaders = {
  native: () => Promise.resolve(backend("native")),
  werift: () => Promise.resolve(backend("werift")),
  threadFault: () => Promise.resolve(undefined),
};
const broken: BackendLoaders = {
  ...both,
  native: () => Promise.reject(new Error("GLIBC_2.30 not found")),
};

async function choose(choice: "auto" | WebRtcName, loaders: BackendLoaders) {
  const notices: LogFields[] = [];
  const log = {
    write: (_level: string, _message: string, fields: LogFields = {}) => notices.push(fields),
  };
  const { name } = await selectBackend(choice, log, loaders);
  equal(notices.length, 1);
  return { name, why: notices[0]?.["why"] };
}

Deno.test("auto selects native if it loads and werift otherwise, and logs why", async () => {
  deepEqual(await choose("auto", both), {
    name: "native",
    why: "it is the fastest available",
  });
  deepEqual(await choose("auto", broken), {
    name: "werift",
    why: "the native library cannot be loaded: GLIBC_2.30 not found",
  });
});

Deno.test("auto selects werift if the native threads do not fit, and logs why", async () => {
  const limited = { ...both, threadFault: () => Promise.resolve("too many threads") };
  deepEqual(await choose("auto", limited), { name: "werift", why: "too many threads" });
  equal((await choose("native", limited)).name, "native");
});

Deno.test("an explicitly chosen backend is used", async () => {
  equal((await choose("native", both)).name, "native");
  equal((await choose("werift", broken)).name, "werift");
});

Deno.test("choosing native when it cannot load fails with the cause and the next step", async () => {
  await rejects(choose("native", broken), (error: Error) => {
    equal(
      error.message,
      "Cannot load the native WebRTC library: GLIBC_2.30 not found. " +
        "Use --rtc auto or --rtc werift.",
    );
    return error.cause instanceof Error;
  });
});

Deno.test("the mesh uses werift unless native is requested", async () => {
  const cases = [
    ["auto", both, "werift"],
    ["auto", broken, "werift"],
    ["werift", both, "werift"],
    ["native", both, "native"],
  ] as const;
  for (const [choice, loaders, name] of cases) {
    const selected = await selectBackend(choice, SILENT_LOG, loaders);
    equal((await selectMeshBackend(choice, selected, SILENT_LOG, loaders)).name, name, choice);
  }
});
