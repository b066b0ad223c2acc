/** Tests downloading uv from a package index on this computer. */

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { causeChain } from "../../../lib/base/failure.ts";
import { writeZip } from "../../../lib/legacy/zip_file.ts";
import { isExecutable } from "../../../lib/os/executable.ts";
import { downloadUv } from "../../../lib/worker/install/uv_download.ts";
import { withFolder } from "../../support/condition.ts";

const WHEEL = "uv-0.14.1-py3-none-macosx_11_0_arm64.whl";

Deno.test("uv is downloaded with the index's login, and only if its checksum is right", {
  ignore: Deno.build.os === "windows",
}, () =>
  withFolder(async (folder) => {
    const archive = join(folder, "wheel");
    await writeZip(archive, [{ path: "uv-0.14.1.data/scripts/uv", text: "the program" }]);
    const wheel = await Deno.readFile(archive);
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      (request) => {
        if (request.headers.get("authorization") !== `Basic ${btoa("ann:p@ss")}`) {
          return new Response("", { status: 401 });
        }
        const pages: Record<string, BodyInit> = {
          "/simple/uv/": `<a href="../../files/${WHEEL}#sha256=0">${WHEEL}</a>`,
          [`/files/${WHEEL}`]: wheel,
        };
        return new Response(pages[new URL(request.url).pathname]);
      },
    );
    const target = join(folder, "uv");
    const index = (login: string) => ({
      url: `http://${login}127.0.0.1:${server.addr.port}/simple/`,
      proxy: undefined,
      certificates: undefined,
      variables: {},
    });
    const options = {
      system: "darwin-aarch64",
      sha256: createHash("sha256").update(wheel).digest("hex"),
      index: index("ann:p%40ss@"),
      signal: new AbortController().signal,
    } as const;
    for (
      const [change, reason] of [
        [{ sha256: "0" }, /wrong checksum/],
        [{ index: index("") }, /HTTP 401/],
        [{ system: "windows-x86_64" }, /does not list .*win_amd64/],
      ] as const
    ) {
      await rejects(downloadUv(target, { ...options, ...change }), (error) => {
        match(causeChain(error), reason);
        return !causeChain(error).includes("p%40ss");
      });
    }
    deepEqual(readdirSync(folder), ["wheel"]);
    await downloadUv(target, options);
    equal(await Deno.readTextFile(target), "the program");
    ok(await isExecutable(target));
    deepEqual(readdirSync(folder).toSorted(), ["uv", "wheel"]);
  }));
