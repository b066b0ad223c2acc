/** Tests that SIGHUP stays ignored under `nohup`, and only there. */

import { deepEqual, equal } from "node:assert/strict";

const HANGUP = new URL("../../../lib/os/platform/hangup.ts", import.meta.url);

/** Listens for Ctrl-C as a command does. Then a child and the script itself each get SIGHUP. */
const SCRIPT = `
  import { keepHangupIgnored } from ${JSON.stringify(HANGUP)};
  keepHangupIgnored();
  Deno.addSignalListener("SIGINT", () => {});
  const child = await new Deno.Command("sh", { args: ["-c", "kill -s HUP $$"] }).output();
  console.log(JSON.stringify([child.signal, Deno.env.has("SLEAP_RTC_NOHUP")]));
  // SIGTERM is handled after SIGHUP, so it ends only a process that has survived.
  Deno.addSignalListener("SIGTERM", () => Deno.exit(0));
  Deno.kill(Deno.pid, "SIGHUP");
  Deno.kill(Deno.pid, "SIGTERM");
  setInterval(() => {}, 1_000);`;

for (
  const [name, wrapper, signal] of [
    ["under nohup, a process and its children survive SIGHUP", ["nohup"], null],
    ["the npm launcher can ask to ignore SIGHUP", ["env", "SLEAP_RTC_NOHUP=1"], null],
    ["without nohup, SIGHUP ends a process and its children", ["env"], "SIGHUP"],
  ] as const
) {
  Deno.test(name, { ignore: Deno.build.os === "windows" }, async () => {
    // If the tests themselves run under nohup, this stops their children from inheriting that.
    const listener = () => {};
    Deno.addSignalListener("SIGHUP", listener);
    Deno.removeSignalListener("SIGHUP", listener);
    const [program, ...leading] = wrapper;
    const ended = await new Deno.Command(program, {
      args: [...leading, Deno.execPath(), "eval", "--no-config", SCRIPT],
      stdin: "null",
      stderr: "inherit",
    }).output();
    deepEqual(JSON.parse(new TextDecoder().decode(ended.stdout)), [signal, false]);
    equal(ended.signal, signal);
  });
}
