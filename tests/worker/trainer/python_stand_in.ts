/** Provides a Python environment with stand-ins for SLEAP's packages. */

import { ok } from "node:assert/strict";
import { dirname, join } from "node:path";
import PROBED_PREDICTION from "./probed_prediction.py" with { type: "text" };

/** With these files, a prediction is a call of `run_order(order, options)` in `sleap_nn/cli.py`. */
export const PROBE_FILES = {
  "probed_prediction.pth": "import probed_prediction",
  "probed_prediction.py": PROBED_PREDICTION,
};

/** Creates `folder/venv` with these files as its packages. */
export async function pythonWith(
  folder: string,
  files: Readonly<Record<string, string>>,
): Promise<{ readonly python: string; readonly packages: string }> {
  const venv = join(folder, "venv");
  const args = ["-m", "venv", "--without-pip", venv];
  ok((await new Deno.Command("python3", { args }).output()).success);
  const [version] = Deno.readDirSync(join(venv, "lib"));
  const packages = join(venv, "lib", version?.name ?? "", "site-packages");
  for (const [name, text] of Object.entries(files)) {
    await Deno.mkdir(dirname(join(packages, name)), { recursive: true });
    await Deno.writeTextFile(join(packages, name), text);
  }
  return { python: join(venv, "bin", "python"), packages };
}
