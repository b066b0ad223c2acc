/** Tests what commands load before they start: secrets, programs and the worker's name. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { join } from "node:path";
import { UsageError } from "../../../lib/base/usage_error.ts";
import { failureReportOf } from "../../../lib/cli/command/failure_report.ts";
import { type RoomFlags, roomLayer } from "../../../lib/cli/option/room_option.ts";
import { runnerSetup } from "../../../lib/cli/setup/worker_setup.ts";
import { exitCodeOf } from "../../../lib/cli/terminal/exit_code.ts";
import { findExecutable } from "../../../lib/os/executable.ts";
import { selfCommand } from "../../../lib/os/self_command.ts";
import { Config, loadConfig } from "../../../lib/settings/config.ts";
import { fakeIo } from "../fake_io.ts";

const NO_FLAGS: RoomFlags = {
  server: undefined,
  ca: undefined,
  inviteFile: undefined,
  roomId: undefined,
  tokenFile: undefined,
  secretFile: undefined,
};

async function withFolder(check: (folder: string) => Promise<void>): Promise<void> {
  const folder = await Deno.makeTempDir();
  try {
    await check(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

function isUsageError(exitCode: number, message: RegExp) {
  return (error: unknown) => {
    if (!(error instanceof UsageError)) return false;
    match(error.message, message);
    return exitCodeOf(error.kind) === exitCode;
  };
}

Deno.test("secrets come from files or the standard input, and the source is remembered", () =>
  withFolder(async (folder) => {
    const file = join(folder, "token");
    await Deno.writeTextFile(file, " abc \n");
    const flags = { ...NO_FLAGS, tokenFile: file, secretFile: "-", server: "http://x:1" };
    deepEqual(await roomLayer(flags, fakeIo({ stdin: "def\n" })), {
      server: { value: "http://x:1", from: "--server" },
      token: { value: "abc", from: `--token-file ${file}` },
      secret: { value: "def", from: "--secret-file -" },
    });
  }));

Deno.test({
  name: "a secret file that others can read is used with a warning",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const token = join(folder, "token");
      const config = join(folder, "config.toml");
      await Deno.writeTextFile(token, "abc");
      await Deno.writeTextFile(config, 'token = "abc"\nserver = "http://x:1"\n');
      const warningsAt = async (mode: number) => {
        const io = fakeIo({ env: { SLEAP_RTC_CONFIG: config } });
        for (const file of [token, config]) await Deno.chmod(file, mode);
        const layer = await roomLayer({ ...NO_FLAGS, tokenFile: token }, io);
        const settings = await loadConfig(layer, io.env, io.err);
        equal(settings.get("token")?.value, "abc");
        return io.errLines;
      };
      deepEqual(await warningsAt(0o600), []);
      deepEqual(await warningsAt(0o644), [
        `Other users of this computer can read the secret of --token-file in ${token} (mode ` +
        `644). Run \`chmod 600 ${token}\`. If that has no effect, as on a Windows share, ` +
        "move the file to a local disk.",
        `Other users of this computer can read token in ${config} (mode 644). ` +
        `Run \`chmod 600 ${config}\`. If that has no effect, as on a Windows share, ` +
        "move the file to a local disk and set SLEAP_RTC_CONFIG to it.",
      ]);
      await Deno.writeTextFile(config, 'server = "http://x:1"\n');
      equal((await warningsAt(0o640)).length, 1, "a file without a secret is for everybody");
      await Deno.writeTextFile(
        config,
        '[[ice_servers]]\nurl = "turn:x:1"\nusername = "a"\ncredential = "b"\n',
      );
      match((await warningsAt(0o640)).join(), /can read ice_servers in /);
    }),
});

Deno.test("secret files that are missing, empty, too large or doubled are refused", () =>
  withFolder(async (folder) => {
    const large = join(folder, "large");
    await Deno.writeTextFile(large, "x".repeat(2_000_000));
    const cases: [Partial<RoomFlags>, RegExp][] = [
      [{ inviteFile: join(folder, "none") }, /--invite-file .* does not exist/],
      [{ tokenFile: large }, /--token-file .* larger than the limit/],
      [{ tokenFile: "-" }, /--token-file: standard input is empty/],
      [{ tokenFile: "-", secretFile: "-" }, /Only one option can read from standard input/],
    ];
    for (const [flags, message] of cases) {
      const report = await roomLayer({ ...NO_FLAGS, ...flags }, fakeIo()).then(
        () => undefined,
        failureReportOf,
      );
      deepEqual([report?.exitCode, report?.kind], [2, "mistake"]);
      match(report?.message ?? "", message);
    }
  }));

Deno.test({
  name: "programs are found on PATH if they can be run",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const program = join(folder, "sleap-nn");
      await Deno.writeTextFile(program, "#!/bin/sh\n", { mode: 0o644 });
      const env = (name: string) => name === "PATH" ? `/no-such:relative:${folder}` : undefined;
      equal(await findExecutable("sleap-nn", env), undefined);
      const empty = new Config([]);
      await rejects(
        runnerSetup([], empty, env),
        isUsageError(2, /test without it using --runner demo/),
      );
      deepEqual(await runnerSetup(["demo"], empty, env), {
        runners: ["demo"],
        executables: { programs: {} },
      });

      await Deno.chmod(program, 0o755);
      deepEqual(await runnerSetup([], empty, env), {
        runners: ["sleap-nn"],
        executables: { programs: { "sleap-nn": { path: program } } },
      });
      const configured = new Config([
        { "worker.sleap_nn": { value: "relative/sleap-nn", from: "--sleap-nn" } },
      ]);
      await rejects(
        runnerSetup(["sleap-nn", "demo"], configured, env),
        isUsageError(2, /relative\/sleap-nn \(from --sleap-nn\) is not an absolute path/),
      );
      await Deno.chmod(program, 0o644);
      const wrong: [path: string, message: RegExp][] = [
        [join(folder, "gone"), /gone \(from --sleap-nn\) does not exist/],
        [program, /is not executable.*chmod \+x .*sleap-nn/],
        [folder, /is a folder/],
      ];
      for (const [value, message] of wrong) {
        const given = new Config([{ "worker.sleap_nn": { value, from: "--sleap-nn" } }]);
        await rejects(runnerSetup([], given, env), isUsageError(2, message));
      }
    }),
});

Deno.test({
  name: "programs named in the settings are offered if they exist",
  ignore: Deno.build.os === "windows",
  fn: () =>
    withFolder(async (folder) => {
      const program = join(folder, "to_csv");
      const args = ["{files}"];
      const settings = new Config([{
        "worker.commands": { value: [{ name: "to-csv", program, args }], from: "sleap-rtc.toml" },
      }]);
      const env = () => undefined;
      await rejects(
        runnerSetup(["demo"], settings, env),
        isUsageError(2, /to_csv \(from sleap-rtc/),
      );
      await Deno.writeTextFile(program, "#!/bin/sh\n", { mode: 0o755 });
      deepEqual(await runnerSetup(["demo"], settings, env), {
        runners: ["demo", "command"],
        executables: { programs: {}, commands: { "to-csv": { program, args } } },
      });
      await rejects(
        runnerSetup(["command"], new Config([]), env),
        isUsageError(2, /worker\.commands/),
      );
    }),
});

Deno.test("this program can start itself", async () => {
  const { executable, leading } = selfCommand();
  const { success, stdout } = await new Deno.Command(executable, {
    args: [...leading, "--version"],
    stderr: "null",
  }).output();
  equal(success, true);
  match(new TextDecoder().decode(stdout), /^\d+\.\d+\.\d+\n$/);
});
