/** Tests service installation in temporary folders, with only stub service managers on PATH. */

import { deepEqual, doesNotMatch, equal, match, ok, rejects } from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseSync } from "@optique/core/parser";
import { enter } from "../../../lib/cli/dispatch.ts";
import { findDrainedFolder } from "../../../lib/cli/service/drained_folder.ts";
import { RunFolder } from "../../../lib/files/jobs/run_folder.ts";
import { renderService, type Service, statusFileIn } from "../../../lib/service/service_file.ts";
import { type StatusChange, writeServiceStatus } from "../../../lib/service/service_status.ts";
import { VARIABLES } from "../../../lib/settings/config.ts";
import { loadIdentity } from "../../../lib/settings/credentials.ts";
import { MaintenanceNote } from "../../../lib/worker/maintenance_note.ts";
import { holdWorkerFolder } from "../../../lib/worker/worker_folder.ts";
import {
  type Host,
  installService,
  servicePath,
  uninstallService,
} from "../../../lib/service/service_manager.ts";
import { planService, type ServiceRequest } from "../../../lib/cli/service/service_plan.ts";
import { settleSandbox } from "../../../lib/cli/service/service_sandbox.ts";
import { storedAnswer } from "../../../lib/cli/option/sandbox_consent.ts";
import { signalCommand } from "../../../lib/cli/signal.ts";
import { upParser } from "../../../lib/cli/worker/worker_option.ts";
import { lockFile } from "../../../lib/os/platform/file_lock.ts";
import { roomIdSchema } from "../../../lib/protocol/name/name.ts";
import { encodeInvite } from "../../../lib/protocol/signal/invite.ts";
import { SavedRooms } from "../../../lib/settings/saved_rooms.ts";
import { withFolder } from "../../support/condition.ts";
import { fakeIo } from "../fake_io.ts";

const INVITE = {
  server: "http://127.0.0.1:8080",
  room_id: roomIdSchema.parse("abcdefgh2345"),
  token: "t".repeat(26),
  secret: "s".repeat(26),
};

const READY = { phase: { type: "ready" } } as const;

/** A launchd whose service is in `state` while it is loaded. */
function launchctl(state: string): string {
  return `case $1 in
    bootstrap) echo loaded >"$0.state" ;;
    bootout) : >"$0.state" ;;
    print) [ -s "$0.state" ] && printf 'service = {\\n\\tstate = ${state}\\n}\\n' ;;
  esac`;
}

async function machine(root: string) {
  const env: Record<string, string> = { HOME: join(root, "ann"), PATH: root };
  const log = join(root, "calls");
  const standIn = (name: string, body = "") =>
    Deno.writeTextFile(join(root, name), `#!/bin/sh\necho "${name} $*" >>'${log}'\n${body}\n`, {
      mode: 0o755,
    });
  for (const name of ["systemctl", "loginctl", "schtasks"]) await standIn(name);
  await standIn("launchctl", launchctl("running"));
  const warnings: string[] = [];
  const told: string[] = [];
  const host: Host = {
    root,
    env: (name) => env[name],
    cwd: root,
    user: "ann",
    home: join(root, "ann"),
    uid: 0,
    tell: (sentence) => told.push(sentence),
    warn: (sentence) => warnings.push(sentence),
    pause: () => Promise.resolve(),
  };
  const plan = async (changes: Partial<ServiceRequest>) => {
    const id = { kind: "signal", manager: "systemd", scope: "user" } as const;
    const request = { ...id, runAs: undefined, args: [], usage: signalCommand.parser.usage };
    const { service } = await planService({ ...request, ...changes }, host, fakeIo());
    // The sandboxed server's status is in the real /var/lib.
    const { statusFile } = service;
    return statusFile.startsWith(root)
      ? service
      : { ...service, statusFile: join(root, statusFile) };
  };
  const run = async (line: string) => {
    const io = fakeIo({ env });
    const code = await enter(["service", "--user", ...line.split(" ")], io);
    return { code, out: io.outLines.join("\n"), err: io.errLines.join("\n") };
  };
  const calls = () => existsSync(log) ? readFileSync(log, "utf8").trim().split("\n") : [];
  /** Installs a service that reports one more of its `changes` during each pause. */
  const install = (service: Service, ...changes: StatusChange[]) =>
    installService(service, {
      ...host,
      pause: () => {
        const change = changes.shift();
        if (change) {
          writeServiceStatus(service.statusFile, { started_at_ms: Date.now(), ...change });
        }
        return Promise.resolve();
      },
    });
  return { host, env, told, warnings, standIn, plan, install, run, calls };
}

