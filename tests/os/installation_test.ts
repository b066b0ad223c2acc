/** Tests whether a running worker detects an upgrade, for each kind of installation. */

import { equal, match } from "node:assert/strict";
import { join } from "node:path";
import { watchInstallation } from "../../lib/os/installation.ts";

for (
  const [form, name, text, isNoticed] of [
    ["binary", "program", "version 2.0", true],
    ["binary", "program", undefined, true],
    ["script", "main.js", "version 2", true],
    ["script", "main.js", undefined, true],
    ["script", "main.js", "version 1", false],
    ["script", "program", undefined, true],
    ["script", "program", "another Deno", false],
  ] as const
) {
  const outcome = isNoticed ? "stops" : "continues";
  Deno.test(`upgrade: a ${form} worker ${outcome} if ${name} is ${text ?? "removed"}`, async () => {
    const folder = await Deno.makeTempDir({ prefix: "sleap-rtc-upgrade-" });
    try {
      const executable = join(folder, "program");
      const entry = join(folder, "main.js");
      for (const path of [executable, entry]) await Deno.writeTextFile(path, "version 1");
      const notice = await watchInstallation({ form, executable, entry });
      equal(await notice(), undefined);
      await Deno.remove(join(folder, name));
      if (text !== undefined) await Deno.writeTextFile(join(folder, name), text);
      if (isNoticed) match(await notice() ?? "", /must be restarted/);
      else equal(await notice(), undefined);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  });
}
