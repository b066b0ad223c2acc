/** Tests choosing the output line that explains a trainer's failure. */

import { equal } from "node:assert/strict";
import { FailureLine } from "../../../lib/sleap/runner/failure_line.ts";
import { retryNotice } from "../../../lib/sleap/runner/out_of_memory.ts";

const outputs: [string, string[], string][] = [
  ["nothing", [], ""],
  ["words alone", ["loading", "out of memory", "  "], "out of memory"],
  [
    "an error of PyTorch, and its advice",
    [
      "Traceback (most recent call last):",
      '  File "train.py", line 3, in <module>',
      "torch.AcceleratorError: CUDA error: no kernel image is available for execution on the device",
      "For debugging consider passing CUDA_LAUNCH_BLOCKING=1",
      "Compile with `TORCH_USE_CUDA_DSA` to enable device-side assertions.",
    ],
    "torch.AcceleratorError: CUDA error: no kernel image is available for execution on the device",
  ],
  [
    "an error during an import",
    [
      "Traceback (most recent call last):",
      '  File "/env/lib/python3.11/site-packages/sleap_nn/__init__.py", line 5, in <module>',
      '  File "C:\\env\\Lib\\site-packages\\kornia\\core.py", line 9, in <module>',
      "AttributeError: module 'numpy' has no attribute 'float'",
    ],
    "AttributeError: module 'numpy' has no attribute 'float' (while importing kornia)",
  ],
  [
    "an error after a failed import that was only reported",
    [
      '  File "/env/site-packages/wandb/__init__.py", line 5, in <module>',
      "ImportError: optional",
      "Traceback (most recent call last):",
      '  File "/env/site-packages/sleap_nn/__main__.py", line 5, in <module>',
      '  File "/env/site-packages/sleap_nn/train.py", line 9, in train',
      "KeyError: 'head'",
    ],
    "KeyError: 'head'",
  ],
  [
    "a process that runs out of memory, and takes another with it",
    ["[rank1]: torch.OutOfMemoryError: CUDA out of memory", "[rank0]: RuntimeError: NCCL error"],
    "torch.OutOfMemoryError: CUDA out of memory",
  ],
  [
    "another failure after a retry",
    ["torch.OutOfMemoryError: CUDA out of memory", retryNotice(4, 2), "Killed"],
    "Killed",
  ],
  [
    "one error that led to another",
    ["KeyError: 'a'", "", "ModuleNotFoundError: No module named 'torch'"],
    "ModuleNotFoundError: No module named 'torch'",
  ],
];
for (const [what, lines, text] of outputs) {
  Deno.test(`a trainer's error line: ${what}`, () => {
    const complaint = new FailureLine();
    for (const line of lines) complaint.push(line);
    equal(complaint.text, text);
  });
}
