/** A Debian machine in a container, with a real systemd, three accounts and a disk that comes late. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Program } from "../../../lib/demo/lab/program.ts";
import { HANG_MS, LONG_HANG_MS, waitFor } from "../system/harness/condition.ts";

const BOOT = fileURLToPath(new URL("boot.sh", import.meta.url));
const PATH = "/usr/local/bin:/usr/sbin:/usr/bin";

const FILES: Readonly<Record<string, string>> = {
  // systemd-nspawn covers parts of /proc, and bubblewrap needs a whole one somewhere.
  "etc/fstab": `proc /root/proc proc defaults
/media/disk /scratch none bind,nofail,x-systemd.requires=late-disk.service
`,
  "etc/systemd/system/late-disk.service": `[Unit]
DefaultDependencies=no
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'until [ -e /run/disk-arrived ]; do sleep 0.1; done'
`,
  "etc/systemd/logind.conf.d/prompt.conf": "[Login]\nUserStopDelaySec=0\n",
  "etc/sudoers.d/ann": "ann ALL=(ALL) NOPASSWD: ALL\n",
  "etc/hostname": "lab\n",
  "etc/hosts": "127.0.0.1 localhost lab\n",
};

export type Account = "root" | "ann" | "ben" | "eve";

/** The result of a shell command. */
export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  /** Both streams. */
  readonly text: string;
}

export class SystemdMachine implements AsyncDisposable {
  readonly #root: string;
  readonly #cgroup: string;
  readonly #container: Program;
  #init = 0;

  private constructor(root: string, options: readonly string[]) {
    this.#root = root;
    const [mount = ""] = execFileSync("findmnt", ["-n", "-t", "cgroup2", "-o", "TARGET"])
      .toString().split("\n");
    const [, own = ""] = /^0::(.*)/m.exec(readFileSync("/proc/self/cgroup", "utf8")) ?? [];
    this.#cgroup = join(mount, own, basename(dirname(root)));
    Deno.mkdirSync(this.#cgroup);
    this.#container = new Program({
      within: ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', this.#cgroup],
      bin: "unshare",
      args: ["--cgroup", "--pid", "--mount-proc", "--kill-child", "sh", BOOT, root, ...options],
      env: {},
      cwd: "/",
    });
  }

  /**
   * Boots a copy of the Debian system in `base`.
   *
   * @param options Further options of systemd-nspawn.
   */
  static async boot(
    base: string,
    options: readonly string[],
  ): Promise<SystemdMachine> {
    const root = join(await Deno.makeTempDir({ prefix: "sleap-rtc-machine-" }), "root");
    execFileSync("cp", ["-a", base, root]);
    for (const [path, text] of Object.entries(FILES)) {
      await Deno.mkdir(dirname(join(root, path)), { recursive: true });
      await Deno.writeTextFile(join(root, path), text);
    }
    await using failure = new AsyncDisposableStack();
    const machine = failure.use(new SystemdMachine(root, options));
    await machine.#awaitBoot();
    await machine.run("root", "for name in ann ben eve; do useradd --create-home $name; done");
    await machine.run("root", "mkdir --mode=1777 /scratch");
    failure.move();
    return machine;
  }

  /** Runs a shell command. Except for root, that takes a login, which ends with the command. */
  async attempt(account: Account, command: string): Promise<Outcome> {
    const login = account === "root" ? [] : [
      ...["systemd-run", "--quiet", "--wait", "--pipe", "--collect", `--uid=${account}`],
      ...["--property=PAMName=login", "--property=WorkingDirectory=~"],
    ];
    const enter = ["--all", `--target=${this.#init}`, "env", "-i", `PATH=${PATH}`];
    const args = [...enter, ...login, "sh", "-ec", command];
    const program = new Program({ bin: "nsenter", args, env: {}, cwd: "/" });
    const { code } = await program.exited(LONG_HANG_MS);
    const { stdout, stderr } = program.text;
    return { code, stdout: stdout.trim(), text: stdout + stderr };
  }

  /** Like {@linkcode attempt}, but the command must succeed. */
  async run(account: Account, command: string): Promise<Outcome> {
    const outcome = await this.attempt(account, command);
    assert.equal(outcome.code, 0, `${account}: ${command}\n${outcome.text}`);
    return outcome;
  }

  /** Waits in the machine until a command succeeds for root, and returns its output. */
  async until(command: string): Promise<string> {
    const poll = `for _ in $(seq ${HANG_MS / 500}); do { ${command}; } && exit; sleep 0.5; done`;
    return (await this.run("root", `${poll}; journalctl --lines=60; exit 1`)).stdout;
  }

  /** Mounts `/scratch`, which is missing after each boot. */
  async attachDisk(): Promise<void> {
    await this.run("root", "touch /run/disk-arrived; systemctl start scratch.mount");
  }

  async reboot(): Promise<void> {
    // The shutdown may end this command too.
    await this.attempt("root", "systemctl reboot");
    await this.#awaitBoot();
  }

  /** Kills all processes without notice. Unlike a real power cut, this loses no written data. */
  async cutPower(): Promise<void> {
    Deno.kill(this.#init, "SIGKILL");
    await this.#awaitBoot();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    Deno.kill(this.#container.pid, "SIGKILL");
    await this.#container.exited(HANG_MS);
    const events = join(this.#cgroup, "cgroup.events");
    await waitFor("an empty cgroup", () => readFileSync(events, "utf8").includes("populated 0"));
    removeCgroup(this.#cgroup);
    await Deno.remove(dirname(this.#root), { recursive: true });
  }

  async #awaitBoot(): Promise<void> {
    const earlier = this.#init;
    const members = join(this.#cgroup, "payload/init.scope/cgroup.procs");
    await waitFor("the machine to boot", async () => {
      const { stdout, stderr } = this.#container.text;
      assert.doesNotMatch(stdout, /stopped with code 1\n[^]*stopped with code 1\n/, stderr);
      const pids = existsSync(members) ? readFileSync(members, "utf8").match(/\d+/g) : [];
      const [init, other] = pids?.map(Number) ?? [];
      if (init === undefined || other !== undefined || init === earlier) return false;
      this.#init = init;
      return (await this.attempt("root", "systemctl is-active systemd-user-sessions")).code === 0;
    });
  }
}

function removeCgroup(path: string): void {
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) removeCgroup(join(path, entry.name));
  }
  rmdirSync(path);
}
