/** Tests exports of predictions that omit frames, and exports that cannot be written. */

import { deepEqual, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { outcomeInSentence } from "../../../lib/protocol/compat/sentences.ts";
import { readWarnings } from "../../../lib/sleap/labels/result_warnings.ts";
import { LIMIT_VARIABLE } from "../../../lib/sleap/runner/memory_request.ts";
import type { ExportFormat } from "../../../lib/sleap/runner/prediction_export.ts";
import { renderCheckCommand } from "../../../lib/sleap/runner/result_stages.ts";
import { failedExports } from "../../../lib/sleap/runner/warning_outcome.ts";
import { takeOutcomes } from "../../../lib/worker/trainer/outcome_file.ts";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";
import { runExports } from "../exports/export_stages.ts";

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
/** Prints the times of the frames that have an animal. */
const NWB_TIMES = `
import sys, numpy, pynwb
with pynwb.NWBHDF5IO(sys.argv[1]) as file:
    assert pynwb.validate(io=file) == []
    for name, module in file.read().processing.items():
        if name.startswith("SLEAP_VIDEO"):
            series = module["track=untracked"].pose_estimation_series["head"]
            print(series.get_timestamps()[:][numpy.isfinite(series.data[:, 0])].round(4).tolist())
`;

const unknownTimes = (video: string) =>
  `The nwb file's times for ${video} are not known (NaN), because the job did not get the video. ` +
  "Export the predictions again while it is in place.";

async function exported(
  folder: string,
  videos: string,
  formats: ExportFormat[],
  { prelude = "", writer = WRITE_PREDICTIONS, input = "a.mp4" } = {},
) {
  const output = join(folder, "output");
  await Deno.mkdir(output);
  await sleapPython(writer, join(output, "predictions.slp"), ...videos.split(" "));
  const places = [["/w", "/laptop"]] as const;
  await runExports(output, { package: input, export: formats }, { places, prelude });
  const outcomes = await takeOutcomes(output);
  const files = await Array.fromAsync(Deno.readDir(output), ({ name }) => ({ path: name }));
  const warnings = await readWarnings({ folder: output, files });
  // Earlier releases must find the same in the sentences.
  deepEqual(outcomes, warnings.flatMap((warning) => outcomeInSentence(warning) ?? []));
  return {
    warnings,
    written: files.map(({ path }) => path.replace("predictions.", ""))
      .filter((name) => !/slp$|txt$/.test(name)).toSorted(),
  };
}

function test(name: string, body: (folder: string) => Promise<void>): void {
  Deno.test({ name, ignore: lacks("sleap-io"), fn: () => withFolder(body) });
}

test("the analysis file has the video's length after the animal has left", async (folder) => {
  const written = ["analysis.h5", "csv", "nwb"];
  deepEqual(await exported(folder, "a.mp4=111", ["h5", "nwb", "csv"]), {
    warnings: [unknownTimes("a.mp4")],
    written,
  });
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

/** Prints the session's start, and the rate and the frames with an animal as pynwb reads them. */
const NWB_SESSION = `
import sys, numpy, pynwb
with pynwb.NWBHDF5IO(sys.argv[1]) as io:
    assert pynwb.validate(io=io) == []
    file = io.read()
    series = file.processing["SLEAP_VIDEO_000_a"]["track=untracked"].pose_estimation_series["head"]
    print(file.session_start_time, file.timestamps_reference_time, "is not known" in file.session_description)
    print(series.rate, numpy.flatnonzero(numpy.isfinite(series.data[:, 0])))
`;

test("an NWB file invents neither the session's start nor a frame rate", async (folder) => {
  deepEqual((await exported(folder, "a.mp4=00101", ["nwb"])).warnings, [unknownTimes("a.mp4")]);
  const printed = await sleapPython(NWB_SESSION, join(folder, "output/predictions.nwb"));
  deepEqual(printed.split(/\r?\n/), [
    "1970-01-01 00:00:00+00:00 1970-01-01 00:00:00+00:00 True",
    "nan [2 4]",
  ]);
});

/** Gives the first pose of a.mp4 a track, and lists another that is unused. */
const WRITE_PARTLY_TRACKED = WRITE_PREDICTIONS.replace(
  "labels.save",
  `labels.tracks = [sio.Track("one"), sio.Track("unused")]
for pose in labels[0].instances[:1]:
    pose.track = labels.tracks[0]
labels.save`,
);

/** Each pose has its own number as its x. The videos have different tracks and skeletons. */
const WRITE_TANGLE = `
import sys, numpy as np, sleap_io as sio
mouse = sio.Skeleton(["head", "tail"], edges=[("head", "tail")], name="it")
cage = sio.Skeleton(["corner", "head"], edges=[("corner", "head")], name="it")
m, taken, twin = (sio.Track(name) for name in ("m", "untracked", "m"))
a, b = (sio.Video(f"/w/{name}.mp4", backend_metadata={"shape": (3, 8, 8, 1), "fps": 10}, open_backend=False) for name in "ab")
def pose(x, track=None, skeleton=mouse, kind=sio.PredictedInstance):
    return kind.from_numpy(np.array([[x, 0.0], [x, 1]]), skeleton, track=track)
frames = [
    (a, 0, [pose(1, m), pose(2, m), pose(3, kind=sio.Instance), pose(4, taken), pose(5)]),
    (b, 0, [pose(6, skeleton=cage)]),
    (a, 1, [pose(7, twin), pose(8, m, cage)]),
    (b, 0, [pose(9, skeleton=cage)]),
]
sio.Labels([sio.LabeledFrame(*one) for one in frames], [a, b], [mouse, cage], [m, taken, twin]).save(sys.argv[1])
`;
/** Prints, for each video and reader, every pose as its frame, its track and the place of its head. */
const READ_TANGLE = `
import json, os, sys, h5py, numpy as np, pandas as pd, pynwb, sleap_io as sio
os.chdir(sys.argv[1])
def texts(rows):
    return sorted(f"{int(x)}: {frame} {track} {int(y)}" for frame, track, (x, y) in rows if not np.isnan(x))
def loaded(labels):
    return texts((one.frame_idx, pose.track.name if pose.track else "", pose["head"]["xy"]) for one in labels for pose in one)
found = {}
with pynwb.NWBHDF5IO("predictions.nwb") as io:
    assert pynwb.validate(io=io) == []
    for part in ("000_a", "001_b"):
        table = pd.read_csv(f"predictions.{part}.csv").fillna({"track": ""})
        with h5py.File(f"predictions.{part}.analysis.h5") as file:
            names = {key: [name.decode() for name in file[key]] for key in ("track_names", "node_names")}
            found[part] = {**names, "edges": file["edge_inds"][:].tolist(), "video": file["video_path"][()].decode()}
        tracks = io.read().processing["SLEAP_VIDEO_" + part].data_interfaces
        found[part].update(
            csv=texts(zip(table.frame_idx, table.track, table[["head.x", "head.y"]].values)),
            h5=loaded(sio.load_analysis_h5(f"predictions.{part}.analysis.h5")),
            nwb=texts((at, name[6:], xy) for name in tracks for at, xy in enumerate(tracks[name]["head"].data)),
        )
print(json.dumps(found))
`;

test("every format holds every pose, in tracks of the same names", async (folder) => {
  const { warnings } = await exported(folder, "", ["csv", "h5", "nwb"], { writer: WRITE_TANGLE });
  deepEqual(warnings.filter((line) => !/are not known|'it' to 'it_2'/.test(line)), []);
  const poses = (...untracked: string[]) => [
    "1: 0 m_duplicate 0",
    "2: 0 m 0",
    `3: 0 ${untracked[0]} 0`,
    "4: 0 untracked 0",
    `5: 0 ${untracked[1]} 0`,
    "7: 1 m_2 0",
    "8: 1 m 1",
  ];
  deepEqual(JSON.parse(await sleapPython(READ_TANGLE, join(folder, "output"))), {
    "000_a": {
      track_names: ["m", "untracked", "m_2", "untracked_2", "untracked_3", "m_duplicate"],
      node_names: ["head", "tail", "corner"],
      edges: [[0, 1], [2, 0]],
      video: "/laptop/a.mp4",
      csv: poses("", ""),
      h5: poses("untracked_3", "untracked_2"),
      nwb: poses("untracked_3", "untracked_2"),
    },
    "001_b": {
      track_names: ["track_0", "track_1"],
      node_names: ["corner", "head"],
      edges: [[0, 1]],
      video: "/laptop/b.mp4",
      csv: ["6: 0  1", "9: 0  1"],
      h5: ["6: 0 track_0 1", "9: 0 track_1 1"],
      nwb: ["6: 0 untracked_3 1", "9: 0 untracked_2 1"],
    },
  });
});

test("results without poses fail each table, instead of giving an empty one", async (folder) => {
  const writer = WRITE_PREDICTIONS.replace(
    "labels.save",
    "labels[0].centroids.append(sio.PredictedCentroid(x=1, y=2, score=1.0))\nlabels.save",
  );
  const { written, warnings } = await exported(folder, "a.mp4=0", ["csv", "h5", "nwb"], { writer });
  deepEqual([written, failedExports(warnings).length], [[], 3]);
  for (const warning of warnings) match(warning, /centroids, masks or boxes instead of poses/);
});

test("a body part that would repeat a column fails only the CSV file", async (folder) => {
  const writer = WRITE_PREDICTIONS.replace('"head"', '"instance"');
  const { written, warnings } = await exported(folder, "a.mp4=1", ["csv", "h5"], { writer });
  deepEqual(written, ["analysis.h5"]);
  match(failedExports(warnings).join(), /^No csv file .* instance\.score\. Rename it/);
});

test("a table keeps its columns after all poses of its tracks are deleted", async (folder) => {
  await exported(folder, "a.mp4=00", ["csv"], { writer: WRITE_PARTLY_TRACKED });
  const table = await Deno.readTextFile(join(folder, "output/predictions.csv"));
  equal(table.trim(), "track,frame_idx,instance.score,head.score,head.x,head.y");
});

/** The x of each point is the position of its body part, and the y that of its track. */
const WRITE_ODD_NAMES = `
import sys, numpy, sleap_io as sio
parts = ["L/R hip", "L_R hip", "a:b", "description", "namespace", "dimensions", "", ".", "x", "fly_1", "\\u00e9"]
skeleton = sio.Skeleton(parts, edges=[(parts[0], parts[2])], name="fly:1")
tracks = [sio.Track(name) for name in ("mouse:1", "mouse/1", "a", "a", "untracked")]
video = sio.Video("/w/a.mp4", backend_metadata={"shape": (60, 8, 8, 1)}, open_backend=False)
def animal(y, track):
    points = numpy.array([[x, y] for x in range(len(parts))], float)
    return sio.PredictedInstance.from_numpy(points, skeleton, numpy.ones(len(parts)), 1.0, track=track)
sio.Labels([sio.LabeledFrame(video, 0, [animal(*one) for one in enumerate([*tracks, None])])]).save(sys.argv[1])
`;
const NWB_NAMES = `
import json, sys, pynwb
with pynwb.NWBHDF5IO(sys.argv[1]) as file:
    tracks = file.read().processing["SLEAP_VIDEO_000_a"].data_interfaces
    one = tracks["track=a"]
    parts = one.pose_estimation_series
    print(json.dumps({
        "skeleton": [one.skeleton.name, *one.skeleton.nodes[:], *one.skeleton.edges[:].tolist()],
        "parts": sorted(parts, key=lambda name: parts[name].data[0, 0]),
        "tracks": sorted(tracks, key=lambda name: tracks[name].pose_estimation_series["x"].data[0, 1]),
    }))
`;

test("NWB changes only the names that it cannot hold, and keeps them distinct", async (folder) => {
  const { warnings } = await exported(folder, "", ["nwb"], { writer: WRITE_ODD_NAMES });
  match(warnings[0] ?? "", /^The nwb file cannot hold some names, .* 'L\/R hip' to 'L_R hip_2', /);
  const parts = "L_R hip_2,L_R hip,a_b,description_2,namespace_2,dimensions,_,__2,x,fly_1,é".split(
    ",",
  );
  deepEqual(JSON.parse(await sleapPython(NWB_NAMES, join(folder, "output/predictions.nwb"))), {
    skeleton: ["fly_1_2", ...parts, [0, 2]],
    parts,
    tracks: ["mouse_1", "mouse_1_2", "a", "a_2", "untracked", "untracked_2"].map((name) =>
      `track=${name}`
    ),
  });
});

test("a video without animals does not prevent the NWB file of the others", async (folder) => {
  deepEqual(await exported(folder, "a.mp4=00 12:30.mp4=1", ["nwb"]), {
    warnings: [unknownTimes("12:30.mp4")],
    written: ["nwb"],
  });
});

test("one video's failed export leaves no partial file, and does not affect the others", async (folder) => {
  // No file system takes a name of this length.
  const videos = `${"b".repeat(250)}.mp4=1 c.mp4= 12:30.mp4=1 d.mp4=`;
  const { warnings, written } = await exported(folder, videos, ["csv"]);
  deepEqual(written, ["002_12_30.csv"]);
  match(
    warnings.join("\n"),
    /^No csv file .* for b+\.mp4, because writing it failed: .*\n.* for c\.mp4, d\.mp4, /,
  );
});

/**
 * Arguments: the file, then its videos. Each has 10 frames/s and a pause of 2 s after frame 9, and
 * an animal in frames 9 and 12, where it is also corrected. `N.pkg` is a video within a package.
 */
const WRITE_FORMATS = `
import av, os, struct, sys, numpy as np, sleap_io as sio
from sleap_rtc_worker.fixes.video_description import describe_every_video
folder, skeleton = os.path.dirname(sys.argv[1]) + "/../", sio.Skeleton(["head"])
ticks = [index + 20 * (index > 9) for index in range(20)]
with av.open(folder + "a.mkv", "w") as file:
    stream = file.add_stream("libx264", rate=10, width=16, height=16)
    for tick in ticks:
        frame = av.VideoFrame.from_ndarray(np.zeros((16, 16, 3), np.uint8), "rgb24")
        frame.pts = 50 + tick
        file.mux(stream.encode(frame))
    file.mux(stream.encode())
with open(folder + "a.seq", "wb") as file:
    file.write(struct.pack("<I24xiI512x9Id432x", 0xFEED, 5, 1024, 4, 4, 8, 8, 16, 100, 20, 0, 24, 10))
    for tick in ticks:
        file.write(bytes(16) + struct.pack("<IHH", 1_700_000_000 + tick // 10, tick % 10 * 100, 0))
def labelled(videos):
    def animals(at):
        found = sio.PredictedInstance.from_numpy(np.ones((1, 2)), skeleton, score=1.0)
        return [found] + [sio.Instance.from_numpy(np.ones((1, 2)), skeleton, from_predicted=found)] * (at > 9)
    return sio.Labels([sio.LabeledFrame(one, at, animals(at)) for one in videos for at in (9, 12)])
sources = [sio.load_video(folder + "a.seq") for _ in range(3)]
describe_every_video()
labelled(sources).save(folder + "a.pkg.slp", embed="all", verbose=False)
packed = sio.load_slp(folder + "a.pkg.slp").videos
videos = [packed[int(x[0])] if "pkg" in x else sio.load_video(folder + x) for x in sys.argv[2:]]
labelled(videos).save(sys.argv[1], restore_original_videos=False)
`;

test("NWB has each video's own times, and a .seq video has all exports", async (folder) => {
  deepEqual(await exported(folder, "a.mkv a.seq", ["h5", "nwb"], { writer: WRITE_FORMATS }), {
    warnings: [],
    written: ["000_a.analysis.h5", "001_a.analysis.h5", "nwb"],
  });
  const times = await sleapPython(NWB_TIMES, join(folder, "output/predictions.nwb"));
  deepEqual(times.split(/\r?\n/), ["[0.9, 3.2]", "[0.9, 3.2]"]);
});

test("some videos of a package are exported, without times", async (folder) => {
  const given = { writer: WRITE_FORMATS, input: "a.pkg.slp" };
  const { warnings, written } = await exported(folder, "1.pkg 2.pkg", ["csv", "nwb"], given);
  deepEqual(written, ["000_a.pkg.csv", "001_a.pkg.csv", "nwb"]);
  match(warnings.join("\n"), /^The nwb file's times for .* are not known .* records none\.$/);
  const times = await sleapPython(NWB_TIMES, join(folder, "output/predictions.nwb"));
  deepEqual(times.split(/\r?\n/), ["[nan, nan]", "[nan, nan]"]);
});

test("NWB has a row with its own time for each frame, also for those that were not predicted", async (folder) => {
  await exported(folder, "a.mkv", ["nwb"], { writer: WRITE_FORMATS });
  const all = NWB_TIMES.replace("[numpy.isfinite(series.data[:, 0])]", "");
  const ticks = Array.from({ length: 20 }, (_, index) => index > 9 ? index + 20 : index);
  const times = await sleapPython(all, join(folder, "output/predictions.nwb"));
  deepEqual(JSON.parse(times), ticks.map((tick) => tick / 10));
});

test("NWB has no times for a raw stream, even if it is named like a container", async (folder) => {
  const writer = WRITE_FORMATS.replace('"a.mkv", "w"', '"a.mp4", "w", "h264"');
  const { warnings } = await exported(folder, "a.mp4", ["nwb"], { writer });
  match(warnings.join("\n"), /^The nwb file's times for a\.mp4 are not known .* records none\.$/);
});

/** Writes an AVI file whose rate doubles, and predicts on frames 0 to 30 and 38. Those given have an animal. */
const WRITE_VARYING = `
import sys, av, fractions, numpy as np, sleap_io as sio
path = sys.argv[1].replace("predictions.slp", "../a.avi")
with av.open(path, "w") as file:
    stream = file.add_stream("mpeg4", rate=30, width=16, height=16, options={"g": "10"})
    stream.codec_context.time_base = fractions.Fraction(1, 60)
    for index in range(52):
        frame = av.VideoFrame.from_ndarray(np.full((16, 16), 4 * index, np.uint8), "gray")
        frame.pts = index + min(index, 25)
        file.mux(stream.encode(frame))
    file.mux(stream.encode())
skeleton, video = sio.Skeleton(["head"]), sio.load_video(path)
def animals(at):
    return [sio.PredictedInstance.from_numpy(np.ones((1, 2)), skeleton, score=1.0)] * (str(at) in sys.argv)
sio.Labels([sio.LabeledFrame(video, at, animals(at)) for at in [*range(31), 38]]).save(sys.argv[1])
`;

// In this video, sleap-io's jump to frame 38 reads frame 27, which was recorded at 52/60 s.
for (
  const [frames, times] of Object.entries({
    "9 30 38": "[0.3, 0.9167, 0.8667]",
    "30 38": "[0.9167, 0.8667]",
  })
) {
  test(`NWB has the times of the pictures that labels show for frames ${frames}`, async (folder) => {
    const options = { writer: WRITE_VARYING, input: "labels.slp" };
    deepEqual((await exported(folder, frames, ["nwb"], options)).warnings, []);
    equal(await sleapPython(NWB_TIMES, join(folder, "output/predictions.nwb")), times);
  });
}

/** Writes an AV1 video with dropped frames, and notes the times of the pictures shown for two frames. */
const WRITE_AV1 = `
import sys, av, numpy as np, sleap_io as sio
path = sys.argv[1].replace("predictions.slp", "../a.mp4")
ticks = [index + 4 * min(index // 7, 3) for index in range(50)]
with av.open(path, "w") as file:
    stream = file.add_stream("libsvtav1", rate=30, width=64, height=64, options={"g": "10"})
    for index, tick in enumerate(ticks):
        frame = av.VideoFrame.from_ndarray(np.full((64, 64, 3), 5 * index, np.uint8), "rgb24")
        frame.pts = tick
        file.mux(stream.encode(frame))
    file.mux(stream.encode())
skeleton, video = sio.Skeleton(["head"]), sio.load_video(path)
shown = [round(video[at].mean() / 5) for at in (29, 37)]
assert shown != [29, 37], "the jumps are exact"
with open(path + ".times", "w") as file:
    print([round(ticks[index] / 30, 4) for index in shown], file=file, end="")
animal = lambda: sio.PredictedInstance.from_numpy(np.ones((1, 2)), skeleton, score=1.0)
sio.Labels([sio.LabeledFrame(video, at, [animal()]) for at in (29, 37)]).save(sys.argv[1])
`;

test("NWB has the times of the pictures that labels show in an AV1 video", async (folder) => {
  const options = { writer: WRITE_AV1, input: "labels.slp" };
  deepEqual((await exported(folder, "", ["nwb"], options)).warnings, []);
  equal(
    await sleapPython(NWB_TIMES, join(folder, "output/predictions.nwb")),
    await Deno.readTextFile(join(folder, "a.mp4.times")),
  );
});

/** Writes a video whose frames get brighter, with a gap in its times, and predicts on its last 10. One pose is corrected. */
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
    kept, wrong = (sio.PredictedInstance.from_numpy(np.array([[x, 30.0]]), skeleton, score=1.0) for x in (20, 50))
    return [kept, wrong, sio.Instance.from_numpy(np.array([[20.0, 10]]), skeleton, from_predicted=wrong)]
sio.Labels([sio.LabeledFrame(video, at, animals()) for at in range(50, 60)]).save(sys.argv[2])
`;
const READ_RENDERED = `
import sys, av, numpy as np
frames = [frame.to_ndarray(format="rgb24").astype(int) for frame in av.open(sys.argv[1]).decode()]
is_drawn = all([np.ptp(frame[at]) > 50 for at in ((30, 20), (30, 50), (10, 20))] == [True, False, True] for frame in frames)
print(len(frames), abs(frames[0][4, 60].mean() - 4 * 50) < 8, is_drawn)
`;

test("an mp4 shows the corrected skeletons on the frames that were predicted", async (folder) => {
  const output = join(folder, "output");
  await Deno.mkdir(output);
  await sleapPython(WRITE_UNEVEN, join(folder, "a.mp4"), join(output, "predictions.slp"));
  await sleapPython(renderCheckCommand("python").args[1] ?? "");
  await runExports(output, { package: "a.mp4", export: ["mp4"] });
  equal(await sleapPython(READ_RENDERED, join(output, "predictions.rendered.mp4")), "10 True True");
});

test("an mp4 that cannot be rendered is named, and costs no other export", async (folder) => {
  const { written, warnings } = await exported(folder, "a.mp4=1", ["csv", "mp4"]);
  deepEqual(written, ["csv"]);
  match(warnings.join(), /^No mp4 file was written, because writing it failed/);
});

/** Two videos have 1,000 frames with one animal of 10 body parts. Arguments: the file, and the tracks. */
const WRITE_TRACKS = `
import sys, numpy, sleap_io as sio
skeleton, tracks = sio.Skeleton(list("abcdefghij")), [sio.Track(str(at)) for at in range(int(sys.argv[2]))]
def frame(video, at):
    pose = sio.PredictedInstance.from_numpy(numpy.ones((10, 2)), skeleton, track=tracks[at % len(tracks)])
    return sio.LabeledFrame(video, at, [pose])
videos = [sio.Video(name, backend_metadata={"shape": (3000, 8, 8, 1)}, open_backend=False) for name in "ab"]
sio.Labels([frame(video, at) for video in videos for at in range(1000)]).save(sys.argv[1])
`;
const SMALL_WORKER = {
  writer: WRITE_TRACKS,
  prelude: `import os; os.environ["${LIMIT_VARIABLE}"] = "200000000"\n`,
};

test("exports whose tracks cannot fit in memory are refused, and the others are written", async (folder) => {
  const { written, warnings } = await exported(folder, "1000", ["nwb", "h5", "csv"], SMALL_WORKER);
  deepEqual(written, ["000_a.analysis.h5", "000_a.csv", "001_b.analysis.h5", "001_b.csv"]);
  deepEqual(failedExports(warnings), [
    "No nwb file was written, because it needs about 0.6 GB of memory, and the worker has " +
    "0.2 GB. Limit the tracks with --max-tracks, export csv, or use a worker with more memory.",
  ]);
});

test("the same poses fit in memory with two tracks", async (folder) => {
  const { written } = await exported(folder, "2", ["nwb", "h5"], SMALL_WORKER);
  deepEqual(written, ["000_a.analysis.h5", "001_b.analysis.h5", "nwb"]);
});