function test(name: string, body: (on: Awaited<ReturnType<typeof machine>>) => Promise<void>) {
  Deno.test(
    `service: ${name}`,
    { ignore: Deno.build.os !== "linux" },
    () => withFolder(async (root) => body(await machine(root))),
  );
}

for (
  const [manager, scope, file, expected] of [
    [
      "systemd",
      "user",
      "ann/.config/systemd/user/NAME.service",
      /--user daemon-reload;.* enable NAME;.*enable-linger ann;.* restart NAME;.*disable --now NAME;.*daemon-reload$/,
    ],
    [
      "systemd",
      "system",
      "etc/systemd/system/NAME.service",
      /--system restart NAME;systemctl --system is-active.*disable --now NAME/,
    ],
    [
      "launchd",
      "user",
      "ann/Library/LaunchAgents/local.NAME.plist",
      /bootstrap gui\/0 FILE;(launchctl print [^;]*;)+launchctl bootout gui\/0\/local.NAME/,
    ],
    [
      "launchd",
      "system",
      "Library/LaunchDaemons/local.NAME.plist",
      /bootstrap system FILE;(launchctl print [^;]*;)+launchctl bootout system\/local.NAME/,
    ],
    [
      "windows",
      "user",
      "ann/.local/share/sleap-rtc/services/NAME.xml",
      /Create .* NAME .XML FILE;.*Run .TN NAME;.*End .TN NAME;.*Delete .F .TN NAME$/,
    ],
  ] as const
) {
  test(`${manager} ${scope} is installed, updated and removed`, async ({ host, plan, install, calls }) => {
    const path = join(host.root, file.replace("NAME", "sleap-rtc-signal"));
    const first = await plan({ manager, scope });
    await Deno.mkdir(dirname(first.logFile), { recursive: true });
    // Held by a running Windows service.
    using _running = await lockFile(`${first.logFile}.lock`);
    await install(first, READY);
    const service = await plan({ manager, scope, args: ["--port=9001"] });
    equal(await install(service, READY), "ready");
    match(readFileSync(path, manager === "windows" ? "utf16le" : "utf8"), /--port=9001/);
    equal(await uninstallService(service, host), true);
    ok(!existsSync(path));
    equal(await uninstallService(service, host), false);
    match(
      calls().join(";").replaceAll(path, "FILE").replaceAll("sleap-rtc-signal", "NAME"),
      expected,
    );
  });
}

test("failures of the manager are reported", async ({ host, plan, standIn, warnings }) => {
  const service = await plan({});
  await standIn("journalctl", "echo Started.; echo Failed at step EXEC: Permission denied");
  await standIn("systemctl", "echo No bus >&2; exit 1");
  await rejects(installService(service, host), /failed \(No bus\)/);
  ok(!existsSync(servicePath(service, host)));
  await standIn("systemctl", '[ "$2" != is-active ]');
  await standIn("loginctl", "exit 1");
  await rejects(
    installService(service, host),
    /has exited.*Started; Failed at step EXEC.*journalctl --user/,
  );
  match(warnings.join(), /sudo loginctl enable-linger ann/);
  await rejects(installService({ ...service, scope: "system" }, { ...host, uid: 1000 }), /sudo/);
  await rejects(uninstallService({ ...service, scope: "system" }, host), /Add --user/);
});

