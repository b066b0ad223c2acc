/** Disks that fill up, and a share that disappears or hangs. Needs root and a private mount namespace. */

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { removeTree } from "../../../../lib/os/folder_content.ts";
import { mount } from "../../../support/small_disk.ts";

/** Only what is written takes memory. Workers start to delete their caches below 2 GB. */
const DISK_SIZE = "8g";
const FILLER_BYTES = 1024 ** 2;

/** A disk of one machine. */
export class Disk {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
    Deno.mkdirSync(path, { recursive: true });
    mount(path, DISK_SIZE);
  }

  /** Leaves no free block. Files that are deleted afterwards free theirs. */
  async fill(): Promise<void> {
    const { blocks, bfree, bsize } = statfsSync(this.path);
    this.#resize(String((blocks - bfree) * bsize + FILLER_BYTES));
    using filler = await Deno.open(join(this.path, "filler"), { create: true, append: true });
    try {
      for (;;) await filler.write(new Uint8Array(FILLER_BYTES));
    } catch (error) {
      if (!/No space left/.test(String(error))) throw error;
    }
  }

  /** Undoes {@linkcode fill}. */
  async free(): Promise<void> {
    this.#resize(DISK_SIZE);
    await removeTree(join(this.path, "filler"));
  }

  #resize(size: string): void {
    execFileSync("mount", ["-o", `remount,size=${size}`, this.path]);
  }
}

/** Storage that laptops see at `source`, and workers at `path`. */
export class Share {
  readonly source: string;
  readonly path: string;
  /** What is mounted on top of the share, and the process that holds a hung mount open. */
  #cover: { readonly holder?: ChildProcess } | undefined;

  constructor(source: string, path: string) {
    this.source = source;
    this.path = path;
    for (const folder of [source, path]) Deno.mkdirSync(folder, { recursive: true });
    execFileSync("mount", ["--bind", source, path]);
  }

  /** Whether workers cannot read it. */
  get isAway(): boolean {
    return this.#cover !== undefined;
  }

  /** Leaves an empty folder, as an unmounted share does. */
  async unmount(): Promise<void> {
    await this.restore();
    mount(this.path, "64k");
    this.#cover = {};
  }

  /** Mounts a FUSE file system whose server never answers, so every call blocks in the kernel. */
  async hang(): Promise<void> {
    await this.restore();
    const device = openSync("/dev/fuse", "r+");
    // Calls then block in the permission check. In a lookup, one worker would wait for another's, which
    // no signal interrupts. That cannot happen between real machines.
    const options = "fd=0,rootmode=40000,user_id=0,group_id=0,default_permissions";
    const script = `mount -icn -t fuse -o ${options} hung "$0" && echo mounted && exec sleep 86400`;
    const holder = spawn("sh", ["-c", script, this.path], { stdio: [device, "pipe", "inherit"] });
    closeSync(device);
    const [first] = await Promise.race([
      once(holder.stdout ?? holder, "data"),
      once(holder, "exit"),
    ]);
    if (!String(first).startsWith("mounted")) throw new Error("Cannot mount a FUSE file system");
    this.#cover = { holder };
  }

  /** Brings it back. Blocked calls fail, as they do when a soft NFS mount times out. */
  async restore(): Promise<void> {
    if (this.#cover === undefined) return;
    const { holder } = this.#cover;
    this.#cover = undefined;
    execFileSync("umount", ["-cln", this.path]);
    if (holder?.kill()) await once(holder, "exit");
  }
}
