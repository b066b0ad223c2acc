"""Measures videos with and without their prediction's survey, and prints JSON. Argument: FOLDER

FOLDER is from spoiled_videos.py. The videos that are added here have rare key frames, and most have noise.
"""

import json
import os
import sys
from pathlib import Path
from unittest import mock

import av
import cv2
import numpy as np
import sleap_io as sio
from sleap_rtc_worker.fixes.exact_frames import LAST_FRAME, open_exactly
from sleap_rtc_worker.fixes.video_decoders import OpenCvDecoder
from sleap_rtc_worker.programs import measure_quality
from sleap_rtc_worker.quality.picture_survey import Surveyor, save_surveys
from sleap_rtc_worker.stage.survey_file import SURVEY_NAME

FRAMES, WIDTH, HEIGHT = 600, 640, 360
SKELETON = sio.Skeleton(["head", "tail"])
NOISE = np.random.default_rng(0).normal(0, 5, (HEIGHT + FRAMES, WIDTH, 1)).astype(np.float32)


def film(name, blank=(), frozen=()):
    """The animal rests and is missed several times, which makes those frames suspects."""
    poses, x = [], 100
    with av.open(name, "w") as file:
        stream = file.add_stream(
            "libx264", 30, {"preset": "ultrafast", "g": "250"}, width=WIDTH, height=HEIGHT
        )
        for at in range(FRAMES):
            x += at % 100 < 70
            if at not in frozen:
                scene = np.full(
                    (HEIGHT, WIDTH, 3), 180 if at in blank else (90, 60, 40), np.float32
                )
                cv2.circle(scene, (x, 180), 0 if at in blank else 15, (180, 180, 180), -1)
                image = cv2.convertScaleAbs(scene + np.roll(NOISE[at : at + HEIGHT], 97 * at, 1))
                points = np.array([[x, 170], [x, 190]])
            is_found = at not in blank and not 60 <= at % 100 < 65
            poses.append(
                [sio.PredictedInstance.from_numpy(points, SKELETON, np.ones(2))] * is_found
            )
            file.mux(stream.encode(av.VideoFrame.from_ndarray(image, "rgb24")))
        file.mux(stream.encode())
    video = sio.load_video(name)
    return [sio.LabeledFrame(video, at, found) for at, found in enumerate(poses)]


def film_quietly(name, frozen=()):
    """Has no noise, and an animal so small that its steps hardly change the mean. It rests twice."""
    poses, x = [], 100
    with av.open(name, "w") as file:
        stream = file.add_stream(
            "libx264", 30, {"preset": "ultrafast", "g": "250"}, width=WIDTH, height=HEIGHT
        )
        for at in range(FRAMES):
            x += at % 300 < 150
            if at not in frozen:
                image = np.full((HEIGHT, WIDTH, 3), 40, np.uint8)
                image[:, :50] = 120
                cv2.circle(image, (x, 180), 4, (180, 180, 180), -1)
                points = np.array([[x, 176], [x, 184]])
            poses.append([sio.PredictedInstance.from_numpy(points, SKELETON, np.ones(2))])
            file.mux(stream.encode(av.VideoFrame.from_ndarray(image, "rgb24")))
        file.mux(stream.encode())
    video = sio.load_video(name)
    return [sio.LabeledFrame(video, at, found) for at, found in enumerate(poses)]


def survey(path, count, part):
    video = open_exactly(path)
    video.limit(LAST_FRAME)
    surveyor = Surveyor(range(count))
    for frame in part:
        if (image := video.read(frame)) is not None:
            surveyor.see(frame, image)
    return surveyor.survey


def measure():
    order = {
        "range": [0, None],
        "source": "",
        "predictions": "one.slp",
        "names": "names.json",
        "record": "one.json",
    }
    with mock.patch.object(
        OpenCvDecoder, "image", autospec=True, side_effect=OpenCvDecoder.image
    ) as image:
        measure_quality.main(json.dumps(order))
    picture = json.loads(Path("one.json").read_text())["videos"][0]["picture"]
    return {
        **{fault: sorted(picture[fault]["ranges"]) for fault in ("blank", "frozen")},
        "read": image.call_count,
    }


def compare(frames):
    path, count = frames[0].video.filename, len(frames)
    sio.Labels(frames).save("one.slp", embed=False)
    found = {"plain": measure()}
    halves = [range(count // 2 + 1), range(count // 2, count)]
    # The shard of an earlier release has no survey.
    for name, parts in {"whole": [range(count)], "shards": halves, "one_shard": halves[1:]}.items():
        save_surveys([survey(path, count, part) for part in parts], path, "one.slp")
        found[name] = measure()
    os.remove(SURVEY_NAME)
    return found


os.chdir(sys.argv[1])
Path("names.json").write_text("[]")
videos = [film("good.mp4"), film("spoiled.mp4", blank=range(117, 129), frozen=range(321, 345))]
videos += [film_quietly("quiet.mp4"), film_quietly("quiet_frozen.mp4", frozen=range(321, 345))]
for labels in map(sio.load_slp, ("picture/predictions.slp", "scenes/predictions.slp")):
    videos += [labels.find(video) for video in labels.videos]
print(json.dumps({Path(frames[0].video.filename).stem: compare(frames) for frames in videos}))