test("launchd and Task Scheduler must have the service running", async ({ host, plan, standIn }) => {
  await standIn("launchctl", launchctl("spawn scheduled"));
  await rejects(
    installService(await plan({ manager: "launchd" }), host),
    /not running\. launchd keeps trying.*sleap-rtc-signal\.log/,
  );
  await rejects(
    installService(await plan({ manager: "windows" }), host),
    /not running.*signed in.*services.sleap-rtc-signal\.log/,
  );
});

test("launchd does not throttle a service, and a Windows task has a log", async ({ run }) => {
  const print = async (manager: string) =>
    (await run(`install signal --print --manager ${manager} --port 9001`)).out;
  match(await print("launchd"), /<key>ProcessType<\/key><string>Interactive</);
  match(await print("launchd"), /<key>MaterializeDatalessFiles<\/key><true\/>/);
  match(
    await print("windows"),
    /service-host --log-file \S+signal\.log -- --status-file \S+ signal --port 9001</,
  );
});

test("SELinux's refusal of a program from a home folder is predicted", async ({ host, standIn }) => {
  for (
    const [mode, type, scope, isRefused] of [
      ["Enforcing", "home_bin_t", "system", true],
      ["Enforcing", "data_home_t", "system", true],
      ["Enforcing", "bin_t", "system", false],
      ["Enforcing", "user_home_t", "user", false],
      ["Permissive", "user_home_t", "system", false],
    ] as const
  ) {
    await standIn("getenforce", `echo ${mode}`);
    await standIn("stat", `echo unconfined_u:object_r:${type}:s0`);
    const id = { kind: "signal", manager: "systemd", scope, runAs: "ann" } as const;
    const request = { ...id, args: [], usage: signalCommand.parser.usage };
    const { problems } = await planService(request, host, fakeIo());
    equal(/^SELinux .* system-wide/.test(problems.join()), isRefused, `${mode} ${type} ${scope}`);
  }
});

test("a unit written by hand is left alone", async ({ host, plan, calls }) => {
  const service = await plan({});
  const path = servicePath(service, host);
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeTextFile(path, "[Service]");
  for (const act of [installService, uninstallService]) {
    await rejects(act(service, host), /not written by/);
  }
  deepEqual([readFileSync(path, "utf8"), calls()], ["[Service]", []]);
});

test("the system server avoids a worker's home, but keeps earlier rooms", async ({ host, plan }) => {
  const unit = async () =>
    renderService(await plan({ scope: "system", args: ["--tls-key", "lab.key"] }));
  const shared = join(host.root, "var/lib/sleap-rtc");
  await Deno.mkdir(shared, { recursive: true });
  match(await unit(), /^DynamicUser=yes\nStateDirectory=sleap-rtc-signal$/m);
  ok((await unit()).includes(`LoadCredential=tls-key:${host.root}/lab.key`));
  await Deno.remove(shared);
  await Deno.symlink("private/sleap-rtc", shared);
  match(await unit(), /--data \/var\/lib\/sleap-rtc$[^]*^StateDirectory=sleap-rtc$/m);
});

test("under sudo, the service runs as the calling user, in their home", async ({ env, plan, standIn }) => {
  Object.assign(env, { SUDO_USER: "ben", XDG_DATA_HOME: "/of/root" });
  await standIn("getent", "echo ben:x:7:7::/people/ben:/bin/sh");
  const unit = renderService(await plan({ kind: "up", scope: "system" }));
  match(unit, /^User=ben\nEnvironment=HOME=\/people\/ben$/m);
  doesNotMatch(unit, /of\/root/);
});

