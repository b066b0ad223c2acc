/**
 * Opens an `.slp` file as HDF5 with `h5wasm`, and refuses any that has data in other files or an
 * unsupported format.
 */

import { File, Module, ready } from "h5wasm/node";
import { errorMessage } from "../../../base/error_message.ts";
import { stampOf } from "../../../os/disk/file_stamp.ts";
import { ObjectHeaders } from "./object_headers.ts";
import { LabelsDamaged, LabelsRefused } from "./refusal.ts";
import { requireSupportedFormat } from "./slp_format.ts";

/** Maximum objects per file. SLEAP writes a dozen, plus five per video. */
const MEMBERS_MAX = 50_000;
/** Maximum group nesting. SLEAP uses two levels. */
const DEPTH_MAX = 16;
/** How the library reports a system call that failed to open or read the file. */
const SYSTEM_ERROR =
  /(?:unable to open file: name|file read failed: time) = .*?error message = '([^']*)'/s;
/** Checked files that are remembered. Lower: a training on more files checks each repeatedly. */
const CHECKED_MAX = 256;

/** The versions of files that have passed the checks. A command opens its labels a dozen times. */
const checked = new Set<string>();

/**
 * Opens the file at `path`, calls `work` and closes it.
 *
 * @param mode `a` to allow writing.
 * @throws {LabelsRefused} If it refers to other files, or its format is unsupported.
 * @throws {LabelsDamaged} If it is not valid HDF5.
 */
export async function withLabelsFile<T>(
  path: string,
  mode: "r" | "a",
  work: (file: File) => T,
): Promise<T> {
  await ready;
  // Otherwise the library only prints errors, and returns uninitialized memory.
  Module.activate_throwing_error_handler();
  try {
    const file = new File(path, mode);
    try {
      checkOnce(file, path);
      return work(file);
    } finally {
      file.close();
    }
  } catch (cause) {
    if (!isOfLibrary(cause)) throw cause;
    const [, systemError] = SYSTEM_ERROR.exec(errorMessage(cause)) ?? [];
    // No cause: the library's message is a page of its own stack trace.
    throw new LabelsDamaged(
      systemError === undefined
        ? `${path} is damaged or incomplete. Copy or save it again.`
        : `${path} cannot be read from its disk: ${systemError}`,
    );
  } finally {
    Module.deactivate_throwing_error_handler();
  }
}

/** Whether the error is an HDF5 diagnostic or a WebAssembly trap. */
function isOfLibrary(error: unknown): boolean {
  return error instanceof WebAssembly.RuntimeError ||
    error instanceof Error && error.message.startsWith("HDF5-DIAG");
}

function checkOnce(file: File, path: string): void {
  const info = Deno.statSync(path);
  const stamp = stampOf(info);
  const version = [path, info.dev, stamp].join();
  if (checked.has(version)) return;
  requireOneFile(file, path);
  requireSupportedFormat(file, path);
  if (checked.size === CHECKED_MAX) checked.clear();
  if (stamp !== undefined) checked.add(version);
}

/** Checks every named object for external data, reading only its header. */
function requireOneFile(file: File, path: string): void {
  using headers = new ObjectHeaders(path);
  const refuse = (name: string, got: string): never => {
    throw new LabelsRefused(
      `The labels file ${path} has ${got} at ${name}, which is not supported; save it again ` +
        "in SLEAP",
    );
  };
  const top = headerAddress(file, "/");
  const seen = new Set([top]);
  // The library resolves names from the root, whichever group is asked.
  const groups = [{ name: "", depth: 0, names: headers.inspect(top).names }];
  let members = 0;
  for (let next = groups.pop(); next !== undefined; next = groups.pop()) {
    const keys = Module.get_names(file.file_id, `/${next.name}`, false);
    if (next.names !== undefined && next.names !== keys.length) {
      refuse(`/${next.name}`, "hidden names");
    }
    for (const key of keys) {
      const name = `${next.name}${key}`;
      if (++members > MEMBERS_MAX) refuse(name, `more than ${MEMBERS_MAX} members`);
      if (Object.keys(file.get_external_link(name)).length > 0) {
        refuse(name, "a link to another file");
      }
      // A soft link's target is visited under its own name.
      if (file.get_link(name) !== null) continue;
      const address = headerAddress(file, name);
      // Hard links may point to the same object, or to an ancestor group.
      if (seen.has(address)) continue;
      seen.add(address);
      const { isGroup, names, foreignData } = headers.inspect(address);
      if (foreignData !== undefined) {
        refuse(name, `${foreignData} (data in other files)`);
      }
      if (!isGroup) continue;
      if (next.depth === DEPTH_MAX) refuse(name, `more than ${DEPTH_MAX} levels of nested groups`);
      groups.push({ name: `${name}/`, depth: next.depth + 1, names });
    }
  }
}

/** Returns the address of an object's header, which HDF5 uses as its object reference. */
export function headerAddress(file: File, name: string): number {
  const reference = Uint8Array.from(Module.create_object_reference(file.file_id, name));
  return Number(new DataView(reference.buffer).getBigUint64(0, true));
}
