/** Tests exports of predictions that omit frames, and exports that cannot be written. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { readWarnings } from "../../../lib/sleap/labels/result_warnings.ts";
import type { ExportFormat } from "../../../lib/sleap/runner/prediction_export.ts";
import { renderCheckCommand, resultStages } from "../../../lib/sleap/runner/result_stages.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";

/** Arguments: the file, then NAME=DIGITS for each video: the number of animals in each frame. */
const WRITE_PREDICTIONS = `
import sys, numpy, sleap_io as sio
labels = sio.Labels(skeletons=[sio.Skeleton(["head"])])
def animal():
    return sio.PredictedInstance.from_numpy(numpy.ones((1, 2)), skeleton=labels.skeleton, score=1.0)
for name, digits in (word.split("=") for word in sys.argv[2:]):
    video = sio.Video(f"/w/{name}", backend_metadata={"shape": (60, 8, 8, 1)}, open_backend=False)
    labels.videos.append(video)
    for index, digit in enumerate(digits):
        labels.append(sio.LabeledFrame(video, index, [animal() for _ in range(int(digit))]))
labels.save(sys.argv[1])
`;
const COUNT_FRAMES = "import sys, h5py; print(h5py.File(sys.argv[1])['tracks'].shape[-1])";
const NWB_TIMES = `
import sys, pynwb
with pynwb.NWBHDF5IO(sys.argv[1]) as file:
    poses = file.read().processing["SLEAP_VIDEO_000_a"]["track=untracked"]
    print(poses.pose_estimation_series["head"].get_timestamps()[:].tolist())
`;
/** Makes the table of b.mp4 fail after its file is created. */
const FAILING_WRITER = `
import sleap_io
def save_csv(labels, path, video):
    open(path, "w").close()
    if "b.mp4" in video.filename:
        raise OSError("No space left\\non device")
sleap_io.save_csv = save_csv
`;

async function exported(folder: string, videos: string, formats: ExportFormat[], prelude = "") {
  const [output, names] = [join(folder, "output"), join(folder, "names.json")];
  await Deno.mkdir(output);
  await Deno.writeTextFile(names, JSON.stringify([["/w", "/laptop"]]));
  await sleapPython(WRITE_PREDICTIONS, join(output, "predictions.slp"), ...videos.split(" "));
  const paths = { inputOf: String, output, texts: "", names };
  for (const { command } of resultStages({ export: formats }, paths, "python")) {
    const [, program = "", ...args] = command.args;
    await sleapPython(prelude + program, ...args);
  }
  const files = await Array.fromAsync(Deno.readDir(output), ({ name }) => ({ path: name }));
  return {
    warnings: await readWarnings({ folder: output, files }),
    written: files.map(({ path }) => path.replace("predictions.", ""))
      .filter((name) => !/slp$|txt$/.test(name)).toSorted(),
  };
}

function test(name: string, body: (folder: string) => Promise<void>): void {
  Deno.test({ name, ignore: lacks("sleap-io"), fn: () => withFolder(body) });
}

test("the analysis file has the video's length after the animal has left", async (folder) => {
  const written = ["analysis.h5", "csv", "nwb"];
  deepEqual(await exported(folder, "a.mp4=111", ["h5", "nwb", "csv"]), { warnings: [], written });
  equal(await sleapPython(COUNT_FRAMES, join(folder, "output/predictions.analysis.h5")), "60");
});

test("predictions without frames get a table, and the other exports are named", async (folder) => {
  deepEqual(await exported(folder, "a.mp4=", ["h5", "csv"]), {
    warnings: ["No h5 file was written, because the predictions have no frames to export."],
    written: ["csv"],
  });
});

test("frames without animals get an analysis file, but no NWB file", async (folder) => {
  deepEqual(await exported(folder, "a.mp4=000", ["nwb", "h5"]), {
    warnings: ["No nwb file was written, because no animal was found."],
    written: ["analysis.h5"],
  });
});

