/** Finds the Python of an installed sleap-nn without running it. */

import { dirname, join } from "node:path";
import { isVisible } from "../../os/disk/existence.ts";
import { isExecutable } from "../../os/executable.ts";
import { PLATFORM } from "../../os/platform/platform.ts";

/** Installers write some 300 bytes, and a site's wrapper may set up a whole environment. */
const SCRIPT_BYTES_MAX = 64 * 1024;
/**
 * Matches the scripts that pip, uv and conda install. The Python is in the first line, or in the
 * second if its path is too long or has a space. pipx adds the flag `-E`.
 */
const NAMES_PYTHON =
  /^#!(?:(\/.*python[\d.]*)(?: -[A-Za-z]+)?$|\/bin\/sh\n'''exec' (["'])(.+?)\2 )/m;
/** The entry points of `sleap-nn` and `sleap-label`. */
const ENTRY_POINT = /^from (sleap_nn\.cli import cli|sleap\.gui\.app import main)$/m;

/**
 * Returns the Python of the sleap-nn or SLEAP at `path`. Returns `undefined` for a site's own
 * wrapper script, which may do more than an installer's.
 */
export async function pythonOf(path: string, platform = PLATFORM): Promise<string | undefined> {
  if (platform.executableSuffix === ".exe") {
    // A venv has it beside the launcher, and conda above. A folder of copied launchers, such as uv's,
    // may have a bare Python that lacks the package.
    const folder = dirname(path);
    const environment = dirname(dirname(path));
    const isVenv = await isVisible(join(environment, "pyvenv.cfg"));
    const python = join(isVenv ? folder : environment, "python.exe");
    return await isExecutable(python) ? python : undefined;
  }
  const script = await programHead(path);
  // A site may have added its variables to an installer's script.
  if (!ENTRY_POINT.test(script) || /\benviron\b/.test(script)) return undefined;
  const [, plain, , quoted] = NAMES_PYTHON.exec(script) ?? [];
  const python = plain ?? quoted;
  return python !== undefined && await isExecutable(python) ? python : undefined;
}

/** Returns the beginning of a program as text; empty if it may be run but not read. */
export async function programHead(path: string): Promise<string> {
  try {
    using file = await Deno.open(path);
    const bytes = new Uint8Array(SCRIPT_BYTES_MAX);
    const length = await file.read(bytes) ?? 0;
    return new TextDecoder().decode(bytes.subarray(0, length));
  } catch (error) {
    if (error instanceof Deno.errors.PermissionDenied) return "";
    throw error;
  }
}
