/** Tests that the video fixes also hold where sleap-io reads a grey video in its own way. */

import { deepEqual } from "node:assert/strict";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";

/**
 * A picture's halves show the tens and units of its number. Those from 110 on have colour, and 20
 * frames were dropped after the tenth. An earlier sleap-io gets the methods of 0.10 here.
 */
const READS = `
import json, sys, av, numpy as np, sleap_io as sio
from sleap_io.io.video_reading import MediaVideo, VideoBackend
from sleap_rtc_worker.fixes.exact_frames import LAST_FRAME, open_exactly
from sleap_rtc_worker.fixes.lost_colour import colour_keeper
from sleap_rtc_worker.fixes.replaced_reader import replace_reader
from sleap_rtc_worker.upstream.patching import undo_patches

if "get_frame" not in vars(MediaVideo):
    seek = MediaVideo._read_frame
    sio.__version__ = "0.10.0"
    MediaVideo.get_frame = lambda video, at: seek(video, at)[..., :1]
    MediaVideo.get_frames = lambda video, some: np.stack([seek(video, at)[..., :1] for at in some])

path = f"{sys.argv[1]}/gap.mkv"
with av.open(path, "w") as file:
    stream = file.add_stream("libx264", rate=25, options={"crf": "0", "g": "5"})
    stream.width = stream.height = 32
    for at in range(120):
        pixels = np.full((32, 32, 3), 20 * (at % 10), "uint8")
        pixels[:16] = 20 * (at // 10)
        if at >= 110:
            pixels[..., 2] = 100
        frame = av.VideoFrame.from_ndarray(pixels)
        frame.pts = at + (20 if at >= 10 else 0)
        file.mux(stream.encode(frame))
    file.mux(stream.encode())

def grey_video():
    return MediaVideo(path, grayscale=True)
def numbers():
    pictures = [grey_video()[95], *grey_video()[[80, 81]]]
    return [10 * round(one[:16].mean() / 20) + round(one[16:].mean() / 20) for one in pictures]
def channels():
    video = grey_video()
    return [video[at].shape[-1] for at in range(120)][109:111]

found = {"plain": [numbers(), channels()]}
exact = open_exactly(path)
exact.limit(LAST_FRAME)
replace_reader(exact, compares=False)
found["counted"] = numbers()
undo_patches()
colour_keeper().start()
found["coloured"] = channels()
print(json.dumps(found))
`;

Deno.test(
  "sleap-io 0.10 reads a grey video through the fixes",
  { ignore: lacks("sleap-io") },
  () =>
    withFolder(async (folder) => {
      deepEqual(JSON.parse(await sleapPython(READS, folder)), {
        plain: [[75, 60, 61], [1, 1]],
        counted: [95, 80, 81],
        coloured: [1, 3],
      });
    }),
);
