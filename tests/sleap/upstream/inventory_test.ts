/** Tests that the worker's Python changes and uses other packages only as its inventory declares. */

import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import FEATURES from "../../../lib/sleap/python/sleap_rtc_worker/upstream/inventory.json" with {
  type: "json",
};
import { patchNoticeIn } from "../../../lib/sleap/runner/patch_notice.ts";
import { shortcutFaultIn } from "../../../lib/sleap/runner/shortcut.ts";
import { lacks } from "../../requirements.ts";
import { pythonOutput } from "../../suites/system/harness/paced_sleap_nn.ts";
import { withFolder } from "../../support/condition.ts";
import { ROOT } from "../../support/runner/division.ts";
import { pythonWith } from "../../worker/trainer/python_stand_in.ts";
import UNDECLARED_NAMES from "./undeclared_names.py" with { type: "text" };

const options = { ignore: Deno.build.os === "windows" || lacks("python") };

const BARE = "planted: patches without patching.py: ";
const PRIVATE = "planted: uses an undeclared private name: ";
const PLANTED = {
  "import sleap_io as sio; sio.Labels.save = None": `${BARE}sio.Labels.save`,
  "def fit(kind): kind.fit = fit": `${BARE}kind.fit = fit`,
  "setattr(a, b, c)": `${BARE}setattr(a, b, c)`,
  "from unittest import mock": `${BARE}mock`,
  "import torch; vars(torch).update(a=1)": `${BARE}vars(torch)`,
  "from sleap_nn.cli import _first": `${PRIVATE}_first`,
  "self._layer._second()": `${PRIVATE}_second`,
  "getattr(layer, '_third')": `${PRIVATE}_third`,
  "intercept('sleap_io:Video.open')": "sleap_io:Video.open: declarations 1, patches 2",
  "patch('torch:save', str)": "torch:save: declarations 0, patches 1",
};

Deno.test("inventory: only planted patches and private names are undeclared", options, async () => {
  const faults = await pythonOutput("python3", "-Bc", UNDECLARED_NAMES, ...Object.keys(PLANTED));
  deepEqual(faults.trimEnd().split("\n"), Object.values(PLANTED));
});

Deno.test("inventory: each feature names a test that exists", () => {
  deepEqual(Object.values(FEATURES).filter(({ test }) => !existsSync(join(ROOT, test))), []);
});

/** Runs `code` with a sleap-nn of that version, which has nothing but a small tracker. */
function runWith(version: string, code: string): Promise<string> {
  return withFolder(async (folder) => {
    const { python } = await pythonWith(folder, {
      "sleap_nn/__init__.py": `__version__ = "${version}"`,
      "sleap_nn/tracking/tracker.py": "class Tracker: get_scores = classmethod(lambda _, n: n)",
    });
    const program = `import sys
from sleap_rtc_worker.upstream.availability import fits, is_on, must_fit, require_names
from sleap_rtc_worker.upstream.patching import intercept, undo_patches
${code}`;
    return await pythonOutput(python, "-Bc", program);
  });
}

Deno.test("inventory: a missing name turns its shortcut off", options, async () => {
  const printed = await runWith(
    "0.3.5",
    "sys.stderr = sys.stdout; assert not is_on('fast_scoring')",
  );
  deepEqual(shortcutFaultIn(printed), {
    shortcut: "fast_scoring",
    reason: "the installed packages lack sleap_nn.tracking.tracker:Tracker._scoring_functions",
  });
});

Deno.test(
  "inventory: a missing name skips its hook, with a notice",
  options,
  async () => {
    const code = "assert not fits('evaluation_progress')";
    match(
      patchNoticeIn(await runWith("0.10.0", code)) ?? "",
      /Predictor\.predict, so a training's evaluation shows no count/,
    );
  },
);

Deno.test("inventory: a missing name fails the job that needs its fix", options, async () => {
  const code = "must_fit('colour_training')";
  await rejects(runWith("0.3.6", code), /on grey pictures\. Run `sleap-rtc trainer install`/);
});

Deno.test(
  "inventory: a missing name refuses the option that needs it",
  options,
  () =>
    rejects(
      runWith("0.3.6", "require_names('prediction_filters')"),
      /lack .*Remove the --filter options/,
    ),
);

Deno.test("inventory: a fix ends with the release that has its own", options, async () => {
  const code = "print(must_fit('negative_centroids'))";
  await rejects(runWith("0.3.6", code), /marked as empty/);
  equal(await runWith("0.4.0a7", code), "False\n");
});

Deno.test("inventory: a patch must be declared, and is undone", options, async () => {
  const code = `from sleap_nn.tracking.tracker import Tracker
intercept("sleap_nn.tracking.tracker:Tracker.get_scores")(lambda plain, n: plain(n) + 1)
print(Tracker.get_scores(1), Tracker().get_scores(1))
undo_patches()
print(Tracker.get_scores(1))`;
  equal(await runWith("0.3.5", code), "2 2\n1\n");
  await rejects(runWith("0.3.5", "intercept('sys:exit')(print)"), /does not declare a patch/);
});
