"""Writes recordings with dropped frames into FOLDER, and prints as JSON what OpenCV makes of them."""

import json
import os
import subprocess
import sys
import zlib
from pathlib import Path

import av
import cv2
import imageio_ffmpeg
from sleap_rtc_worker.fixes.video_decoders import OpenCvDecoder

SOURCE = (
    "-f lavfi -i testsrc2=s=64x64:r=30:d=7,select='not(between(n,70,99))' -fps_mode passthrough"
)
SOUND = "-f lavfi -i anullsrc=r=8000:cl=mono:d=7"
FRAGMENTS = "-movflags frag_keyframe+empty_moov"
X265 = "-c:v libx265 -x265-params log-level=none:keyint=24:min-keyint=24:scenecut=0:b-adapt=0"
COPY = "-i plain.mp4 -c copy"
# Leaves out the first packets, as a recorder does that joins a camera's stream.
JOINED = "-c copy -bsf:v noise=drop=lt(n\\,9)"
RECIPES = {
    "plain.mp4": f"{SOURCE} -g 24 -movflags faststart",
    "plain.mkv": COPY,
    "live.mkv": f"{COPY} -live 1",
    "open.mkv": f"{SOURCE} -g 23 -x264-params open-gop=1:b-adapt=0",
    "open_hevc.mkv": f"{SOURCE} {X265}",
    "closed_hevc.mkv": f"{SOURCE} {X265}:open-gop=0:radl=2",
    "mpeg4.avi": f"{SOUND} {SOURCE} -map 0 -map 1 -g 24 -c:a pcm_u8",
    "h264.avi": f"{SOURCE} -c:v libx264 -g 24 -bf 0",
    "fragments.mp4": f"{COPY} {FRAGMENTS}",
    "fragments.mov": f"{SOURCE} -c:v mjpeg {FRAGMENTS}",
    "index_and_fragments.mp4": f"{COPY} -movflags frag_keyframe",
    "sound_first.mp4": f"{SOUND} -i plain.mp4 -map 0 -map 1 -c:v copy {FRAGMENTS}+omit_tfhd_offset",
    "each_frame.mp4": f"{COPY} -movflags frag_every_frame+empty_moov+default_base_moof",
    "cmaf.mp4": f"{COPY} -movflags cmaf+frag_keyframe",
    "dash.mp4": f"{COPY} -movflags dash+frag_keyframe+global_sidx",
    "smooth.mp4": f"{COPY} -f ismv",
    "trimmed.mp4": f"-ss 0.51 {COPY}",
    "trimmed_fragments.mp4": f"-ss 0.51 {COPY} {FRAGMENTS}+delay_moov",
    "delayed.mp4": f"{COPY} -output_ts_offset 2",
    "joined.mkv": f"-i plain.mp4 {JOINED}",
    "joined.mp4": f"-i plain.mp4 {JOINED}",
    "joined_fragments.mp4": f"-i plain.mp4 {JOINED} {FRAGMENTS}",
    "joined_open.mkv": f"-i open.mkv {JOINED}",
    "joined_open_hevc.mkv": f"-i open_hevc.mkv {JOINED}",
    "joined_closed_hevc.mkv": f"-i closed_hevc.mkv {JOINED}",
    "joined_mpeg4.mkv": f"-i mpeg4.avi -an {JOINED}",
    "joined.avi": f"-i h264.avi {JOINED}",
    "split_open.mkv": "-ss 1 -i open.mkv -c copy",
    "split_open.mp4": "-ss 1 -i open.mkv -c copy",
    "split_open_hevc.mkv": "-ss 1 -i open_hevc.mkv -c copy",
    "split_closed_hevc.mkv": "-ss 1 -i closed_hevc.mkv -c copy -output_ts_offset 1",
}
SOUGHT = ("plain.mp4", "plain.mkv", "h264.avi", "fragments.mp4", "fragments.mov", "cmaf.mp4")
CRASHED = (
    "plain.mp4",
    "live.mkv",
    "fragments.mp4",
    "fragments.mov",
    "sound_first.mp4",
    "mpeg4.avi",
)


def cut_within_packet(name: str) -> None:
    with av.open(name) as file:
        packet = list(file.demux(video=0))[130]
    Path(f"crashed_{name}").write_bytes(
        Path(name).read_bytes()[: packet.pos + packet.size * 3 // 4]
    )


def hide_end() -> None:
    data = bytearray(Path("plain.mp4").read_bytes())
    at = data.index(b"elst") + 12
    data[at : at + 4] = (int.from_bytes(data[at : at + 4], "big") * 3 // 4).to_bytes(4, "big")
    Path("hidden_end.mp4").write_bytes(data)


def decoded_times(name: str) -> list[float]:
    return [time / 1000 for time in iter(OpenCvDecoder(name).grab, None)]


def sought_frames(name: str) -> "list[int | None]":
    """Returns the frame that a seek to each number shows."""
    decoder = OpenCvDecoder(name)
    frames = {}
    for frame, _ in enumerate(iter(decoder.grab, None)):
        frames[zlib.crc32(decoder.image()[..., ::-1].tobytes())] = frame
    sought = []
    capture = cv2.VideoCapture(name, cv2.CAP_FFMPEG, [cv2.CAP_PROP_N_THREADS, 1])
    for number in range(decoder.claimed_frames()):
        capture.set(cv2.CAP_PROP_POS_FRAMES, number)
        is_read, image = capture.read()
        sought.append(frames.get(zlib.crc32(image.tobytes())) if is_read else None)
    return sought


os.chdir(sys.argv[1])
for target, recipe in RECIPES.items():
    subprocess.run(
        [imageio_ffmpeg.get_ffmpeg_exe(), "-v", "error", *recipe.split(), target], check=True
    )
for source in CRASHED:
    cut_within_packet(source)
hide_end()
times = {name: decoded_times(name) for name in sorted(os.listdir())}
# OpenCV finds no time for the last frames of these.
for codec in "libx264", "mpeg4":
    recipe = f"-v error {SOURCE} -c:v {codec} -bf 2 {codec}_reordered.avi"
    subprocess.run([imageio_ffmpeg.get_ffmpeg_exe(), *recipe.split()], check=True)
print(json.dumps({"times": times, "sought": {name: sought_frames(name) for name in SOUGHT}}))
