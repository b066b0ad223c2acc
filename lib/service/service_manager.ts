/** Installs and removes service files through systemctl, launchctl or schtasks. */

import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { dirname, isAbsolute, join } from "node:path";
import { SECOND_MS } from "../base/time.ts";
import { UsageError } from "../base/usage_error.ts";
import { readText } from "../os/disk/text_file.ts";
import { makeWhole } from "../os/disk/whole_file.ts";
import { findExecutable } from "../os/executable.ts";
import { isServiceHosted } from "../os/hosted_service.ts";
import { shellWord } from "../os/shell_word.ts";
import { type Environment, installationFolder } from "../settings/config.ts";
import {
  MARKER,
  renderService,
  type Service,
  type ServiceId,
  serviceName,
} from "./service_file.ts";

/** How long a new service must stay alive to count as started. */
const SETTLE_MS = 4 * SECOND_MS;
/** How long launchd gets to stop the previous instance. */
const UNLOAD_SECONDS = 70;

/** The machine and the user who runs the command. */
export interface Host {
  /** The folder that contains `etc` and `var`. */
  readonly root: string;
  readonly env: Environment;
  readonly cwd: string;
  readonly user: string;
  readonly home: string;
  readonly uid: number | null;
  warn(sentence: string): void;
  pause(ms: number): Promise<void>;
}

/** Where the service file is installed. */
export function servicePath(id: ServiceId, { root, home, env }: Host): string {
  const name = serviceName(id);
  const isSystem = id.scope === "system";
  if (id.manager === "windows") return join(installationFolder(env), "services", `${name}.xml`);
  if (id.manager === "launchd") {
    const folder = isSystem ? [root, "Library/LaunchDaemons"] : [home, "Library/LaunchAgents"];
    return join(...folder, `${name}.plist`);
  }
  if (isSystem) return join(root, "etc/systemd/system", `${name}.service`);
  const xdg = env("XDG_CONFIG_HOME") ?? "";
  return join(isAbsolute(xdg) ? xdg : join(home, ".config"), "systemd/user", `${name}.service`);
}

/** The command that shows how the service is doing. */
export function inspectCommand(service: Service): string {
  const name = serviceName(service);
  return {
    systemd: `journalctl ${service.scope === "user" ? "--user " : ""}-u ${name}`,
    launchd: `tail ${shellWord(service.logFile)}`,
    windows: `notepad "${service.logFile}"`,
  }[service.manager];
}

/** Writes the file, then starts or restarts the service. */
export async function installService(service: Service, host: Host): Promise<void> {
  const [name, path] = [serviceName(service), servicePath(service, host)];
  const text = `${renderService(service)}\n`;
  requireRights(service, host);
  const isUpdate = await isInstalled(path);
  switch (service.manager) {
    case "systemd": {
      const systemctl = ["systemctl", `--${service.scope}`];
      // Fails before anything is written if systemd is not running, as in a container.
      await mustRun(host, [...systemctl, "show", "--property=Version"]);
      await write(path, Buffer.from(text));
      await mustRun(host, [...systemctl, "daemon-reload"]);
      await mustRun(host, [...systemctl, "enable", name]);
      await mustRun(host, [...systemctl, "restart", name]);
      const linger = ["loginctl", "--no-ask-password", "enable-linger", host.user];
      if (service.scope === "user" && !(await run(host, linger)).ok) {
        host.warn(
          `The service stops when you log out. To keep it running: sudo loginctl enable-linger ${
            shellWord(host.user)
          }`,
        );
      }
      const isActive = async () => (await run(host, [...systemctl, "is-active", name])).ok;
      return await requireRunning(service, host, isActive);
    }
    case "launchd": {
      const domain = launchdDomain(service, host);
      await mustRun(host, ["launchctl", "enable", `${domain}/${name}`]);
      await unload(service, host);
      if (service.user === host.user) {
        await Deno.mkdir(dirname(service.logFile), { recursive: true });
      }
      await write(path, Buffer.from(text));
      await mustRun(host, ["launchctl", "bootstrap", domain, path]);
      return await requireRunning(service, host, async () => {
        const { output } = await run(host, ["launchctl", "print", `${domain}/${name}`]);
        return /^\s*state = running$/m.test(output);
      });
    }
    case "windows":
      await write(path, Buffer.from(`\ufeff${text}`, "utf16le"));
      await mustRun(host, ["schtasks", "/Create", "/F", "/TN", name, "/XML", path]);
      if (isUpdate) await mustRun(host, ["schtasks", "/End", "/TN", name]);
      await mustRun(host, ["schtasks", "/Run", "/TN", name]);
      return await requireRunning(service, host, () => isServiceHosted(service.logFile));
  }
  return service.manager satisfies never;
}

async function requireRunning(
  service: Service,
  host: Host,
  isRunning: () => Promise<boolean>,
): Promise<void> {
  await host.pause(SETTLE_MS);
  if (await isRunning()) return;
  const [name, inspect] = [serviceName(service), inspectCommand(service)];
  if (service.manager !== "windows") {
    throw new UsageError(
      `${name} is installed but exited after starting. ${service.manager} keeps retrying. See \`${inspect}\`.`,
    );
  }
  // A virus scanner may delay the first start.
  await host.pause(SETTLE_MS);
  if (await isRunning()) return;
  const signIn = service.scope === "user"
    ? " Without --system, it runs only while you are signed in to the desktop."
    : "";
  throw new UsageError(
    `${name} is installed but not running. Task Scheduler retries every minute. See \`${inspect}\`.${signIn}`,
  );
}

