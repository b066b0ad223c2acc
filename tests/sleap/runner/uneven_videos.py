"""Runs exact_frames.py on videos with dropped frames, sound and damage, and prints JSON.

Arguments: FOLDER LINE... Each LINE is an input of `sleap-nn predict`, and its options.
With `unheard` in front, OpenCV's complaints go unheard, as on Windows. Each frame shows its own number.
"""

import contextlib
import errno
import io
import json
import os
import random
import re
import subprocess
import sys
from fractions import Fraction
from pathlib import Path
from unittest import mock

import av
import cv2
import imageio_ffmpeg
import numpy as np
import sleap_io as sio
import torch
from loguru import logger
from loop_order import run_loop
from sleap_nn.inference.outputs import Outputs
from sleap_nn.inference.predictor import Predictor
from sleap_rtc_worker.fixes import damaged_seeks, exact_frames
from sleap_rtc_worker.fixes.exact_frames import LAST_FRAME, open_exactly
from sleap_rtc_worker.fixes.video_decoders import Complaints, OpenCvDecoder, decodes_to_corner
from sleap_rtc_worker.fixes.video_packets import list_packets
from sleap_rtc_worker.prediction import settings
from sleap_rtc_worker.programs import measure_quality
from sleap_rtc_worker.shortcuts import parallel_reading
from sleap_rtc_worker.stage.job_warnings import WARNINGS_NAME

LENGTH = 120
LOG = io.StringIO()
B_FRAMES = {"g": "25", "bf": "2"}
AV1 = {"g": "25", "preset": "7", "svtav1-params": "lp=1"}
# The codec, its options, and what is unusual.
VIDEOS = {
    "plain.mp4": ("libx264", B_FRAMES, ""),
    "dropped.mp4": ("libx264", B_FRAMES, "gaps"),
    "dropped.mov": ("libx264", B_FRAMES, "gaps sound"),
    "trimmed.mp4": ("libx264", B_FRAMES, "edit list"),
    "cut.mp4": ("libx264", B_FRAMES, "gaps, edit list"),
    "late_gap.mp4": ("libx264", B_FRAMES, "one gap, edit list"),
    "dropped.mkv": ("libx264", B_FRAMES, "gaps"),
    "sound.mkv": ("libx264", B_FRAMES, "sound"),
    "late.mkv": ("libx264", B_FRAMES, "offset"),
    "fast.mkv": ("libx264", B_FRAMES, "bursts"),
    "dropped.avi": ("libx264", B_FRAMES, "gaps"),
    "mpeg4.avi": ("mpeg4", {"g": "25", "qmax": "3"}, "gaps"),
    "av1.mp4": ("libsvtav1", AV1, "gaps"),
    "av1.mkv": ("libsvtav1", AV1, "gaps"),
}

H264 = "-c:v libx264 -pix_fmt yuv420p -b_strategy 0 -movflags faststart"
# FFmpeg's options for the videos that are then damaged. With B-frames, every third frame is stored early.
INTACT = {
    "simple.mp4": f"{H264} -bf 0",
    "simple.mov": f"{H264} -bf 0",
    "simple.mkv": f"{H264} -bf 0 -cluster_time_limit 500",
    "simple.avi": f"{H264} -bf 0",
    "fragments.mp4": f"{H264} -bf 0 -movflags frag_keyframe+empty_moov",
    "reordered.mp4": f"{H264} -bf 2",
    "reordered.avi": f"{H264} -bf 2",
    "open.mp4": f"{H264} -bf 2 -x264-params open-gop=1",
    "xvid.avi": "-c:v mpeg4 -q:v 3 -sc_threshold 1000000000",
    "jpeg.avi": "-c:v mjpeg -q:v 3 -vf pad=64:80",
    "ffv1.avi": "-c:v ffv1 -level 3 -slicecrc 1",
    "ffv1.mkv": "-c:v ffv1 -level 3 -slicecrc 1",
}
MEASURED = [
    "cut.mp4",
    "hidden_end.mp4",
    "reference.mp4",
    "dropped.avi",
    "dropped.mkv",
    "sound.mkv",
    "cut_off.mkv",
]


def draw(number):
    bits = np.unpackbits(np.array([number], np.uint8)).reshape(2, 4)
    return np.kron(30 + 190 * bits, np.ones((32, 16), np.uint8))


