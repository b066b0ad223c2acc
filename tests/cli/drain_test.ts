/** Tests how `drain` finds a worker's folder, and what it prints. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { enter } from "../../lib/cli/dispatch.ts";
import { loadIdentity } from "../../lib/settings/credentials.ts";
import { fakeIo } from "./fake_io.ts";

Deno.test("drain accepts a worker's name or full ID, and supports --json", async () => {
  const home = await Deno.makeTempDir();
  try {
    const workerId = (await loadIdentity(home)).peerIdOf("small");
    const folder = join(home, "workers", workerId);
    await Deno.mkdir(folder, { recursive: true });
    const drain = async (...args: string[]) => {
      const io = fakeIo({ env: { SLEAP_RTC_HOME: home } });
      return { code: await enter(["drain", ...args], io), text: io.outLines.join("\n"), io };
    };
    for (const name of ["small", workerId]) {
      const begun = await drain("--name", name, "--reason", "A new driver", "--json");
      equal(begun.code, 0, begun.io.errLines.join());
      deepEqual(JSON.parse(begun.text), { folder, takes_jobs: false, reason: "A new driver" });
      const over = await drain("--name", name, "--end", "--json");
      deepEqual(JSON.parse(over.text), { folder, takes_jobs: true, reason: null });
    }
    const other = await drain("--name", "large", "--json");
    equal(other.code, 2);
    match(JSON.parse(other.text).message, /No worker folder found at .*large-/);
  } finally {
    await Deno.remove(home, { recursive: true });
  }
});
