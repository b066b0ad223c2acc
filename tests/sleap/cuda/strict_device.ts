/** Installs the device of `strict_cuda.py` on top of `SLEAP_PYTHON`. As a program, it takes a folder. */

import { dirname, join } from "node:path";
import { layerSleapNn } from "../../suites/system/harness/generated_poses.ts";
import DRIVER from "./nvidia_smi.sh" with { type: "text" };
import DEVICE from "./strict_cuda.py" with { type: "text" };
import HOOK from "./strict_hook.py" with { type: "text" };

/** Returns the folder with the new environment's `python`, `sleap-nn` and `nvidia-smi`. */
export async function installStrictDevice(
  venv: string,
  base = Deno.env.get("SLEAP_PYTHON") ?? "",
  otherFiles: Readonly<Record<string, string>> = {},
): Promise<string> {
  const sleapNn = await layerSleapNn(venv, base, {
    ...otherFiles,
    "strict_hook.pth": "import strict_hook",
    "strict_hook.py": HOOK,
    "strict_cuda.py": DEVICE,
  });
  await Deno.writeTextFile(join(dirname(sleapNn), "nvidia-smi"), DRIVER, { mode: 0o755 });
  return dirname(sleapNn);
}

if (import.meta.main) await Promise.all(Deno.args.map((venv) => installStrictDevice(venv)));
