/** Tests the advice for a folder that macOS protects. */

import { doesNotMatch, equal, match } from "node:assert/strict";
import { failureReportOf } from "../../../lib/cli/command/failure_report.ts";
import { PLATFORMS } from "../../../lib/os/platform/platform.ts";

const OF_DENO = new Error("Operation not permitted (os error 1): readdir '/Users/ann/Documents'");
const OF_NODE = Object.assign(new Error("EPERM: operation not permitted"), { code: "EPERM" });

Deno.test("on macOS, EPERM gets advice on Full Disk Access, and keeps its exit code", async () => {
  for (const error of [OF_DENO, OF_NODE, new Error("Cannot read", { cause: OF_NODE })]) {
    const mac = await failureReportOf(error, PLATFORMS.darwin);
    const linux = await failureReportOf(error, PLATFORMS.linux);
    match(mac.message, /not permitted.*\. macOS may be protecting.*Full Disk Access/);
    doesNotMatch(mac.message, /This is a bug/);
    doesNotMatch(linux.message, /Full Disk Access/);
    equal(mac.exitCode, linux.exitCode);
  }
});

Deno.test("on macOS, a file's mode gets no such advice", async () => {
  const error = Object.assign(new Error("Permission denied (os error 13)"), { code: "EACCES" });
  doesNotMatch((await failureReportOf(error, PLATFORMS.darwin)).message, /Full Disk Access/);
});
