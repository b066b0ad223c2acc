/** Tests the escaping in service files with systemd and with Python's plist and XML parsers. */

import { deepEqual, equal, ok } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { renderService, type Service, SERVICE_KINDS } from "../../../lib/service/service_file.ts";
import { lacks } from "../../requirements.ts";
import { CONFIG_OPTION } from "../../support/deno_config.ts";
import { withFolder } from "../../support/condition.ts";

const READER = fileURLToPath(new URL("harness/read_service.py", import.meta.url));
const TEXT = `O'Brien's "Mäuse" 小鼠 <a>&amp; ]]> %h $HOME \\" #x \\`;
const ARGS = ["--tag", TEXT, "", ";", "C:\\my data\\", "C:\\data\\"];

function services(manager: Service["manager"]): Service[] {
  return SERVICE_KINDS.flatMap((kind) =>
    (["user", "system"] as const).map((scope) => ({
      kind,
      scope,
      manager,
      command: [kind === "up" ? `/${TEXT}/sleap-rtc` : "/bin/sh", ...ARGS],
      environment: { NOTE: TEXT },
      directory: `/${TEXT}`,
      user: "ann",
      ports: [443],
      logFile: `/${TEXT}.log`,
      statusFile: `/${TEXT}--.json`,
      heldFolders: [`/${TEXT}jobs`],
      drainSeconds: kind === "up" ? 600 : undefined,
      ...(kind === "signal" && scope === "system" && {
        dynamic: { stateDirectory: "sleap-rtc-signal", credentials: { "tls-key": `/${TEXT}.key` } },
      }),
    }))
  );
}

Deno.test("e2e: systemd accepts every unit and reads its text unchanged", {
  ignore: lacks("systemd-analyze"),
}, () =>
  withFolder(async (folder) => {
    for (const service of services("systemd")) {
      const path = join(folder, "test.service");
      await Deno.writeTextFile(path, renderService(service));
      const verify = (SYSTEMD_LOG_LEVEL: string) =>
        spawnSync("systemd-analyze", ["verify", `--${service.scope}`, "--man=no", path], {
          env: {
            PATH: Deno.env.get("PATH"),
            HOME: folder,
            XDG_RUNTIME_DIR: folder,
            SYSTEMD_LOG_LEVEL,
          },
          encoding: "utf8",
        });
      const { status, stderr } = verify("warning");
      equal(status, 0, stderr);
      ok(!stderr.includes("test.service"), stderr);
      const dump = verify("debug").stdout;
      ok(dump.includes(`Environment: NOTE=${TEXT}\n`), dump);
      ok(dump.includes(`WorkingDirectory: /${TEXT}\n`), dump);
      equal(dump.includes(`RequiresMountsFor: /${TEXT}jobs `), service.scope === "system", dump);
      // The dump quotes like a shell. systemd turns `$$` into `$` only when it starts the program.
      const words = /Command Line: (.*)/.exec(dump)?.[1]?.match(/"(\\.|[^"\\])*"|\S+/g) ?? [];
      deepEqual(
        words.map((word) => word.replace(/^"|"$/g, "").replace(/\\(.)/g, "$1")).slice(
          -service.command.length,
        ),
        service.command.map((word) => word.split("$").join("$$")),
      );
    }
  }));

Deno.test("e2e: plists and Windows tasks parse, with their text unchanged", {
  ignore: lacks("python"),
}, () =>
  withFolder(async (folder) => {
    for (const service of [...services("launchd"), ...services("windows")]) {
      const path = join(folder, "service");
      await Deno.writeTextFile(path, renderService(service));
      const { status, stdout, stderr } = spawnSync("python3", [
        READER,
        service.manager,
        path,
        ...ARGS,
      ], { encoding: "utf8" });
      equal(status, 0, stderr);
      const read = JSON.parse(stdout);
      equal(read.WorkingDirectory, service.directory);
      if (service.manager === "windows") equal(read.Arguments, read.expected);
      else {
        deepEqual(read.ProgramArguments, service.command);
        deepEqual(read.EnvironmentVariables, service.environment);
        equal(read.AbandonProcessGroup === true, service.kind === "worker");
      }
    }
  }));

Deno.test("e2e: a worker keeps its service's port capability, and its children do not get it", {
  ignore: lacks("user namespaces"),
}, () => {
  const module = JSON.stringify(import.meta.resolve("../../../lib/os/platform/port_capability.ts"));
  const script = `
    import { withholdPortCapability } from ${module};
    const child = new Deno.Command("grep", { args: ["CapPrm", "/proc/self/status"], stdout: "inherit" });
    await child.output();
    withholdPortCapability();
    await child.output();
    Deno.listen({ port: 443 }).close();`;
  // An ordinary user in a network of its own, with the capability that the unit grants.
  const { status, stdout, stderr } = spawnSync("unshare", [
    ...["--map-user=1000", "--map-group=1000", "--net", "--keep-caps"],
    ...["setpriv", "--inh-caps=-all,+net_bind_service", "--ambient-caps=-all,+net_bind_service"],
    ...[Deno.execPath(), "eval", CONFIG_OPTION, script],
  ], { encoding: "utf8" });
  equal(status, 0, stderr);
  deepEqual(stdout.match(/\d{16}/g), ["0000000000000400", "0000000000000000"]);
});

Deno.test("e2e: systemd accepts the timer for cleanup-cognito", {
  ignore: lacks("systemd-analyze"),
}, () => {
  const units = ["timer", "service"].map((kind) =>
    fileURLToPath(new URL(`../../../deploy/sleap-rtc-cleanup-cognito.${kind}`, import.meta.url))
  );
  const { status, stderr } = spawnSync("systemd-analyze", ["verify", "--man=no", ...units], {
    encoding: "utf8",
  });
  equal(status, 0, stderr);
  ok(!stderr.includes("cleanup-cognito"), stderr);
});
