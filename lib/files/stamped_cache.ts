/**
 * Keeps what was learnt from files for as long as their stamps stay the same.
 *
 * Each entry carries its own stamp, so processes may append to a cache or replace it at any time, and
 * releases without one may change the files. A lost or damaged entry only costs another read.
 */

import { dirname, join } from "node:path";
import { z } from "zod";
import { writeWholeSync } from "../os/disk/whole_file.ts";
import { compiledForMany, decodeJson } from "../protocol/decoding/decode.ts";

/** The folder of the caches, within the folder of the jobs. */
export const CACHE_FOLDER = "cache";

type Entry<Value> = readonly [key: string, stamp: string, value: Value];

/** The format of a cache. Give it another name when the meaning of its values changes. */
export interface CacheFormat<Value> {
  readonly name: string;
  entrySchema(): z.ZodType<Entry<Value>>;
}

export function cacheFormat<Value>(name: string, schema: z.ZodType<Value>): CacheFormat<Value> {
  return { name, entrySchema: compiledForMany(z.tuple([z.string(), z.string(), schema])) };
}

/** One cache: a file of JSON lines, which is read on first use. */
export class StampedCache<Value> {
  readonly #path: string;
  readonly #format: CacheFormat<Value>;
  readonly #unsaved = new Map<string, Entry<Value>>();
  #entries: Map<string, Entry<Value>> | undefined;
  #needsRewrite = false;

  /** @param part Distinguishes several caches of one format. */
  constructor(jobsFolder: string, format: CacheFormat<Value>, part = "all") {
    this.#path = join(jobsFolder, CACHE_FOLDER, `${format.name}.${part}.jsonl`);
    this.#format = format;
  }

  /** Returns the value that was set with this stamp. */
  get(key: string, stamp: string | undefined): Value | undefined {
    const entry = this.#load().get(key);
    return entry?.[1] === stamp ? entry?.[2] : undefined;
  }

  /** Does nothing without a stamp. */
  set(key: string, stamp: string | undefined, value: Value): void {
    if (stamp === undefined) return;
    const entry = [key, stamp, value] as const;
    this.#entries?.set(key, entry);
    this.#unsaved.set(key, entry);
  }

  /** Forgets all other entries. */
  keepOnly(keys: Pick<ReadonlySet<string>, "has">): void {
    const entries = this.#load();
    const others = [...entries.keys()].filter((key) => !keys.has(key));
    for (const key of others) entries.delete(key);
    this.#needsRewrite ||= others.length > 0;
  }

  /** Writes the changes, and returns whether it could. Commands also work on a full or read-only disk. */
  save(): boolean {
    if (this.#unsaved.size === 0 && !this.#needsRewrite) return true;
    const entries = this.#needsRewrite ? this.#load() : this.#unsaved;
    // A leading line feed ends a line that a crash has cut off.
    const text = Array.from(entries.values(), (entry) => `\n${JSON.stringify(entry)}`).join("");
    try {
      Deno.mkdirSync(dirname(this.#path), { recursive: true, mode: 0o700 });
      if (this.#needsRewrite) writeWholeSync(this.#path, text, { isFlushed: false });
      else Deno.writeTextFileSync(this.#path, text, { append: true, mode: 0o600 });
    } catch {
      return false;
    }
    this.#unsaved.clear();
    this.#needsRewrite = false;
    return true;
  }

  #load(): Map<string, Entry<Value>> {
    if (this.#entries !== undefined) return this.#entries;
    const lines = this.#lines();
    const entries = new Map<string, Entry<Value>>();
    for (const line of lines) {
      const entry = decodeJson(line, this.#format.entrySchema());
      if (entry.ok) entries.set(entry.value[0], entry.value);
    }
    this.#needsRewrite = lines.length > 2 * entries.size;
    for (const [key, entry] of this.#unsaved) entries.set(key, entry);
    return this.#entries = entries;
  }

  #lines(): string[] {
    try {
      return Deno.readTextFileSync(this.#path).split("\n").filter(Boolean);
    } catch {
      // A cache that is missing or unreadable is empty.
      return [];
    }
  }
}
