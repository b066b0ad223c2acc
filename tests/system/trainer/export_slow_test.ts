/** Exports proofread files without their videos, and compares the tables with those of sleap-io. */

import { deepEqual, equal, match } from "node:assert/strict";
import { retrackingWarnings } from "../../../lib/requests/retracking_warnings.ts";
import { prepareTracking } from "../../../lib/requests/tracking_request.ts";
import { lacks } from "../../requirements.ts";
import { SleapNnLab } from "../harness/sleap_nn_lab.ts";
import { jobFolders } from "../harness/supervised_run.ts";

/** Arguments: a file, its number of videos, and a track's name. Frame 3 has a correction. */
const PROOFREAD = `
import sys, numpy as np, sleap_io as sio
path, count, name = sys.argv[1:]
skeleton, tracks = sio.Skeleton(["nose, tip", "tail"]), [sio.Track(name), sio.Track("intruder")]
shape = {"shape": (9, 64, 64, 1)}
videos = [sio.Video(f"/gone/v{at}.mp4", backend_metadata=shape, open_backend=False) for at in range(int(count))]
def poses(at):
    body = np.array([[0.0, at], [9, 9]])
    found = [sio.PredictedInstance.from_numpy(body + 30 * n, skeleton, np.ones(2), 1, track=track) for n, track in enumerate(tracks)]
    return found + [sio.Instance.from_numpy(body + 1, skeleton, track=tracks[0])] * (at == 3)
sio.Labels([sio.LabeledFrame(video, at, poses(at)) for video in videos for at in range(9)]).save(path)
labels = sio.load_slp(path)
sio.save_csv(labels, path + ".direct.csv", video=labels.videos[-1])
`;

Deno.test("sleap-nn: proofread files are exported as they are, and again after an edit", {
  ignore: lacks("sleap-nn"),
}, async () => {
  await using lab = await SleapNnLab.open();
  await lab.addWorkers("box");
  const at = (name: string) => lab.path("proofread", name);
  const read = (name: string) => Deno.readTextFileSync(at(name));
  await Deno.mkdir(at("day 2"), { recursive: true });
  await lab.runPython("-c", PROOFREAD, at("day 2/käfig #1.slp"), "2", 'résident, "A"');
  for (const name of ["resident", "renamed"]) {
    await lab.runPython("-c", PROOFREAD, at("a.slp"), "1", name);
    const input = Deno.readFileSync(at("a.slp"));
    await lab.remote("track", at("."), "--export", "csv", "--max-tracks", "2");
    equal(read("a.csv"), read("a.slp.direct.csv"));
    deepEqual(Deno.readFileSync(at("a.slp")), input);
  }
  equal(read("day 2/käfig #1.001_v1.csv"), read("day 2/käfig #1.slp.direct.csv"));
  equal(read("quality.csv").match(/",9,9,2,/g)?.length, 3);
  equal(jobFolders(lab.path("home", "workers")).length, 3);

  await using job = await prepareTracking({
    ...{ file: at("a.slp"), runner: "sleap-nn", excludeUserLabeled: false, frames: "0-2" },
    ...{ models: [], exports: [], maps: [], options: { tracking: true } },
  });
  match(
    String(await retrackingWarnings(job, "a.slp")),
    /replaces them.*track a\.slp --export csv.*labels in other frames/,
  );
});
