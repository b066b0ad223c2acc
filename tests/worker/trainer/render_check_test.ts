/** Tests that a worker finds out whether its Python can render videos. */

import { equal, match } from "node:assert/strict";
import { join } from "node:path";
import { RenderCheck } from "../../../lib/worker/trainer/render_check.ts";
import { withFolder } from "../../support/condition.ts";

Deno.test({
  name: "a Python that cannot render is asked once, and its fault comes with the remedy",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const check = new RenderCheck();
      const faultOf = async (name: string, script: string) => {
        await Deno.writeTextFile(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
        return await check.faultOf(join(folder, name), { programs: {} });
      };
      const failing = (error: string) => `echo Traceback >&2; echo '${error}' >&2; exit 1`;
      equal(await faultOf("able", "echo a warning >&2"), undefined);
      equal(await faultOf("able", "exit 1"), undefined);
      match(
        await faultOf("headless", failing("ImportError: libEGL.so.1: cannot open")) ?? "",
        /cannot render videos \(ImportError: libEGL.*install libegl1.*remove --export mp4/,
      );
      match(await faultOf("old", failing("ImportError: render_video")) ?? "", /newer sleap-nn/);
      match(
        await check.faultOf(join(folder, "absent"), { programs: {} }) ?? "",
        /cannot render videos/,
      );
    }),
});
