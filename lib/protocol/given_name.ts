/** Converts user-supplied run and member names to the form that every peer accepts. */

import { basename } from "node:path";
import type { z } from "zod";
import { encodeName, isReadableName } from "../text/name_encoding.ts";
import { type Parsed, refuse } from "../base/parsed.ts";
import { runNameSchema } from "./job/job_spec.ts";
import { memberNameSchema } from "./member/pass.ts";

/** Parses the name of a run. */
export function parseRunName(typed: string): Parsed<string> {
  return parseName(typed, runNameSchema);
}

/** Derives a run name from a file name: `fly labels.pkg.slp` becomes `fly-labels`. */
export function runNameOf(file: string): string {
  const stem = basename(file).replace(/(\.pkg)?\.(slp|zip)$/i, "");
  const letters = Array.from(stem.replace(/[^\p{L}\p{M}\p{N}._-]+/gu, "-").replace(/^[.-]+/, ""));
  for (let length = Math.min(letters.length, 64); length > 0; length--) {
    const name = parseRunName(letters.slice(0, length).join(""));
    if (name.ok) return name.value;
  }
  return "training";
}

/** Parses the name on a personal invite. */
export function parseMemberName(typed: string): Parsed<string> {
  if (!typed.trim().startsWith("@")) return parseName(typed, memberNameSchema);
  return refuse(typed, "starts with @, which marks a computer. Choose another name.");
}

function parseName(typed: string, schema: z.ZodType<string>): Parsed<string> {
  const name = typed.trim();
  if (!isReadableName(name)) {
    return refuse(typed, "is empty or has invisible characters. Type the name on one line.");
  }
  // No field holds 100 characters, and encoding takes quadratic time.
  const value = [name, encodeName(name.slice(0, 100))].find((form) =>
    schema.safeParse(form).success
  );
  return value === undefined
    ? refuse(typed, "is too long. Choose a shorter name.")
    : { ok: true, value };
}
