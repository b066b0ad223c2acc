/** Tests which arguments a long-running command gets as absolute paths. */

import { deepEqual } from "node:assert/strict";
import { resolve } from "node:path";
import { resolvePathArguments } from "../../../lib/cli/option/path_arguments.ts";
import { trackParser } from "../../../lib/cli/track.ts";
import { workerParser } from "../../../lib/cli/worker/worker_option.ts";

Deno.test("files and folders become absolute, but not names, programs or standard input", () => {
  const track = "day1 --watch --model latest --model=models/a --model . --output out --worker box";
  deepEqual(resolvePathArguments(track.split(" "), trackParser.usage), [
    ...[resolve("day1"), "--watch", "--model", "latest", `--model=${resolve("models/a")}`],
    ...["--model", resolve("."), "--output", resolve("out"), "--worker", "box"],
  ]);
  const worker = "--folder state --invite-file - --sleap-nn sleap-nn --ca lab.pem";
  deepEqual(resolvePathArguments(worker.split(" "), workerParser.usage), [
    ...["--folder", resolve("state"), "--invite-file", "-", "--sleap-nn", "sleap-nn"],
    ...["--ca", resolve("lab.pem")],
  ]);
});
