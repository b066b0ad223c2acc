"""Saves splits of a package as sleap-nn does, restores them, and prints each frame's video."""

import json
import os
import sys
from contextlib import suppress
from pathlib import Path

import numpy as np
import sleap_io as sio
from sleap_rtc_worker.fixes import ordered_videos
from sleap_rtc_worker.programs import restore_videos

folder = Path(sys.argv[1])
os.chdir(folder)
skeleton = sio.Skeleton(["a", "b"])
frames = []
for index in range(3):
    sio.save_video(np.zeros((4, 32, 32, 1), dtype="uint8"), f"v{index}.mp4")
    animal = sio.Instance.from_numpy(np.ones((2, 2)), skeleton=skeleton)
    frames.append(sio.LabeledFrame(sio.load_video(f"v{index}.mp4"), index, [animal]))
sio.Labels(frames).save("sent.pkg.slp", embed="user")

ordered_videos.save_videos_in_order()
Path("run").mkdir()
Path("run/0-damaged.slp").write_text("damaged")
splits = ["012", "1", "20", "10", "210"]
for split in splits:
    labels = sio.load_slp(str(folder / "sent.pkg.slp")).extract(list(map(int, split)))
    labels.save(f"run/{split}.slp", restore_original_videos=False)
sio.load_slp("sent.pkg.slp").extract([0]).save("run/embedded.slp", embed="user")

with suppress(SystemExit):
    restore_videos.main(json.dumps({"folder": str(folder / "run")}))
for name in [*splits, "embedded"]:
    labels = sio.load_slp(f"run/{name}.slp")
    print(*(f"{Path(frame.video.filename).stem}:{frame.frame_idx}" for frame in labels))
