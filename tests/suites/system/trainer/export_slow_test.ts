/** Exports proofread files without their videos, and compares the tables with their poses. */

import { deepEqual, equal, match } from "node:assert/strict";
import { retrackingWarnings } from "../../../../lib/planning/retracking_warnings.ts";
import { prepareTracking } from "../../../../lib/planning/tracking_request.ts";
import { lacks } from "../../../requirements.ts";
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
`;

/** Returns the table of those poses. `cell` is the first track's name, as CSV quotes it. */
function table(cell: string): string {
  const header =
    'track,frame_idx,instance.score,"nose, tip.score","nose, tip.x","nose, tip.y",tail.score,tail.x,tail.y';
  const rows = Array.from({ length: 9 }, (_, at) => [
    at === 3 ? `${cell},3,,,1.0,4.0,,10.0,10.0` : `${cell},${at},1.0,1.0,0.0,${at}.0,1.0,9.0,9.0`,
    `intruder,${at},1.0,1.0,30.0,${30 + at}.0,1.0,39.0,39.0`,
  ]);
  return [header, ...rows.flat(), ""].join("\n");
}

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
    equal(read("a.csv"), table(name));
    deepEqual(Deno.readFileSync(at("a.slp")), input);
  }
  equal(read("day 2/käfig #1.001_v1.csv"), table('"résident, ""A"""'));
  equal(read("quality.csv").match(/",9,9,2,/g)?.length, 3);
  equal(jobFolders(lab.path("home", "workers")).length, 3);

  await using job = await prepareTracking({
    file: at("a.slp"),
    runner: "sleap-nn",
    excludeUserLabeled: false,
    frames: "0-2",
    models: [],
    exports: [],
    maps: [],
    options: { tracking: true },
  });
  match(
    (await retrackingWarnings(job, "a.slp")).map(({ text }) => text).join(),
    /replaces them.*track a\.slp --export csv.*labels in other frames/,
  );
});
