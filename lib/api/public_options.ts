/** Reads the options of the public API as the command line reads its own. */

import { formatFrames, parseFrames } from "../base/frames.ts";
import type { Parsed } from "../base/parsed.ts";
import { UsageError } from "../base/usage_error.ts";
import { parseRunName } from "../protocol/given_name.ts";
import { type JobDescription, parseDescription } from "../planning/job_description.ts";

/**
 * Returns the description for a program's options, read as the command line reads its own.
 *
 * @throws {UsageError} If an option is unknown or invalid.
 */
export function describeJob(options: Readonly<Record<string, unknown>>): JobDescription {
  const parsed = parseDescription(options);
  const unknown = Object.keys(options).find((name) =>
    options[name] !== undefined && !Object.hasOwn(parsed, name)
  );
  if (unknown !== undefined) throw new UsageError(`Unknown option \`${unknown}\`. Remove it.`);
  const runName = parsed.runName === undefined
    ? undefined
    : valueOf("runName", parseRunName(parsed.runName));
  if (parsed.kind !== "track" || parsed.frames === undefined) return { ...parsed, runName };
  return {
    ...parsed,
    runName,
    frames: formatFrames(valueOf("frames", parseFrames(parsed.frames))),
  };
}

function valueOf<T>(option: string, parsed: Parsed<T>): T {
  if (parsed.ok) return parsed.value;
  throw new UsageError(`Invalid ${option}: ${parsed.reason}`);
}