/** Returns why SELinux would keep systemd from starting `program` as a system service. */
export async function selinuxProblem(program: string, host: Host): Promise<string | undefined> {
  if ((await run(host, ["getenforce"])).output !== "Enforcing") return undefined;
  // The label decides, not the path: a moved file keeps its label, and an administrator can change it.
  const label = await run(host, ["stat", "--dereference", "--format=%C", "--", program]);
  if (!label.ok || !/:(\w+_home|home_bin|user_tmp)_t(:|$)/.test(label.output)) return undefined;
  return `SELinux does not let a system service run ${program}, which is labelled as a user's file. ` +
    "Install sleap-rtc system-wide with `sudo sh install.sh --to /usr/local/bin`, or use --user.";
}

/** Stops the service and removes its file. Returns false if it was not installed. */
export async function uninstallService(id: ServiceId, host: Host): Promise<boolean> {
  const [name, path] = [serviceName(id), servicePath(id, host)];
  if (!await isInstalled(path)) {
    const scope = id.scope === "user" ? "system" : "user";
    if (!existsSync(servicePath({ ...id, scope }, host))) return false;
    throw new UsageError(`${name} is installed as a ${scope} service. Add --${scope}.`);
  }
  requireRights(id, host);
  const systemctl = ["systemctl", `--${id.scope}`];
  if (id.manager === "systemd") await mustRun(host, [...systemctl, "disable", "--now", name]);
  else if (id.manager === "launchd") await unload(id, host);
  else if ((await run(host, ["schtasks", "/Query", "/TN", name])).ok) {
    await mustRun(host, ["schtasks", "/End", "/TN", name]);
    await mustRun(host, ["schtasks", "/Delete", "/F", "/TN", name]);
  }
  await Deno.remove(path);
  if (id.manager === "systemd") await mustRun(host, [...systemctl, "daemon-reload"]);
  return true;
}

/** Looks up another account's home folder. */
export async function homeOf(user: string, host: Host): Promise<string> {
  const lookup = Deno.build.os === "darwin" ? ["id", "-P"] : ["getent", "passwd"];
  const { ok, output } = await run(host, [...lookup, "--", user]);
  const home = ok ? output.split(":").at(-2) : undefined;
  if (home) return home;
  throw new UsageError(
    `Cannot find the account ${user}. Create it, or name another with --run-as.`,
  );
}

function requireRights({ manager, scope }: ServiceId, { uid }: Host): void {
  if (scope === "user" || manager === "windows" || uid === 0) return;
  throw new UsageError("A system service needs root. Run this with sudo, or leave out --system.");
}

/** @throws {UsageError} If the file exists but was not generated by `service install`. */
async function isInstalled(path: string): Promise<boolean> {
  if (!existsSync(path)) return false;
  const text = await readText(path, { what: "service file", bytesMax: 1024 * 1024 });
  if (text.includes(MARKER)) return true;
  throw new UsageError(
    `${path} was not written by \`sleap-rtc service\`. Stop that service and move the file away first.`,
  );
}

function launchdDomain({ scope }: ServiceId, { uid }: Host): string {
  return scope === "system" ? "system" : `gui/${uid}`;
}

/** `bootout` may return before the program exits, and `bootstrap` fails until it has. */
async function unload(id: ServiceId, host: Host): Promise<void> {
  const target = `${launchdDomain(id, host)}/${serviceName(id)}`;
  const { output } = await run(host, ["launchctl", "bootout", target]);
  for (let seconds = 0; seconds < UNLOAD_SECONDS; seconds++) {
    if (!(await run(host, ["launchctl", "print", target])).ok) return;
    await host.pause(SECOND_MS);
  }
  throw new UsageError(
    `${target} has not stopped. Try again when its jobs have finished. ${output}`,
  );
}

async function write(path: string, bytes: Uint8Array): Promise<void> {
  try {
    await Deno.mkdir(dirname(path), { recursive: true });
    await makeWhole(path, (aside) => Deno.writeFile(aside, bytes, { mode: 0o644 }));
  } catch (cause) {
    throw new UsageError(`Cannot write ${path}`, { cause });
  }
}

async function run(
  { env }: Host,
  [name = "", ...args]: readonly string[],
): Promise<{ ok: boolean; output: string }> {
  const program = await findExecutable(name, env);
  if (program === undefined) return { ok: false, output: `${name} is not on PATH` };
  const { success, stdout, stderr } = await new Deno.Command(program, { args }).output();
  return { ok: success, output: new TextDecoder().decode(success ? stdout : stderr).trim() };
}

async function mustRun(host: Host, command: readonly string[]): Promise<void> {
  const { ok, output } = await run(host, command);
  if (ok) return;
  throw new UsageError(
    `\`${command.map(shellWord).join(" ")}\` failed (${output.replace(/\s+/g, " ")}). ` +
      "Fix that and try again, or use `sleap-rtc service install` with --print and manage the file yourself.",
  );
}
