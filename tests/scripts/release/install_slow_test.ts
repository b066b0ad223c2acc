/** Tests `install.sh` against a local release server. */

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";

const ARCHIVE = "sleap-rtc-linux-x64.tar.gz";
const SCRIPT = join(import.meta.dirname ?? ".", "..", "..", "..", "install.sh");
const SYSTEM_PATH = Deno.env.get("PATH") ?? "";

/** Every program that the script runs, except `curl` and `wget`. */
const TOOLS = [
  "cat",
  "chmod",
  "cp",
  "cut",
  "gzip",
  "head",
  "mkdir",
  "mktemp",
  "mv",
  "rm",
  "sed",
  "tar",
]
  .concat("sha256sum", "shasum");

const hasWget = SYSTEM_PATH.split(":").some((folder) => existsSync(join(folder, "wget")));

/**
 * A release server, a home folder to install into, and a folder of stub programs first on the PATH.
 */
class Place implements AsyncDisposable {
  readonly #folder = Deno.makeTempDirSync();
  readonly #files = new Map<string, Uint8Array<ArrayBuffer>>();
  readonly #server = Deno.serve(
    { port: 0, hostname: "127.0.0.1", onListen: () => {} },
    (request) => {
      const path = new URL(request.url).pathname;
      const file = this.#files.get(path);
      return file === undefined ? new Response(null, { status: 404 }) : this.answer(path, file);
    },
  );

  /** Builds the server's response for a file. */
  answer: (path: string, file: Uint8Array<ArrayBuffer>) => Response = (_path, file) =>
    new Response(file);

  /** The shell that runs the script. A bare name is looked up among the stubs. */
  shell = "/bin/sh";

  /** Further variables of the script. */
  env: Readonly<Record<string, string>> = {};

  /** Creates the folders, which are removed on disposal. */
  constructor() {
    for (const name of ["path", "temporary"]) Deno.mkdirSync(join(this.#folder, name));
    // Simulate Linux x64 on any machine.
    this.shadow("uname", '[ "$1" = -s ] && echo Linux || echo x86_64');
    this.shadow("getconf", "echo glibc 2.36");
  }

  get home(): string {
    return this.#folder;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
    await Deno.remove(this.#folder, { recursive: true });
  }

  /**
   * Publishes a release whose binary is a shell script. `digest` overrides the archive's checksum.
   */
  async offer(release: string, script: string, digest?: string): Promise<string> {
    const folder = await Deno.makeTempDir({ dir: this.#folder });
    await Deno.writeTextFile(join(folder, "sleap-rtc"), `#!/bin/sh\n${script}\n`);
    const archive = join(folder, ARCHIVE);
    await new Deno.Command("tar", { args: ["-czf", archive, "-C", folder, "sleap-rtc"] }).output();
    const bytes = await Deno.readFile(archive);
    const line = `${digest ?? createHash("sha256").update(bytes).digest("hex")}  ${ARCHIVE}\n`;
    this.#files.set(join("/", release, ARCHIVE), bytes);
    this.#files.set(join("/", release, "SHA256SUMS"), new TextEncoder().encode(line));
    await Deno.writeTextFile(join(folder, "SHA256SUMS"), line);
    return folder;
  }

  /** Puts a program first on the script's PATH. */
  shadow(name: string, script: string): void {
    const path = join(this.#folder, "path", name);
    Deno.writeTextFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  }

  /** Runs the script, with `path` after the stubs on its PATH. */
  async install(args: readonly string[] = [], path = SYSTEM_PATH): Promise<[number, string]> {
    const { code, stdout, stderr } = await new Deno.Command(this.shell, {
      args: [SCRIPT, "--from", `http://127.0.0.1:${this.#server.addr.port}/`, ...args],
      clearEnv: true,
      cwd: this.#folder,
      env: {
        ...this.env,
        HOME: this.#folder,
        PATH: `${join(this.#folder, "path")}:${path}`,
        TMPDIR: join(this.#folder, "temporary"),
      },
    }).output();
    const decoder = new TextDecoder();
    return [code, decoder.decode(stderr) + decoder.decode(stdout)];
  }

  /** Returns the files in the script's temporary folder and in the installation folder. */
  left(): string[] {
    return ["temporary", ".local/bin"]
      .map((name) => join(this.#folder, name))
      .flatMap((folder) => existsSync(folder) ? [...Deno.readDirSync(folder)] : [])
      .map(({ name }) => name);
  }
}

/** Registers a test of the script, which needs a POSIX shell. */
function test(name: string, run: (place: Place) => Promise<void>, ignore = false): void {
  Deno.test({
    name: `install.sh ${name}`,
    ignore: ignore || Deno.build.os === "windows",
    fn: async () => {
      await using place = new Place();
      await run(place);
    },
  });
}

test("installs the latest release, and replaces it with a requested one", async (place) => {
  await place.offer("latest/download", "echo sleap-rtc 2.0.0");
  await place.offer("download/v1.0.0", "echo sleap-rtc 1.0.0");
  const [code, said] = await place.install();
  equal(code, 0, said);
  match(said, /Installed sleap-rtc 2\.0\.0 as .*\/\.local\/bin\/sleap-rtc\n.*not on PATH/);
  match((await place.install(["--version", "1.0.0"])).join(), /^0,.*Installed sleap-rtc 1\.0\.0/s);
  deepEqual(place.left(), ["sleap-rtc"]);
});

test("works with wget if curl is missing", async (place) => {
  await place.offer("latest/download", "echo sleap-rtc 2.0.0");
  for (const name of [...TOOLS, "wget"]) {
    place.shadow(name, `PATH='${SYSTEM_PATH}' exec ${name} "$@"`);
  }
  match((await place.install([], "")).join(), /^0,.*Installed/s);
}, !hasWget);

test("leaves nothing behind after a checksum mismatch", async (place) => {
  await place.offer("latest/download", "echo sleap-rtc 2.0.0", "0".repeat(64));
  match((await place.install()).join(), /^1,Error: .*tar\.gz does not match its SHA-256/);
  deepEqual(place.left(), []);
});

test("leaves nothing behind after a truncated download", async (place) => {
  await place.offer("latest/download", "echo sleap-rtc 2.0.0");
  place.answer = (path, file) => {
    if (!path.endsWith(ARCHIVE)) return new Response(file);
    const half = new Blob([file.slice(0, file.length / 2)]).stream();
    return new Response(half, { headers: { "content-length": String(file.length) } });
  };
  match((await place.install()).join(), /^1,.*Error: Could not fetch .*tar\.gz/s);
  deepEqual(place.left(), []);
});

test("keeps the old binary if the new one does not run", async (place) => {
  await place.offer("download/v1.0.0", "echo sleap-rtc 1.0.0");
  await place.offer("latest/download", "echo GLIBC_2.99 not found >&2; exit 1");
  equal((await place.install(["--version", "1.0.0"]))[0], 0);
  match((await place.install()).join(), /^1,GLIBC.*The new sleap-rtc does not run/s);
  deepEqual(place.left(), ["sleap-rtc"]);
});

test("names a limit on virtual memory if the binary does not run", async (place) => {
  await place.offer("latest/download", "echo Fatal process out of memory >&2; exit 133");
  doesNotMatch((await place.install()).join(), /ulimit/);
  place.shadow("sh", 'ulimit -v 8388608; exec /bin/sh "$@"');
  place.shell = "sh";
  match((await place.install()).join(), /^1,Fatal.*limited to 8 GB.*ulimit -v unlimited/s);
}, Deno.build.os !== "linux");

test("lists the supported systems on an unsupported one", async (place) => {
  place.shadow("getconf", "exit 1");
  match((await place.install()).join(), /^1,Error: sleap-rtc needs a Linux with glibc/);
  for (const version of ["2.17", "2.26"]) {
    place.shadow("getconf", `echo glibc ${version}`);
    match((await place.install()).join(), /^1,Error: sleap-rtc needs glibc 2.27 or newer/);
  }
  place.shadow("getconf", "echo glibc 2.27");
  place.shadow("uname", '[ "$1" = -s ] && echo Linux || echo riscv64');
  match(
    (await place.install()).join(),
    /^1,Error: .* x86_64 and arm64, not riscv64/,
  );
  place.shadow("uname", "echo FreeBSD");
  match((await place.install()).join(), /^1,Error: .* Linux and macOS, not FreeBSD/);
  deepEqual(place.left(), []);
});

test("reports a missing release and an unknown option", async (place) => {
  match((await place.install(["--version", "9"])).join(), /^1,.*not fetch .*\/v9\/SHA256SUMS/s);
  match((await place.install(["--into", "/"])).join(), /^1,Error: Unknown option --into/);
});

test("installs a release folder from its path and from its URL", async (place) => {
  const folder = await place.offer("", "echo sleap-rtc 3.0.0");
  match((await place.install(["--from", folder])).join(), /^0,.*Installed sleap-rtc 3\.0\.0/s);
  match((await place.install()).join(), /^0,Fetching http.*Installed sleap-rtc 3\.0\.0/s);
});

test("installs a compiled binary, and does not choose between versions", async (place) => {
  const dist = join(await place.offer("", ""), "my dist");
  await Deno.mkdir(dist);
  const compile = (version: string) =>
    Deno.writeTextFile(
      join(dist, `sleap-rtc-${version}-x86_64-unknown-linux-gnu`),
      `#!/bin/sh\necho sleap-rtc ${version}\n`,
    );
  const install = async (...args: string[]) =>
    (await place.install(["--from", dist, ...args])).join();
  match(await install(), /^1,.*does not exist. Build it with: deno task compile/);
  for (const from of [dist, join(dist, "missing")]) {
    match(await install("--from", from), /^1,.*\n.*\n {2}npm install -g "git\+file:\/\/\$PWD"\n$/);
  }
  await compile("1.0.0");
  match(await install(), /^0,Installed sleap-rtc 1\.0\.0/);
  await compile("2.0.0");
  match(await install(), /^1,.*several versions/);
  const notices = join(dist, "sleap-rtc-2.0.0-x86_64-unknown-linux-gnu.NOTICES.txt");
  await Deno.writeTextFile(notices, "Notices");
  match(await install("--version", "2.0.0"), /^0,Installed sleap-rtc 2\.0\.0/);
  deepEqual(place.left().sort(), ["sleap-rtc", "sleap-rtc.NOTICES.txt"]);
  match(await install("--version", "1.0.0"), /^0,/);
  deepEqual(place.left(), ["sleap-rtc"]);
  match(await install("--version", "1.0.0", "--to", notices), /^1,.*another folder with --to/s);
});

/** Simulates a Mac, and returns the options that install a compiled binary with this `script`. */
async function onMac(place: Place, script: string): Promise<string[]> {
  place.shadow("uname", '[ "$1" = -s ] && echo Darwin || echo arm64');
  place.shadow("sysctl", "echo 0");
  place.shadow("xattr", "exit 1");
  const binary = join(place.home, "sleap-rtc-1.0.0-aarch64-apple-darwin");
  await Deno.writeTextFile(binary, `#!/bin/sh\n${script}\n`);
  return ["--from", place.home];
}

test("names the startup file that the user's shell reads", async (place) => {
  await place.offer("latest/download", "echo sleap-rtc 2.0.0");
  const advice = async (env: Place["env"], args: readonly string[] = []) => {
    place.env = env;
    return /add it to (.*):\n {2}(\w+)/.exec((await place.install(args))[1])?.slice(1);
  };
  deepEqual(await advice({}), ["~/.profile", "export"]);
  deepEqual(await advice({ SHELL: "/bin/bash" }), ["~/.bashrc", "export"]);
  deepEqual(await advice({ SHELL: "/bin/zsh" }), ["~/.zshrc", "export"]);
  deepEqual(await advice({ SHELL: "/bin/zsh", ZDOTDIR: "/z" }), ["/z/.zshrc", "export"]);
  deepEqual(await advice({ SHELL: "/opt/bin/fish" }), ["~/.config/fish/config.fish", "set"]);
  deepEqual(await advice({ SHELL: "/bin/tcsh" }), ["~/.cshrc", "setenv"]);
  const mac = await onMac(place, "echo sleap-rtc 1.0.0");
  deepEqual(await advice({ SHELL: "/bin/zsh" }, mac), ["~/.zshrc", "export"]);
  deepEqual(await advice({ SHELL: "/bin/bash" }, mac), ["~/.profile", "export"]);
  await Deno.writeTextFile(join(place.home, ".bash_profile"), "");
  deepEqual(await advice({ SHELL: "/bin/bash" }, mac), ["~/.bash_profile", "export"]);
});

test("prints a line that puts any folder on PATH", async (place) => {
  await place.offer("latest/download", "echo sleap-rtc 2.0.0");
  const [, said] = await place.install(["--to", `Ann's "$new" tools!`]);
  const line = said.trimEnd().split("\n").at(-1);
  const { stdout } = await new Deno.Command("/bin/sh", { args: ["-c", `${line}\nsleap-rtc`] })
    .output();
  equal(new TextDecoder().decode(stdout), "sleap-rtc 2.0.0\n", said);
});

test("removes a Mac's quarantine before it runs the binary", async (place) => {
  const mac = await onMac(place, '[ ! -e "$HOME/quarantine" ] && echo sleap-rtc 1.0.0');
  match((await place.install(mac)).join(), /^0,Installed/);
  await Deno.writeTextFile(join(place.home, "quarantine"), "");
  const xattr = (removal: string) =>
    place.shadow(
      "xattr",
      `[ "$2" = com.apple.quarantine ] && [ -x "$3" ] && { [ "$1" = -p ] || ${removal}; }`,
    );
  xattr("false");
  match((await place.install(mac)).join(), /^1,Error: Cannot remove macOS's quarantine/);
  xattr('rm "$HOME/quarantine"');
  match((await place.install(mac)).join(), /^0,Removed macOS's quarantine.*\nInstalled/);
  deepEqual(place.left(), ["sleap-rtc"]);
});

test("has no default source in the repository", async () => {
  const { code, stderr } = await new Deno.Command("/bin/sh", { args: [SCRIPT] }).output();
  equal(code, 1);
  match(new TextDecoder().decode(stderr), /Add --from with a folder or URL/);
});
