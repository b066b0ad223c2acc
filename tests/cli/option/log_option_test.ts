/** Tests a command's log format, log level and redaction. */

import { deepEqual, equal, match, ok } from "node:assert/strict";
import { openLog } from "../../../lib/cli/option/log_option.ts";
import { fakeIo, type FakeIoOptions } from "../fake_io.ts";

async function logged(
  options: FakeIoOptions,
  flags: { verbose?: boolean; logLevel?: "debug" | "info" | "warning" | "error" } = {},
): Promise<readonly string[]> {
  const io = fakeIo(options);
  const given = { verbose: flags.verbose ?? false, logLevel: flags.logLevel };
  const log = await openLog(given, io, "info");
  try {
    log.write("debug", "Detail");
    log.write("info", "Joined {room} sleap1.hunter2", {
      peer_id: "a\u001b[2J",
      token: "hunter2",
      count: 2,
      message: "field",
      list: ["x", "sleap1.hunter2"],
    });
  } finally {
    log[Symbol.dispose]();
  }
  return io.errLines;
}

Deno.test("without a terminal, a log entry is one JSON object with secrets redacted", async () => {
  const lines = await logged({});
  equal(lines.length, 1);
  const { time, ...rest } = JSON.parse(lines[0] ?? "");
  match(time, /^\d{4}-\d\d-\d\dT/);
  deepEqual(rest, {
    level: "info",
    message: "Joined {room} [invite withheld]",
    peer_id: "a\u001b[2J",
    token: "[withheld]",
    count: 2,
    list: ["x", "[invite withheld]"],
  });
});

Deno.test("in a terminal, a log entry is plain text without escape sequences", async () => {
  const [line = ""] = await logged({ isTerminal: true });
  match(line, /^\d\d:\d\d:\d\d\.\d{3} info +Joined \{room\} \[invite withheld\] peer_id=a token=/);
  ok(!line.includes("\u001b"));
});

Deno.test("SLEAP_RTC_LOG chooses the form, flags choose the level", async () => {
  const json = await logged({ isTerminal: true, env: { SLEAP_RTC_LOG: "json" } });
  ok(json[0]?.startsWith("{"));
  equal((await logged({}, { verbose: true })).length, 2);
  equal((await logged({}, { logLevel: "error" })).length, 0);
});

Deno.test("a command's redirected warning is text, unless JSON or a log was requested", async () => {
  const cases = [
    [{}, /^\S+ warning No response$/],
    [{ json: true }, /"event":"server_slow"/],
    [{ verbose: true }, /"event":"server_slow"/],
  ] as const;
  for (const [flags, expected] of cases) {
    const io = fakeIo({});
    const log = await openLog(
      { verbose: false, logLevel: undefined, ...flags },
      io,
      "warning",
    );
    log.write("warning", "No response", { event: "server_slow" });
    log[Symbol.dispose]();
    match(io.errLines.join(), expected);
  }
});

Deno.test("elections are logged on a terminal only on request, and always as JSON", async () => {
  const cases = [[true, false, 0], [true, true, 1], [false, false, 1]] as const;
  for (const [isTerminal, verbose, expected] of cases) {
    const io = fakeIo({ isTerminal });
    const log = await openLog({ verbose, logLevel: undefined }, io, "info");
    log.write("info", "Admin elected: gpu", { event: "admin_elected" });
    log[Symbol.dispose]();
    equal(io.errLines.length, expected);
  }
});

Deno.test("a terminal shows neither the completed mesh nor the codes of events", async () => {
  const io = fakeIo({ isTerminal: true });
  const log = await openLog({ verbose: false, logLevel: undefined }, io, "info");
  log.write("info", "Connected", { event: "mesh_complete", workers: 1 });
  log.write("info", "A worker has left", { event: "peer_left", peer_id: "a" });
  log[Symbol.dispose]();
  deepEqual(io.errLines.map((line) => line.replace(/^\S+ info +/, "")), [
    "A worker has left peer_id=a",
  ]);
});
