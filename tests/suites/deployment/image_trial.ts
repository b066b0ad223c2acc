/** Builds the Containerfile with buildah, on a local Debian instead of a registry's, and runs the demo in it. */

import assert from "node:assert/strict";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { Program } from "../../../lib/demo/lab/program.ts";
import { withFolder } from "../../support/condition.ts";
import { LONG_HANG_MS } from "../system/harness/condition.ts";
import { endsWith } from "../system/harness/stage.ts";
import { given, REPOSITORY } from "./deployment.ts";

/** buildah keeps locks and a cache in these folders, whatever its options say. */
const PRIVATE_MOUNTS =
  'for path in /run/lock /var/cache /var/lib; do mount -t tmpfs tmpfs $path || exit; done; exec "$@"';

Deno.test("the Containerfile builds an image that runs the demo without root", () =>
  withFolder(async (cwd) => {
    const buildah = async (...args: string[]) => {
      const program = new Program({
        within: ["unshare", "--mount", "sh", "-c", PRIVATE_MOUNTS, "sh"],
        bin: "buildah",
        args: [`--root=${cwd}/images`, `--runroot=${cwd}/run`, "--storage-driver=vfs", ...args],
        env: { BUILDAH_ISOLATION: "chroot", TMPDIR: cwd },
        cwd,
      });
      return (await endsWith(program, 0, LONG_HANG_MS)).stdout.trim();
    };
    await buildah("from", "--name=base", "scratch");
    await buildah("add", "base", given("TEST_DEBIAN_ROOT"), "/");
    await buildah("commit", "--rm", "base", "docker.io/library/debian:12-slim");
    const context = join(cwd, "context");
    await cp(given("TEST_RELEASE"), join(context, "dist"), { recursive: true });
    await cp(join(REPOSITORY, "install.sh"), join(context, "install.sh"));
    const file = join(REPOSITORY, "deploy/Containerfile");
    await buildah("build", "--pull-never", `--file=${file}`, "--tag=sleap-rtc", context);

    await buildah("from", "--pull-never", "--name=trial", "sleap-rtc");
    const config = await buildah("inspect", "--format={{.OCIv1.Config.Entrypoint}}", "trial");
    const entrypoint = config.slice(1, -1).split(" ");
    const run = (...command: string[]) =>
      buildah("run", "--workingdir=/data", "trial", "--", ...command);
    assert.equal(await run("id", "--user"), "1000");
    assert.match(await run(...entrypoint, "demo"), /Everything worked/);
  }));
