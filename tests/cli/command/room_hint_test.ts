/** Tests that suggested commands repeat the flags that selected the room, so they can be pasted. */

import { deepEqual, equal, match } from "node:assert/strict";
import { UsageError } from "../../../lib/base/usage_error.ts";
import { printFailure } from "../../../lib/cli/command/command.ts";
import { roomHints, withRoomFlags } from "../../../lib/cli/command/room_hint.ts";
import { shellWord } from "../../../lib/os/shell_word.ts";
import { fakeIo } from "../fake_io.ts";

const JOB = "job-abcdefghijkl";
const isWindows = Deno.build.os === "windows";

Deno.test("a suggested command repeats only the flags that selected the room", () => {
  const given = { json: false, server: undefined, inviteFile: "lab.invite", output: "run" };
  equal(
    withRoomFlags(`To cancel it: sleap-rtc cancel ${JOB}`, given),
    `To cancel it: sleap-rtc cancel ${JOB} --invite-file lab.invite`,
  );
  equal(
    withRoomFlags("got x; `sleap-rtc jobs` lists them", given),
    "got x; `sleap-rtc jobs --invite-file lab.invite` lists them",
  );
  equal(
    withRoomFlags(`sleap-rtc why ${JOB}`, { roomId: "abcdefgh2345", server: "http://lab:80" }),
    `sleap-rtc why ${JOB} --server http://lab:80 --room-id abcdefgh2345`,
  );
  equal(
    withRoomFlags("gone? `sleap-rtc room forget gpu-1 gpu-2`", { inviteFile: "a" }),
    "gone? `sleap-rtc room forget gpu-1 gpu-2 --invite-file a`",
  );
  for (const other of ["`sleap-rtc signal` starts one", "with `sleap-rtc cancel`"]) {
    equal(withRoomFlags(other, given), other);
  }
  equal(withRoomFlags(`sleap-rtc follow ${JOB}`, { json: true }), `sleap-rtc follow ${JOB}`);
});

Deno.test("room flags are added on stderr only", () => {
  const io = fakeIo();
  const { out, err } = roomHints(io, { inviteFile: "a" });
  out(`sleap-rtc follow ${JOB}`);
  err(`sleap-rtc follow ${JOB}`);
  deepEqual([io.outLines, io.errLines], [
    [`sleap-rtc follow ${JOB}`],
    [`sleap-rtc follow ${JOB} --invite-file a`],
  ]);
});

Deno.test("a file name is quoted as one shell word", () => {
  equal(shellWord("/home/ann/lab.invite"), "/home/ann/lab.invite");
  equal(shellWord("my lab"), isWindows ? '"my lab"' : "'my lab'");
  if (!isWindows) equal(shellWord("ann's $lab"), `'ann'\\''s $lab'`);
});

Deno.test("hints in errors include the room flags", async () => {
  const io = fakeIo();
  const error = new UsageError("Run `sleap-rtc jobs` to list the room's jobs.");
  equal(await printFailure(error, { inviteFile: "lab.invite" }, io), 2);
  match(io.errLines.join("\n"), /`sleap-rtc jobs --invite-file lab\.invite` to list the room/);
});