test("a worker is pinned to its room, and no secret is in the file", async ({ host, env, run, calls }) => {
  await new SavedRooms(join(host.home, ".local/share/sleap-rtc")).save({ invite: INVITE });
  Object.assign(env, { WANDB_API_KEY: "hunter2", CUDA_VISIBLE_DEVICES: "" });
  const { out, err } = await run("install worker --print -- --runner demo --folder=state");
  ok(out.includes(`--folder=${join(Deno.cwd(), "state")}`), out + err);
  match(out, /--leave-jobs --room-id abcdefgh2345$[^]*CUDA_VISIBLE_DEVICES=$[^]*KillMode=process/m);
  match(err, /Not copied into the service: WANDB_API_KEY.*\.config\/sleap-rtc\/worker\.env/);
  const mac = await run("install worker --manager launchd --print -- --runner demo");
  match(mac.err, /WANDB_API_KEY.*under EnvironmentVariables in .*\.plist/);
  env["SLEAP_RTC_INVITE"] = encodeInvite(INVITE);
  match((await run("install worker -- --runner demo")).err, /Error: .*cannot use SLEAP_RTC_INVITE/);
  const up = (await run("install up --manager systemd --drain-timeout 600 --print")).out;
  match(up, /up --drain-timeout 600 --no-invite$[^]*TimeoutStopSec=660[^]*KillMode=mixed/m);
  doesNotMatch(out + err + up, /hunter2|sleap1\.|t{26}|s{26}/);
  deepEqual([calls(), existsSync(join(host.home, ".config"))], [[], false]);
});

test("a launchd agent cannot drain for longer than macOS waits", async ({ run }) => {
  const print = (manager: string, seconds: number) =>
    run(`install up --manager ${manager} --runner demo --drain-timeout ${seconds} --print`);
  match((await print("launchd", 31)).err, /after 60 s, so --drain-timeout can be at most 30\./);
  const fitting = await print("launchd", 30);
  match(fitting.out, /ExitTimeOut<\/key><integer>60</);
  doesNotMatch(fitting.err + (await print("systemd", 600)).err, /--drain-timeout/);
});

test("a service with --install-trainer needs no trainer yet, and --print installs none", async (on) => {
  const { code, out, err } = await on.run("install up --install-trainer --print");
  equal(code, 0);
  match(out, /--install-trainer/);
  doesNotMatch(err, /sleap-nn/);
});

test("a service that could not start is not installed", async ({ run, calls }) => {
  const cases: [string, RegExp][] = [
    ["worker -- --runner demo", /Not in a room/],
    ["up", /sleap-nn/],
    ["up --prot 1", /--port/],
    ["up -- --leave-jobs --drain-timeout 5", /--leave-jobs/],
    ["up -- --runner demo --tag a\nUser=root", /line break/],
    ["worker -- --invite-file=-", /pipe/],
    ["signal -- --cluster redis://:hunter2@db", /contains a password/],
    ["signal --manager launchd", /Add --print/],
    ["signal --system", /Choose one/],
    ["signal --print --manager windows -- --data %TEMP%", /as a variable/],
  ];
  for (const [line, message] of cases) {
    const { code, err } = await run(`install ${line}`);
    equal(code, 2, line);
    match(err, message);
    doesNotMatch(err, /hunter2/);
  }
  deepEqual(calls(), []);
});