def number_of(image):
    return int(np.packbits(image[16::32, 8::16, 0] > 125)[0])


def write(path, codec, options, traits):
    with av.open(path, "w") as file:
        stream = file.add_stream(codec, rate=30, options=options, width=64, height=64)
        sound = file.add_stream("aac", rate=8000, layout="mono") if "sound" in traits else None
        if "bursts" in traits:
            stream.codec_context.time_base = Fraction(1, 60)
        for number in range(-7 if "edit list" in traits else 0, LENGTH):
            frame = av.VideoFrame.from_ndarray(draw(number % 256), format="gray")
            frame.pts = number + (5 * min(max(number, 0) // 9, 6) if "gaps" in traits else 0)
            if "one gap" in traits and number >= 70:
                frame.pts += 2
            if "offset" in traits:
                frame.pts += 45
            if "bursts" in traits:
                frame.pts += min(number, 80)
            file.mux(stream.encode(frame))
        file.mux(stream.encode())
        if sound:
            silence = np.zeros((1, 8000 * 7), np.float32)
            frame = av.AudioFrame.from_ndarray(silence, format="fltp", layout="mono")
            frame.sample_rate, frame.pts = 8000, 0
            file.mux([*sound.encode(frame), *sound.encode()])


def damage(source, target, first, count=1, kept=0, filler=b"\0"):
    """Copies a video, and overwrites all but `kept` bytes of packets, from that of a frame on."""
    with av.open(source) as file:
        packets = [
            (one.pts or one.dts or 0, one.pos, one.size) for one in file.demux(video=0) if one.size
        ]
    at = packets.index(sorted(packets)[first])
    data = bytearray(Path(source).read_bytes())
    start, stop = packets[at][1] + kept, sum(packets[at + count - 1][1:])
    data[start:stop] = filler * (stop - start)
    Path(target).write_bytes(data)


def overwrite(source, target, share, new):
    """Overwrites bytes in the middle of the first key frame after that share of the file."""
    data = bytearray(Path(source).read_bytes())
    with av.open(source) as file:
        keys = (one for one in file.demux(video=0) if one.is_keyframe)
        at = next(one.pos + one.size // 2 for one in keys if one.pos > share * len(data))
    data[at : at + len(new)] = new
    Path(target).write_bytes(data)


def cut_after(source, target, frame):
    """Ends a file within the packet that follows this frame's."""
    with av.open(source) as file:
        packets = [(one.pts, one.pos + one.size) for one in file.demux(video=0) if one.size]
    Path(target).write_bytes(Path(source).read_bytes()[: sorted(packets)[frame][1] + 8])


def shorten_pictures(target, frames, missing, end=b""):
    """Copies the Motion JPEG video, with `end` in place of the last bytes of these frames."""
    with av.open("jpeg.avi") as source, av.open(target, "w") as file:
        stream = file.add_stream_from_template(source.streams.video[0])
        stream.time_base = source.streams.video[0].time_base
        for number, old in enumerate(one for one in source.demux(video=0) if one.size):
            packet = av.Packet(bytes(old)[:-missing] + end if number in frames else bytes(old))
            packet.pts, packet.dts, packet.time_base = old.pts, old.dts, old.time_base
            packet.stream, packet.is_keyframe = stream, True
            file.mux(packet)


def encode(name, options):
    """Has FFmpeg encode numbered frames with some grain, and a key frame every 20."""
    grain = np.random.default_rng(1).integers(0, 20, (LENGTH, 64, 64), np.uint8)
    frames = b"".join((draw(number) + grain[number]).tobytes() for number in range(LENGTH))
    line = f"-v error -f rawvideo -pix_fmt gray -s 64x64 -i - -g 20 -sc_threshold 0 {options}"
    subprocess.run([imageio_ffmpeg.get_ffmpeg_exe(), *line.split(), name], input=frames, check=True)


def write_damaged():
    for name, options in INTACT.items():
        encode(name, options)
        damage(name, f"key_{name}", 40, 5)
    damage("simple.mp4", "start.mp4", 0, 3)
    damage("simple.mp4", "end.mp4", 117, 3)
    damage("simple.mp4", "all.mp4", 1, 119)
    damage("simple.mp4", "reference.mp4", 45)
    damage("simple.mp4", "garbage.mp4", 45, kept=4, filler=b"\xff")
    damage("reordered.mp4", "ahead.mp4", 46)
    damage("open.mp4", "leading.mp4", 49)
    overwrite("simple.mp4", "hole.mp4", 0.3, bytes(32))
    overwrite("simple.mp4", "patched_up.mp4", 0.3, b"\0\0\1\x0c")
    cut_after("reordered.mp4", "cut_off.mp4", 46)
    cut_after("simple.mkv", "cut_off.mkv", 59)
    for name in "ffv1.avi", "ffv1.mkv":
        overwrite(name, f"checksum_{name}", 0.3, b"\x55")
    shorten_pictures("short.avi", range(LENGTH), 8)
    shorten_pictures("short_once.avi", [40], 8)
    shorten_pictures("short_marked.avi", range(LENGTH), 8, b"\xff\xd9")
    shorten_pictures("overrun_once.avi", [40], 8, b"\xff\xd9")
    shorten_pictures("halved.avi", range(40, 45), 600)


def hide_end(source, target, frames):
    """Shortens the edit list, whose first entry has its length in milliseconds."""
    data = bytearray(Path(source).read_bytes())
    at = data.rindex(b"elst") + 12
    data[at : at + 4] = ((LENGTH - frames) * 1000 // 30).to_bytes(4, "big")
    Path(target).write_bytes(data)


def usable_without(share_of_row, channels):
    """Returns whether a wide JPEG picture is usable if it lacks this share of its last 16 rows."""
    noise = np.random.default_rng(1).integers(0, 256, (160, 1000, channels), np.uint8)
    jpeg = cv2.imencode(".jpg", noise)[1].tobytes()
    return decodes_to_corner(jpeg[: -int(len(jpeg) / 10 * share_of_row)], 1000, 160)


def count_decoded(path, frames):
    """Returns how many frames are decoded to find the end, and how many seeks read `frames`."""
    video = open_exactly(path)
    with mock.patch.object(
        OpenCvDecoder, "grab", autospec=True, side_effect=OpenCvDecoder.grab
    ) as grab:
        video.limit(LAST_FRAME)
    with mock.patch.object(
        OpenCvDecoder, "seek", autospec=True, side_effect=OpenCvDecoder.seek
    ) as seek:
        assert [number_of(video.read(frame)) for frame in frames] == frames
    return {"frames": grab.call_count, "seeks": seek.call_count}


def misread_after_jumps(path):
    video = open_exactly(path)
    video.limit(LAST_FRAME)
    order = random.Random(1).sample(range(LENGTH), LENGTH)
    return [frame for frame in order if number_of(video.read(frame)) != frame]


class FailingDisk(io.FileIO):
    def read(self, _size=-1):
        raise OSError(errno.EIO, "Input/output error")


def flags_on_failing_disk(name):
    with mock.patch("builtins.open", FailingDisk):
        try:
            return f"{len(list_packets(name, LENGTH).hidden)} hidden packets"
        except OSError as error:
            return errno.errorcode[error.errno]


def count_unread(path):
    """Returns how many frames the quality check misses, and the ranges that it calls damaged."""
    predict(path)
    sio.Labels([sio.LabeledFrame(sio.load_video(path), 0)]).save("found.slp")
    Path("names.json").write_text("[]")
    files = {
        "source": path,
        "predictions": "found.slp",
        "names": "names.json",
        "record": "quality.json",
    }
    measure_quality.main(json.dumps({"range": [0, None], **files}))
    (video,) = json.loads(Path("quality.json").read_text())["videos"]
    return [video["frames_expected"] - video["frames_read"], *video["damaged"]["ranges"]]


class NumberLayer:
    """Takes the place of a network. Its one point has the number that the picture shows."""

    def predict(self, images):
        numbers = torch.tensor([number_of(image) for image in images], dtype=torch.float32)
        return Outputs(pred_keypoints=numbers.reshape(-1, 1, 1, 1).repeat(1, 1, 1, 2))


def number_model(device):
    return lambda **_options: Predictor(NumberLayer(), sio.Skeleton(["number"]), device=device)


def suggest(path, frames):
    """Saves a copy of labels in which these frames are suggested."""
    labels = sio.load_slp(path)
    ends = [part.split("-") for part in frames.split(",")]
    numbers = [at for one in ends for at in range(int(one[0]), int(one[-1]) + 1)]
    labels.suggestions = [sio.SuggestionFrame(labels.video, at) for at in numbers]
    labels.save("suggested.slp")
    return "suggested.slp"


def predict(line, device="cpu"):
    """Returns the frames that the worker's loop predicts, the numbers on them, and the notes."""
    Path("out.slp").unlink(missing_ok=True)
    with contextlib.redirect_stderr(io.StringIO()) as notes, contextlib.ExitStack() as stack:
        if line != (line := line.removeprefix("unheard ")):
            stack.enter_context(mock.patch.object(Complaints, "take", return_value=False))
            for module in exact_frames, damaged_seeks:
                stack.enter_context(mock.patch.object(module, "HEARS_COMPLAINTS", False))
        stack.enter_context(contextlib.redirect_stdout(LOG))
        stack.enter_context(mock.patch.object(Predictor, "from_model_paths", number_model(device)))
        stack.enter_context(mock.patch.object(settings, "redirect_logs_to_stderr"))
        path, *options = line.split()
        if "--only_suggested_frames" in options:
            path = suggest(path, options[options.index("--frames") + 1])
        try:
            run_loop(["--data_path", path, "--model_paths", "m", "-o", "./out.slp", *options])
        except SystemExit as end:
            print(end.code, file=sys.stderr)
    frames = sio.load_slp("out.slp") if Path("out.slp").exists() else []
    shown = {frame.frame_idx: int(frame[0].numpy()[0, 0]) for frame in frames}
    warnings = Path(WARNINGS_NAME)
    warnings.touch()
    warning = warnings.read_text()
    warnings.unlink()
    return {
        "frames": [*shown],
        "shown": [*shown.values()],
        # With --gui, the log goes to stderr too.
        "notes": re.sub(
            r"(?m)^(Starting inference|Inference complete) \|.*\n", "", notes.getvalue()
        ),
        "warning": warning,
    }


def with_several_decoders(predicted):
    """A network that is not on the CPU leaves the cores to decoders."""
    with mock.patch.object(parallel_reading, "STRETCH_FRAMES_MIN", 8):
        differing = [line for line in LINES if predict(line, "mps") != predicted[line]]
    return {
        "differing": differing,
        "used": LOG.getvalue().count("Video decoders"),
        "given_up": LOG.getvalue().count("with one decoder"),
    }


os.chdir(sys.argv[1])
logger.remove()
LINES = sys.argv[2:]
for name, recipe in VIDEOS.items():
    write(name, *recipe)
write("raw.h264", "libx264", {**B_FRAMES, "b_strategy": "0"}, "")
subprocess.run(
    [imageio_ffmpeg.get_ffmpeg_exe(), "-r", "25", "-i", "raw.h264", "-c", "copy", "wrapped.mp4"],
    check=True,
)
subprocess.run(
    [imageio_ffmpeg.get_ffmpeg_exe(), "-i", "plain.mp4", "-c", "copy", "-live", "1", "live.mkv"],
    check=True,
)
write_damaged()
damage("fragments.mp4", "two_fragments.mp4", 38, 5)
hide_end("plain.mp4", "hidden_end.mp4", 6)
write("two_keys.mp4", "libx264", {"g": "80", "sc_threshold": "0"}, "")
decoded = count_decoded("two_keys.mp4", [20, 45, 70, 115])
sio.Labels(videos=[sio.load_video("dropped.mp4")]).save("labels.slp")
sio.Labels(videos=[sio.load_video("reference.mp4")]).save("damaged.slp")
sio.Labels(videos=[sio.load_video("open.mp4")]).save("open.slp")
predicted = {line: predict(line) for line in LINES}
misread = {name: misread_after_jumps(name) for name in VIDEOS}
print(
    json.dumps(
        {
            "misread": misread,
            "decoded": decoded,
            "usable": [usable_without(share, count) for share in (0.05, 0.3) for count in (1, 3)],
            "failing_disk": flags_on_failing_disk("cut.mp4"),
            "unread": {name: count_unread(name) for name in MEASURED},
            "predictions": [predicted[line] for line in LINES],
            "parallel": with_several_decoders(predicted),
        }
    )
)
