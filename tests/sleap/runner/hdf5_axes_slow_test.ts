/** Tests that a recording with `channels_first` keeps its axes when sleap-io opens it again. */

import { deepEqual } from "node:assert/strict";
import { lacks } from "../../requirements.ts";
import { withFolder } from "../../support/condition.ts";
import { sleapPython } from "../../support/sleap_python.ts";

/** The picture has 20 rows, 30 columns and 3 channels. */
const SHAPES = `
import json, sys, h5py, numpy, sleap_io as sio
from sleap_rtc_worker.fixes.hdf5_axes import keep_hdf5_axes
recording, labels = (f"{sys.argv[1]}/{name}" for name in ("a.h5", "a.slp"))
with h5py.File(recording, "w") as file:
    file["frames"] = numpy.zeros((2, 3, 30, 20), "uint8")
video = sio.Video.from_filename(recording, input_format="channels_first", grayscale=False)
sio.Labels(videos=[video]).save(labels)
def reopened():
    video = sio.load_slp(labels).video
    video.close()
    video.open()
    return video[0].shape
plain = reopened()
keep_hdf5_axes()
print(json.dumps([plain, reopened()]))
`;

Deno.test(
  "an HDF5 recording keeps its axes",
  { ignore: lacks("sleap-io") },
  () =>
    withFolder(async (folder) => {
      deepEqual(JSON.parse(await sleapPython(SHAPES, folder)), [[3, 30, 20], [20, 30, 3]]);
    }),
);
