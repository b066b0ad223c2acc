/**
 * Imitates cluster nodes that mount one network file system. Each node has its own host name, boot ID,
 * machine ID and FUSE mount (see `share.c`), but this machine's network and process IDs.
 *
 * A test that uses it needs `needsRoot(name, "cc", "fuse")`.
 */

import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { constants } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Program } from "../../../../../lib/demo/lab/program.ts";
import { HANG_MS } from "../condition.ts";

/** Whether all nodes see a lock, only the node that holds it, or locking fails. */
export type Locks = "shared" | "node-local" | "missing";

const LOCK_ARGUMENTS: Readonly<Record<Locks, string>> = {
  "shared": "shared",
  "node-local": "local",
  "missing": String(constants.errno.ENOSYS),
};
/**
 * Runs in the node's namespaces. Its arguments are the host name and the command that mounts.
 *
 * Linux lets a sandbox mount its own /proc only while another is fully visible. The boot ID covers a
 * file of the first, so the node gets a second.
 */
const BOOT = `
  hostname "$0"
  mkdir proc
  mount -t proc proc proc
  mount --bind boot_id /proc/sys/kernel/random/boot_id
  [ ! -e /etc/machine-id ] || mount --bind machine_id /etc/machine-id
  mkdir -p -m 700 /tmp/sleap-rtc-locks-0
  mount -t tmpfs -o mode=700 tmpfs /tmp/sleap-rtc-locks-0
  exec "$@"`;
/** The knobs are overwritten in place, so that a mount never reads an empty file. */
const KNOBS_LENGTH = 30;

/** A file server and its nodes. End the programs on the nodes before disposing of it. */
export class Share implements AsyncDisposable {
  /** Where each node mounts the share. For the test itself, this folder is empty. */
  readonly mountPoint: string;
  /** The share's files as its server has them. They never hang or fail here. */
  readonly exported: string;
  readonly #folder: string;
  /** The mount's last arguments. */
  readonly #options: readonly string[];
  readonly #mounts: Program[] = [];

  private constructor(folder: string, options: readonly string[]) {
    this.mountPoint = join(folder, "mounted");
    this.exported = join(folder, "exported");
    this.#folder = folder;
    this.#options = options;
  }

  /** Creates an empty share in `folder`. With `foldsNames`, it ignores case and Unicode form. */
  static async open(folder: string, locks: Locks, { foldsNames = false } = {}): Promise<Share> {
    const share = new Share(folder, [LOCK_ARGUMENTS[locks], ...foldsNames ? ["fold"] : []]);
    await Deno.mkdir(share.mountPoint, { recursive: true });
    await Deno.mkdir(share.exported);
    const source = fileURLToPath(new URL("share.c", import.meta.url));
    await promisify(execFile)("cc", ["-pthread", "-o", join(folder, "share"), source]);
    return share;
  }

  /** Starts a node. Returns the wrapper command that runs a program there, for a `within` option. */
  async boot(hostname: string): Promise<readonly string[]> {
    const cwd = await Deno.makeTempDir({ dir: this.#folder, prefix: `${hostname}-` });
    await Deno.writeTextFile(join(cwd, "boot_id"), `${randomUUID()}\n`);
    await Deno.writeTextFile(join(cwd, "machine_id"), `${randomUUID().replaceAll("-", "")}\n`);
    const mount = new Program({
      within: ["unshare", "--mount", "--uts", "sh", "-ec", BOOT, hostname],
      bin: join(this.#folder, "share"),
      args: [this.exported, this.mountPoint, this.#knobs, ...this.#options],
      env: {},
      cwd,
    });
    this.#mounts.push(mount);
    await mount.line(({ event }) => event === "mounted", "that it has mounted", HANG_MS);
    return ["nsenter", `--target=${mount.pid}`, "--mount", "--uts", "env", `--chdir=${cwd}`];
  }

  /** Makes every call wait until {@linkcode Share.recover}, as on a hard mount without its server. */
  hang(): Promise<void> {
    return this.#setKnobs(-1, 0);
  }

  /** Makes every call fail until {@linkcode Share.recover}. */
  fail(error: "EIO" | "ESTALE"): Promise<void> {
    return this.#setKnobs(0, constants.errno[error]);
  }

  recover(): Promise<void> {
    return this.#setKnobs(0, 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#mounts.map((mount) => mount.end()));
  }

  get #knobs(): string {
    return join(this.#folder, "knobs");
  }

  async #setKnobs(delayMs: number, errno: number): Promise<void> {
    using file = await Deno.open(this.#knobs, { create: true, write: true });
    await file.write(new TextEncoder().encode(`${delayMs} ${errno}`.padEnd(KNOBS_LENGTH)));
  }
}
