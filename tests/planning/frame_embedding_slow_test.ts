/** Packs every kind of source with the real sleap-io. */

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { embedFrames, InexactPackage } from "../../lib/planning/frame_embedding.ts";
import { hasSignedPixels } from "../../lib/sleap/labels/videos/pixel_type.ts";
import { withFolder } from "../support/condition.ts";
import { hasSleapPython, sleapPython } from "../support/sleap_python.ts";
import { LONG_HANG_MS } from "../suites/system/harness/condition.ts";

const PROGRAM = fileURLToPath(new URL("../../lib/sleap/python/embed_frames.py", import.meta.url));
const GENERATORS = fileURLToPath(new URL("../suites/system/differential", import.meta.url));

/** Runs `program` in `folder`, where it can import the generators. */
function generate(folder: string, program: string): Promise<string> {
  const start = "import os, sys; sys.dont_write_bytecode = True; sys.path.insert(0, sys.argv[1])";
  return sleapPython(`${start}; os.chdir(sys.argv[2])\n${program}`, GENERATORS, folder, PROGRAM);
}

Deno.test({
  name: "frame embedding: a package is exact, or it is refused with the reason",
  ignore: !hasSleapPython,
  fn: () =>
    withFolder(async (folder) => {
      const program = "import packed_sources; packed_sources.main(sys.argv[3])";
      const outcomes: [string, string][] = Object.entries(
        JSON.parse(await generate(folder, program)),
      );
      ok(outcomes.length > 50);
      for (const [source, outcome] of outcomes) {
        const [kind = "", type = ""] = source.split(" ");
        const isSigned = !type.startsWith("uint");
        const refusal = `exit code 4: its ${type} pixels would become uint8`;
        equal(outcome, isSigned ? refusal : "exact", source);
        if (!/h5$|tif$/.test(kind)) continue;
        const file = join(folder, source, "new", kind === "tif" ? "rat/0.tif" : `rat.${kind}`);
        equal(await hasSignedPixels(file), isSigned, source);
      }
    }),
});

Deno.test({
  name: "frame embedding: labels with moved pictures, packed frames and a missing video",
  ignore: !hasSleapPython,
  fn: () =>
    withFolder(async (folder) => {
      await generate(
        folder,
        `from pathlib import Path
import shutil, sleap_io as sio
from sleap_io.io.slp import write_labels
from sources import Source, label, save
here = Path.cwd()
png, jpg = Source("png", "uint8", "colour"), Source("jpg", "uint8", "colour")
label([png.write(here, "packed")], [1, 2]).save("mixed.slp", embed="user", verbose=False)
labels = sio.load_slp("mixed.slp")
labels.extend(label([png.write(here / "old", "moved")], [0, 5]).labeled_frames)
labels.suggestions.append(sio.SuggestionFrame(labels.videos[1], 7))
labels.videos.append(jpg.write(here / "old", "lost"))
kept = [(labels.videos[0], 1), (labels.videos[0], 2)]
write_labels("other.slp", labels, embed=kept, embed_all_videos=False, verbose=False)
shutil.move("old/moved", "moved")
shutil.rmtree("old")
save(label([Source("h5", "float32", "grey").write(here, "depth")], [3]), here / "depth.slp")`,
      );
      const options = {
        env: (name: string) =>
          name === "PATH" ? dirname(Deno.env.get("SLEAP_PYTHON") ?? "") : undefined,
        signal: new AbortController().signal,
        limitMs: LONG_HANG_MS,
      };
      const target = join(folder, "out.pkg.slp");
      const moved = Array.from({ length: 8 }, (_, at) => join(folder, "moved", `${at}.png`));
      const labels = join(folder, "other.slp");
      const videos = [[1, moved], [2, []]] as const;
      ok(await embedFrames({ labels, target, frames: "user+suggestions", videos }, options));
      const read = await generate(
        folder,
        `import json, numpy as np, sleap_io as sio
from sources import Source
labels, png = sio.load_slp("out.pkg.slp"), Source("png", "uint8", "colour")
places = [(0, "packed", 1), (0, "packed", 2), (1, "moved", 0), (1, "moved", 5), (1, "moved", 7)]
print(json.dumps([
    [np.array_equal(labels.videos[at][n], png.pictures(name)[n]) for at, name, n in places],
    labels.videos[1].source_video.filename,
]))`,
      );
      deepEqual(JSON.parse(read), [Array(5).fill(true), moved]);

      const depth = { labels: join(folder, "depth.slp"), target, frames: "user" } as const;
      await rejects(
        embedFrames({ ...depth, videos: [[0, [join(folder, "depth.h5")]]] }, options),
        (error) =>
          error instanceof InexactPackage &&
          /^Cannot pack frame 3 of .*depth\.h5: its float32 pixels/.test(error.message),
      );
    }),
});

Deno.test({
  name: "frame embedding: colour after a black first frame is packed, and a damaged part is not",
  ignore: !hasSleapPython,
  fn: () =>
    withFolder(async (folder) => {
      const printed = await generate(
        folder,
        `import av, json, numpy as np, pathlib, sleap_io as sio, subprocess
from sources import label
pictures = np.zeros((60, 32, 32, 3), np.uint8)
pictures[1:, :, :, 2] = 200
sio.save_video(pictures, "tank.mp4", output_params=["-g", "20", "-bf", "0"])
label([sio.load_video("tank.mp4")], [50]).save("tank.slp")
def pack():
    args = [sys.executable, sys.argv[3], "tank.slp", "tank.slp", "tank.pkg.slp", "user"]
    return subprocess.run(args).returncode
codes = [pack()]
packed = sio.load_slp("tank.pkg.slp").videos[0]
channels = packed.shape[-1]
packed.grayscale = False
blue = bool(packed[50][..., 2].min() > 190)
packed.close()
data = bytearray(pathlib.Path("tank.mp4").read_bytes())
lost = list(av.open("tank.mp4").demux(video=0))[25]
data[lost.pos : lost.pos + lost.size] = bytes(lost.size)
pathlib.Path("tank.mp4").write_bytes(data)
print(json.dumps({"codes": [*codes, pack()], "channels": channels, "blue": blue}))`,
      );
      deepEqual(JSON.parse(printed), { codes: [0, 4], channels: 1, blue: true });
    }),
});
