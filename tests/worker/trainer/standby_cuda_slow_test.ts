/**
 * Tests that the real sleap-nn can be forked on a computer with a GPU. PyTorch sees a card through
 * a stub of NVML, and each call with which it would initialize CUDA is recorded.
 */

import { equal } from "node:assert/strict";
import { PREDICTION_MODULES } from "../../../lib/sleap/runner/warm_command.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { stubLibrary } from "../gpu/stub_driver.ts";
import { PYTHON_SOURCES } from "../../support/python_sources.ts";

/** The arguments are the modules to import. */
const IMPORTS = `
import contextlib, importlib, os, sys
from sleap_rtc_worker.warm.fork_safety import postpone_cuda

postpone_cuda()
import torch

calls = []
torch._C._cuda_getDeviceCount = lambda: calls.append("count") or 1
torch._C._cuda_init = lambda: calls.append("init")
for module in sys.argv[1:]:
    with contextlib.suppress(ImportError):
        importlib.import_module(module)
import sleap_rtc_worker.prediction.job
print(torch.cuda.is_available(), torch.cuda.device_count(), calls)

# The record must show a call that does initialize CUDA.
del os.environ["PYTORCH_NVML_BASED_CUDA_CHECK"]
torch.cuda.is_available()
print(calls, flush=True)
os._exit(0)
`;

Deno.test("the imports before a fork leave CUDA uninitialized, although they see a card", {
  ignore: lacks("sleap-nn", "sleap-io", "cc"),
}, () =>
  withFolder(async (folder) => {
    await stubLibrary(folder);
    const { stdout, stderr } = await new Deno.Command(Deno.env.get("SLEAP_PYTHON") ?? "", {
      args: ["-c", IMPORTS, ...PREDICTION_MODULES],
      env: { ...PYTHON_SOURCES, LD_LIBRARY_PATH: folder, STUB_NVML_COUNT: "1" },
    }).output();
    const text = new TextDecoder();
    equal(text.decode(stdout), "True 1 []\n['count']\n", text.decode(stderr));
  }));
