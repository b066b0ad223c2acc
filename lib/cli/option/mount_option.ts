/**
 * Defines `--mount` and `--map`, which control the files that a worker can read and their paths.
 */

import { message } from "@optique/core/message";
import { multiple } from "@optique/core/modifiers";
import { option } from "@optique/core/primitives";
import { string } from "@optique/core/valueparser";
import { quote } from "../../base/text.ts";
import type { PathMap } from "../../protocol/job/mount.ts";
import { UsageError } from "../../base/usage_error.ts";

/** `--mount LABEL=PATH` for a worker. */
export const mountOption = multiple(option("--mount", string({ metavar: "LABEL=PATH" }), {
  description: message`A folder that jobs may read videos from; may be repeated`,
}));

/** `--mount LABEL=PATH` for a command that uploads files. */
export const sharedMountOption = multiple(option("--mount", string({ metavar: "LABEL=PATH" }), {
  description:
    message`Shared folder that workers mount under the same label. Files that a worker can read there are not uploaded; may be repeated`,
}));

/** `--map FROM=TO`. */
export const mapOption = multiple(option("--map", string({ metavar: "FROM=TO" }), {
  description:
    message`Replace the prefix FROM in the labels' video paths with TO (a path here or on the worker, or LABEL:folder); may be repeated`,
}));

/** @throws {UsageError} If a value is not `LABEL=PATH`. */
export function mountsOf(texts: readonly string[]): { label: string; path: string }[] {
  return texts.map((text) => {
    const [label, path] = splitPair(text, "--mount", "LABEL=PATH");
    return { label, path };
  });
}

/**
 * A path may contain `=` too, as `rat=12/video.mp4` does. Each `=` therefore gives a map, of which
 * only the intended one has a prefix that the labels use.
 *
 * @throws {UsageError} If a value is not `FROM=TO`.
 */
export function mapsOf(texts: readonly string[]): PathMap[] {
  return texts.flatMap((text) => {
    const [from, to] = splitPair(text, "--map", "FROM=TO");
    const later = [...to.matchAll(/=(?=.)/g)].map(({ index }) => ({
      from: `${from}=${to.slice(0, index)}`,
      to: to.slice(index + 1),
    }));
    return [{ from, to }, ...later];
  });
}

function splitPair(text: string, flag: string, form: string): [string, string] {
  const at = text.indexOf("=");
  const one = text.slice(0, Math.max(0, at)).trim();
  const other = text.slice(at + 1).trim();
  if (one !== "" && other !== "") return [one, other];
  throw new UsageError(`${flag}: ${quote(text)} is incomplete. Write it as ${form}.`);
}
