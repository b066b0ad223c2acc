/** Imitates other versions of this program with a patched and renumbered copy of its sources. */

import { execFile } from "node:child_process";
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

/** Simulates a version that does not state itself when it registers, as all up to 0.7.0. */
export const UNSTATED: readonly Edit[] = [
  ["lib/net/room/registration.ts", "version: SOFTWARE_VERSION,", ""],
];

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

async function writeLauncher(folder: string): Promise<string> {
  // On a busy machine, compiling all modules takes longer than a worker may take to start.
  await promisify(execFile)(Deno.execPath(), ["cache", "--quiet", "main.ts"], { cwd: folder });
  const program = join(folder, "sleap-rtc");
  const words = [Deno.execPath(), "run", "--quiet", "-A", "--config", join(folder, "deno.json")];
  const command = [...words, join(folder, "main.ts")].map((word) => `'${word}'`).join(" ");
  await Deno.writeTextFile(program, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  return program;
}