test("a watch is checked first, and keeps its folder, room and model", async ({ host, run, calls }) => {
  const videos = join(host.root, "videos");
  const model = join(host.root, "models", "model");
  for (const folder of [videos, model]) await Deno.mkdir(folder, { recursive: true });
  await Deno.writeTextFile(join(host.root, "flies.slp"), "");
  await Deno.writeTextFile(join(model, "training_config.yaml"), "model_config: {}\n");
  await Deno.writeTextFile(join(model, "best.ckpt"), "weights");
  const invite = join(host.root, "ann.invite");
  await Deno.writeTextFile(invite, encodeInvite(INVITE), { mode: 0o600 });
  const options = `--model ${model} --invite-file ${invite}`;
  const { out, err } = await run(`install track ${videos} ${options} --print`);
  const [, pin] =
    /^ExecStart=.* track \S+videos --invite-file \S+ --model \S+model (--model-digest \w{64}) --watch$/m
      .exec(out) ?? [];
  ok(pin, err);
  const named = `install track ${videos} --watch --model=latest --invite-file ${invite} --print`;
  ok((await run(named)).out.includes(` --model ${model} ${pin} --watch\n`));
  await Deno.writeTextFile(join(model, "best.ckpt"), "retrain");
  ok(out.includes(`\nWorkingDirectory=${host.home}\n`));
  doesNotMatch(out, /KillMode|OOMPolicy|LimitNOFILE/);
  for (
    const [line, problem] of [
      [`${videos} --model ${model}`, /room/],
      [`${videos} ${options} ${pin}`, /has changed since the watch was set up/],
      [`${videos}/absent ${options}`, /needs a folder/],
      [`${videos} --model ${videos} --invite-file ${invite}`, /model/],
      [`${videos} ${options} --dry-run`, /--dry-run cannot be used/],
    ] as const
  ) match((await run(`install track ${line}`)).err, problem);
  deepEqual(calls(), []);
});

test("the dashboard is shared with its invite, without a worker's settings", async ({ host, run }) => {
  const invite = join(host.root, "screen.invite");
  await Deno.writeTextFile(invite, encodeInvite(INVITE), { mode: 0o600 });
  const { code, out } = await run(`install dashboard --print --invite-file ${invite} --port 81`);
  equal(code, 0);
  match(out, /^ExecStart=.* dashboard --share --invite-file \S+screen.invite --port 81$/m);
  doesNotMatch(out, /KillMode|OOMPolicy|LimitNOFILE/);
  match((await run("install dashboard")).err, /room/);
  match((await run("install dashboard --revoke-link")).err, /Remove --share, /);
  match((await run("install dashboard --public-url http://lab:1/page")).err, /http:..lab:1$/m);
});

test("a system unit may open any port below 1024 that its options name", async ({ env }) => {
  const hasCapability = async (line: string) => {
    const io = fakeIo({ env });
    equal(
      await enter(["service", "--system", "--print", "install", ...line.split(" ")], io),
      0,
      io.errLines.join(),
    );
    return io.outLines.join("\n").includes("\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n");
  };
  const low = [
    ...["signal --port=443", "signal --stun-port 443", "signal --cluster-port 1023"],
    ...["up --port 80", "up --direct-port 443", "worker --direct-port 443", "dashboard --port 80"],
  ];
  for (const line of low) ok(await hasCapability(line), line);
  for (const line of ["signal --port 0", "up --port 1024"]) ok(!await hasCapability(line), line);
});

test("a user unit warns of a port that the system reserves", async ({ host, plan, warnings }) => {
  Object.assign(host, { uid: 1000 });
  doesNotMatch(renderService(await plan({ ports: [443] })), /Capabilities/);
  match(warnings.pop() ?? "", /port 443.*--system/);
  const settings = join(host.root, "proc/sys/net/ipv4");
  await Deno.mkdir(settings, { recursive: true });
  await Deno.writeTextFile(join(settings, "ip_unprivileged_port_start"), "443\n");
  await plan({ ports: [443] });
  deepEqual(warnings, []);
});

test("an installation ends with the service's own report", async ({ plan, install }) => {
  const service = await plan({});
  const starting: StatusChange[] = Array(30).fill({ phase: { type: "starting" } });
  const failed = { phase: { type: "failed", message: "Port 8080 is in use." } } as const;
  // The report of an earlier start does not count.
  writeServiceStatus(service.statusFile, { started_at_ms: 0, ...READY });
  await rejects(install(service, ...starting, failed), /not ready. Port 8080 is in use. systemd/);
  await Deno.remove(service.statusFile);
  equal(await install(service, { phase: { type: "installing_trainer" } }), "installing_trainer");
});