for (const [animals, times] of [["00101", "[2.0, 4.0]"], ["01101", "[1.0, 2.0, 4.0]"]]) {
  test(`the times in an NWB file are the frame numbers ${times}`, async (folder) => {
    deepEqual(await exported(folder, `a.mp4=${animals}`, ["nwb"]), {
      warnings: [],
      written: ["nwb"],
    });
    equal(await sleapPython(NWB_TIMES, join(folder, "output/predictions.nwb")), times);
  });
}

test("NWB asks for identities if there are several animals", async (folder) => {
  match((await exported(folder, "a.mp4=12", ["nwb"])).warnings.join(), /Add --tracking\.$/);
});

test("a video without animals does not prevent the NWB file of the others", async (folder) => {
  deepEqual(await exported(folder, "a.mp4=00 b.mp4=1", ["nwb"]), {
    warnings: [],
    written: ["nwb"],
  });
});

test("one video's failed export leaves no partial file, and does not affect the others", async (folder) => {
  const videos = "b.mp4=1 c.mp4= 12:30.mp4=1 d.mp4=";
  const { warnings, written } = await exported(folder, videos, ["csv"], FAILING_WRITER);
  deepEqual(written, ["002_12_30.csv"]);
  match(
    warnings.join("\n"),
    /^No csv file .* for b\.mp4, .* OSError: No space left on device\.\n.* for c\.mp4, d\.mp4, /,
  );
});

/** Writes a video whose frames get brighter, with a gap in its times, and predicts on its last 10. */
const WRITE_UNEVEN = `
import sys, av, numpy as np, sleap_io as sio
with av.open(sys.argv[1], "w") as file:
    stream = file.add_stream("libx264", rate=10, width=64, height=48, options={"g": "5"})
    for index in range(60):
        frame = av.VideoFrame.from_ndarray(np.full((48, 64, 3), 4 * index, np.uint8), "rgb24")
        frame.pts = index + 20 * (index > 9)
        file.mux(stream.encode(frame))
    file.mux(stream.encode())
skeleton, video = sio.Skeleton(["head"]), sio.load_video(sys.argv[1])
def animals():
    return [sio.PredictedInstance.from_numpy(np.array([[20.0, 30]]), skeleton=skeleton, score=1.0)]
sio.Labels([sio.LabeledFrame(video, at, animals()) for at in range(50, 60)]).save(sys.argv[2])
`;
const READ_RENDERED = `
import sys, av
frames = [frame.to_ndarray(format="rgb24").astype(int) for frame in av.open(sys.argv[1]).decode()]
is_drawn = all(frame[30, 20].max() - frame[30, 20].min() > 50 for frame in frames)
print(len(frames), abs(frames[0][4, 60].mean() - 4 * 50) < 8, is_drawn)
`;

test("an mp4 shows the skeletons on the frames that were predicted", async (folder) => {
  const [output, names] = [join(folder, "output"), join(folder, "names.json")];
  await Deno.mkdir(output);
  await Deno.writeTextFile(names, "[]");
  await sleapPython(WRITE_UNEVEN, join(folder, "a.mp4"), join(output, "predictions.slp"));
  const paths = { inputOf: String, output, texts: "", names };
  const stages = resultStages({ package: "a.mp4", export: ["mp4"] }, paths, "python");
  for (
    const { args: [, program = "", ...args] } of [
      renderCheckCommand("python"),
      ...stages.map(({ command }) => command),
    ]
  ) {
    await sleapPython(program, ...args);
  }
  equal(await sleapPython(READ_RENDERED, join(output, "predictions.rendered.mp4")), "10 True True");
});

test("an mp4 that cannot be rendered is named, and costs no other export", async (folder) => {
  const { written, warnings } = await exported(folder, "a.mp4=1", ["csv", "mp4"]);
  deepEqual(written, ["csv"]);
  match(warnings.join(), /^No mp4 file was written, because writing it failed/);
});
