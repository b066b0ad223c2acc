/** Builds a bundle whose processes write coverage profiles, for the system tests to start. */

import { globSync } from "node:fs";
import { SourceMap } from "node:module";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { quote } from "shell-quote";
import { bundleArguments, DENO_ENV_FILE } from "../../lib/base/bundled.ts";
import { buildBundle } from "../bundle.ts";
import { executedLines } from "./bundle_lines.ts";
import type { Executed } from "./profiles.ts";

const ROOT = join(import.meta.dirname ?? ".", "..", "..");

/** The bundle, with its command. */
export class MeasuredProgram {
  readonly command: string;
  readonly #bundle: string;
  /** The path and source map of each script that contains measured sources, by URL. */
  readonly #scripts = new Map<string, { readonly path: string; readonly map: SourceMap }>();

  private constructor(folder: string) {
    this.command = join(folder, "bin", "sleap-rtc");
    this.#bundle = join(folder, "bundle");
  }

  /**
   * Builds the program in `folder`.
   *
   * @param profiles The folder that its processes write to.
   * @param sources The absolute paths of the files to measure.
   */
  static async build(
    folder: string,
    profiles: string,
    sources: ReadonlySet<string>,
  ): Promise<MeasuredProgram> {
    const program = new MeasuredProgram(folder);
    const bundle = program.#bundle;
    await buildBundle(bundle, { hasSourceMaps: true });
    // Unlike a variable, this file also reaches processes that start with an empty environment.
    const setting = `DENO_COVERAGE_DIR='${profiles}'\n`;
    await Deno.writeTextFile(join(bundle, DENO_ENV_FILE), setting, { append: true });
    // The program reads its own name to recognize a link called sleap-nn or sleap.
    const words = quote([Deno.execPath(), ...bundleArguments(bundle)]);
    await Deno.mkdir(join(folder, "bin"));
    await Deno.writeTextFile(program.command, `#!/bin/bash -p\nexec -a "$0" ${words} "$@"\n`, {
      mode: 0o755,
    });
    for (const name of globSync("*.js", { cwd: bundle })) {
      const path = join(bundle, name);
      const map = new SourceMap(JSON.parse(await Deno.readTextFile(`${path}.map`)));
      if (map.payload.sources.some((source) => sources.has(resolve(ROOT, source)))) {
        program.#scripts.set(pathToFileURL(path).href, { path, map });
      }
    }
    return program;
  }

  /** The URLs of the scripts whose profiles matter. */
  get urls(): string[] {
    return [...this.#scripts.keys()];
  }

  /** Returns the executed line numbers of each source file, by absolute path. */
  executedLines(profiles: ReadonlyMap<string, Executed>): Map<string, number[]> {
    const files = new Map<string, number[]>();
    for (const [url, { path, map }] of this.#scripts) {
      const executed = profiles.get(url);
      if (executed === undefined) continue;
      for (const [source, lines] of executedLines(Deno.readTextFileSync(path), map, executed)) {
        files.getOrInsert(resolve(ROOT, source), []).push(...lines);
      }
    }
    return files;
  }
}
