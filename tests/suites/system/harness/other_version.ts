/**
 * Builds other versions of this program for compatibility tests: a patched copy of the sources, or
 * a released commit.
 */

import { execFile, execFileSync } from "node:child_process";
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { SOFTWARE_VERSION } from "../../../../lib/protocol/name/version.ts";

const ROOT = fileURLToPath(new URL("../../../../", import.meta.url));
const SOURCES = ["deno.json", "deno.lock", "main.ts", "lib", "signaling"];

/** A line of a source file, and its replacement in the other version. */
type Edit = readonly [file: string, line: string, other: string];

const LINK_SPEECH = "lib/net/room/link_sending.ts";
const SAID_ON_LINKS = "const text = JSON.stringify(message);";

/** Simulates a later version, which adds unknown messages and fields to every protocol. */
export const LATER: readonly Edit[] = [
  [
    LINK_SPEECH,
    SAID_ON_LINKS,
    `link.sendMessage(JSON.stringify({ type: "later_news", about: message.type }));
     link.sendMessage(JSON.stringify({ type: "later_question", request_id: "later" }));
     const text = JSON.stringify({ ...message, later: { deep: [1] } });`,
  ],
  [
    "lib/net/link/hello.ts",
    "return JSON.stringify(helloSchema.parse(hello));",
    `return JSON.stringify({ ...helloSchema.parse(hello), later: ["much"] });`,
  ],
  [
    "lib/net/room/registration.ts",
    "metadata: this.#registrant.metadata(),",
    `metadata: this.#registrant.metadata(), later: true,`,
  ],
  [
    "lib/mesh/replica/room_draft.ts",
    "this.#put(WORKERS_OBJECT, entry.peer_id, storedEntry(entry));",
    `this.#put(WORKERS_OBJECT, entry.peer_id, { ...storedEntry(entry), later: "a field of its row" });
     this.#put(ROOT_OBJECT, \`later_row/\${entry.peer_id}/one\`, "of a kind that is new");`,
  ],
];

/** Simulates an earlier version, which omits the optional fields added to worker messages since. */
export const EARLIER: readonly Edit[] = [[
  LINK_SPEECH,
  SAID_ON_LINKS,
  `const { cut_off, joining, more, has_chunks, ...earlier } = message;
   const text = JSON.stringify(earlier);`,
]];

/**
 * Writes a patched copy of the program to the new folder `folder`, and returns its launcher.
 *
 * @throws {Error} If a line to patch is no longer in the sources.
 */
export async function makeVersion(
  folder: string,
  version: string,
  edits: readonly Edit[],
): Promise<string> {
  for (const name of SOURCES) await cp(join(ROOT, name), join(folder, name), { recursive: true });
  const numbered: Edit = [
    "deno.json",
    `"version": "${SOFTWARE_VERSION}"`,
    `"version": "${version}"`,
  ];
  for (const [file, line, other] of [numbered, ...edits]) {
    const path = join(folder, file);
    const source = await Deno.readTextFile(path);
    if (!source.includes(line)) throw new Error(`Expected \`${line}\` in ${file}, got none`);
    await Deno.writeTextFile(path, source.replace(line, other));
  }
  return await writeLauncher(folder);
}

/**
 * Unpacks the sources of a released commit into the new folder `folder`.
 *
 * @throws {Error} If the git history lacks that commit.
 */
export async function unpackRelease(folder: string, commit: string): Promise<void> {
  const archive = join(folder, "sources.tar");
  await Deno.mkdir(folder);
  execFileSync("git", ["archive", "--output", archive, commit, ...SOURCES], { cwd: ROOT });
  execFileSync("tar", ["-xf", archive, "-C", folder]);
}

/** Does the same, and returns the release's launcher. */
export async function makeRelease(folder: string, commit: string): Promise<string> {
  await unpackRelease(folder, commit);
  return await writeLauncher(folder);
}

async function writeLauncher(folder: string): Promise<string> {
  // On a busy machine, compiling all modules takes longer than a worker may take to start.
  await promisify(execFile)(Deno.execPath(), ["cache", "--quiet", "main.ts"], { cwd: folder });
  const program = join(folder, "sleap-rtc");
  const words = [Deno.execPath(), "run", "--quiet", "-A", "--config", join(folder, "deno.json")];
  const command = [...words, join(folder, "main.ts")].map((word) => `'${word}'`).join(" ");
  await Deno.writeTextFile(program, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  return program;
}