test("a system service's jobs survive their user's logout", async (on) => {
  const lingers = async (kind: "worker" | "signal") => {
    await on.install(await on.plan({ kind, scope: "system", runAs: "ann" }), READY);
    return on.calls().includes("loginctl --no-ask-password enable-linger ann");
  };
  deepEqual([await lingers("signal"), await lingers("worker")], [false, true]);
});

test("a service waits for the disks that it writes to", async ({ host, env, standIn }) => {
  await standIn("getent", `echo 'ben:x:1001:1001::${host.root}/ben:/bin/sh'`);
  const print = async (line: string) => {
    const io = fakeIo({ env });
    await enter(["service", "install", "--print", ...line.split(" ")], io);
    return io.outLines.join("\n");
  };
  // Every Linux has a mount at /proc.
  const worker = await print("worker --system --run-as ben --folder /proc/rtc");
  match(worker, /^RequiresMountsFor=\S+sleap-rtc\nRequiresMountsFor=\/proc\/rtc$/m);
  for (
    const line of [
      "up --user --folder /proc/rtc",
      "up --manager launchd --folder /proc/rtc",
      "signal --user --data /proc/rtc",
      `track ${host.root} --user --model run --output /proc/rtc`,
    ]
  ) match(await print(line), /--await-mount\W+(string\W+string>)?\/proc\b/, line);
  doesNotMatch(await print("up --manager windows --folder /proc/rtc"), /--await-mount/);
});

test("Deno's stand-in for node is not put on a service's PATH", async ({ env, plan }) => {
  env["PATH"] = "/root/.cache/deno/node_compat_bin:/usr/bin";
  equal((await plan({ kind: "up" })).environment["PATH"], "/usr/bin");
});

test("each format names its status file", async ({ plan }) => {
  const statusFile = "/Mäuse --- 100% <a>/status.json";
  for (const manager of ["systemd", "launchd", "windows"] as const) {
    equal(statusFileIn(renderService({ ...await plan({ manager }), statusFile })), statusFile);
  }
});

test("a worker's sandbox is settled before its service is installed", async (on) => {
  const trainer = join(on.host.root, "sleap-nn");
  await on.standIn("sleap-nn");
  const refusal = (await on.run(`install up --sleap-nn ${trainer}`)).err;
  match(refusal, /would have no sandbox.*install the package bubblewrap.*--sandbox off/);
  match((await on.run("install up --runner demo --sandbox on")).err, /requires a sandbox/);
  deepEqual(on.calls(), []);

  const service = await on.plan({ kind: "up" });
  const settle = async (flags: string[], answer?: boolean, user = service.user) => {
    const parsed = parseSync(upParser, flags);
    ok(parsed.success);
    const question = answer === undefined ? undefined : () => Promise.resolve(answer);
    const { command } = await settleSandbox(parsed.value, { ...service, user }, {
      host: on.host,
      question,
    });
    return command.slice(service.command.length);
  };
  for (const flags of ["--runner demo", "--sandbox off", "--sandbox auto"]) {
    deepEqual(await settle(flags.split(" ")), []);
  }
  await on.standIn("getent", "echo ben:x:1001:1001::/home/ben:/bin/sh");
  deepEqual(await settle([], true, "ben"), ["--sandbox", "off"]);
  deepEqual(await settle([], false, "ben"), ["--sandbox", "auto"]);
  await rejects(settle([]), /would have no sandbox/);
  deepEqual(await settle([], true), []);
  equal(await storedAnswer(join(on.host.home, ".local/share/sleap-rtc")), true);
  deepEqual(await settle([]), []);
});

test("uninstalling ends the trainers that the worker has left", async (on) => {
  const folder = join(on.host.root, "scratch");
  const service = await on.plan({ kind: "worker" });
  await on.install(service, { ...READY, worker: { name: "box", folder } });
  const supervise = async (job: string) => {
    const run = new RunFolder(join(folder, "jobs", job, "run"));
    await Deno.mkdir(run.requestsFolder, { recursive: true });
    await Deno.writeTextFile(join(folder, "jobs", job, "job.json"), "{}");
    return { run, lock: await run.lock() };
  };
  const training = await supervise("job-aaaaaaaaaaaa");
  const hung = await supervise("job-bbbbbbbbbbbb");
  using _hung = hung.lock;
  await hung.run.writeStopRequest("cancel");
  await hung.run.writeProcess("trainer", { pid: 4321, start_ticks: null, boot_id: null });
  using supervisor = new DisposableStack();
  supervisor.use(training.lock);
  await uninstallService(service, {
    ...on.host,
    pause: () => Promise.resolve(supervisor.dispose()),
  });
  deepEqual([await training.run.stopRequest(), await hung.run.stopRequest()], ["quit", "cancel"]);
  match(on.told.join(), /^Ended the run of job-a{12}\./);
  match(on.warnings.join(), /job-b{12} is still running as process 4321/);
});

test("uninstalling an earlier release's worker warns of its jobs", async ({ host, warnings }) => {
  const id = { kind: "worker", manager: "systemd", scope: "user" } as const;
  const path = servicePath(id, host);
  await Deno.mkdir(dirname(path), { recursive: true });
  const unit =
    "# Generated by `sleap-rtc service install`.\nExecStart=sleap-rtc worker --leave-jobs";
  await Deno.writeTextFile(path, unit);
  equal(await uninstallService(id, host), true);
  match(warnings.join(), /may still run/);
});

test("drain finds a service's worker, unless this user's own is meant", async (on) => {
  const data = join(on.host.home, ".local/share/sleap-rtc");
  const own = join(data, "workers", (await loadIdentity(data)).peerIdOf(Deno.hostname()));
  const folder = join(on.host.root, "scratch");
  for (const path of [own, folder]) await Deno.mkdir(path, { recursive: true });
  const service = await on.plan({ kind: "worker", scope: "system" });
  await on.install(service, { ...READY, worker: { name: "box", folder } });
  const find = (name?: string, end = false) =>
    findDrainedFolder({ name, folder: undefined, gpus: [], end }, on.host);
  deepEqual([await find(), await find("box"), await find(Deno.hostname())], [folder, folder, own]);
  await rejects(find("other"), /No worker folder found/);
  await new MaintenanceNote(own).write("A new driver");
  deepEqual([await find(), await find(undefined, true)], [folder, own]);
  using _running = await holdWorkerFolder(own, 0);
  equal(await find(), own);
});

test("each setting in the environment is either copied or reported", async (on) => {
  const others = ["HOME", "CONFIG", "LOG", "NOTIFY"].map((name) => `SLEAP_RTC_${name}`);
  const names = [...Object.values(VARIABLES), ...others];
  for (const name of names) on.env[name] = join(on.host.root, `${name}.value`);
  await on.standIn("getent", "echo ben:x:7:7::/people/ben:/bin/sh");
  const requests: Partial<ServiceRequest>[] = [
    { kind: "up" },
    { kind: "up", manager: "launchd" },
    { kind: "up", manager: "windows" },
    { kind: "up", scope: "system", runAs: "ben" },
    { kind: "signal", scope: "system" },
  ];
  for (const request of requests) {
    const service = await on.plan(request);
    const reported = on.warnings.splice(0).join().split(/\W/);
    for (const name of names) {
      const isCopied = service.manager !== "windows" && service.environment[name] === on.env[name];
      equal(reported.includes(name), !isCopied, `${name} in ${JSON.stringify(request)}`);
    }
    doesNotMatch(renderService(service), /(INVITE|TOKEN|SECRET|WEBHOOK|NOTIFY)\.value/);
  }
  on.env["SLEAP_RTC_SHORTCUTS"] = "false";
  match(
    renderService(await on.plan({ kind: "worker" })),
    /^Environment=SLEAP_RTC_SHORTCUTS=false$/m,
  );
});
