"""Compares a warm server that keeps its model with sleap-nn in a new process for each video.

Arguments: VIDEO_FOLDER MODEL[,MODEL]...

It writes variants of the first video to the current folder. The options are tried with the first
models, which must find two animals.
"""

import contextlib
import functools
import gc
import importlib
import json
import os
import random
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import numpy as np
import sleap_io as sio
from sleap_nn.cli import cli
from sleap_rtc_worker.prediction import follower, result
from sleap_rtc_worker.programs import warm_server
from sleap_rtc_worker.stage.forked_work import exit_code_of, start_fork
from sleap_rtc_worker.stage.quick_exit import run_and_exit
from sleap_rtc_worker.warm.warm_link import connect, run_in_fork

sys.path.append(str(Path(__file__).parents[3] / "sleap/runner"))
from loop_order import order_of

LONG_FRAMES = 80
OPTIONS = [
    "--batch_size 3 --peak_threshold 0.1 --frames 2-9 --max_instances 1 --no_empty_frames",
    "--filter_overlapping --filter_overlapping_method oks --filter_overlapping_threshold 0.5",
    "--tracking --max_tracks 2 --candidates_method local_queues --tracking_window_size 3",
    "--tracking --features centroids --scoring_method euclidean_dist --track_matching_method greedy",
    "--tracking --scoring_reduction robust_quantile --robust_best_instance 0.9",
    "--tracking --use_flow --min_match_points 1 --min_new_track_points 1",
    (
        "--tracking --tracking_target_instance_count 2 --post_connect_single_breaks "
        "--tracking_pre_cull_to_target 1 --tracking_pre_cull_iou_threshold 0.5 "
        "--tracking_clean_instance_count 2 --tracking_clean_iou_threshold 0.5"
    ),
    *(f"--tracking --tracker {name} --link_tracklets" for name in ("sort", "bytetrack", "ocsort")),
]
REUSED = "Reusing the loaded"


def logged(work: Callable[[], object]) -> tuple[int, str]:
    """Runs `work` in a new process, and returns its exit code and output."""
    with tempfile.TemporaryFile("w+", errors="replace") as log:

        def run() -> None:
            for stream in (1, 2):
                os.dup2(log.fileno(), stream)
            work()

        code = exit_code_of(start_fork(run))
        log.seek(0)
        return code, log.read()


def succeeded(outcome: tuple[int, str]) -> str:
    assert outcome[0] == 0, outcome[1]
    return outcome[1]


def write_variants(source: Path) -> None:
    frames = sio.load_video(str(source), grayscale=False)[:12]
    variants = {
        "wide": np.pad(frames[:11], ((0, 0), (0, 16), (32, 32), (0, 0)), "edge"),
        "small": frames[::-1, :80, :80],
        "coloured": (frames[:7] * [1, 0.9, 0.7]).astype(np.uint8),
        "empty": np.full_like(frames[:3], 20),
        "long": np.concatenate([frames, frames[::-1]] * 4),
    }
    for name, images in variants.items():
        sio.save_video(images, f"{name}.mp4")
    videos = [sio.load_video(os.path.abspath(name)) for name in ("wide.mp4", "small.mp4")]
    sio.Labels(videos=videos).save("project.slp")
    write_damaged(Path("long.mp4"))


def write_damaged(source: Path) -> None:
    import av

    data = bytearray(source.read_bytes())
    with av.open(str(source)) as container:
        packet = list(container.demux(video=0))[30]
        data[packet.pos : packet.pos + packet.size] = b"\xff" * packet.size
    Path("damaged.mp4").write_bytes(data)
    Path("unreadable.mp4").write_bytes(data[:100])


@contextlib.contextmanager
def server() -> Iterator[str]:
    folder = tempfile.mkdtemp(dir=os.getcwd())
    (orders, ordering), (lines, printing) = os.pipe(), os.pipe()

    def serve() -> None:
        os.close(ordering)
        os.dup2(orders, 0)
        os.dup2(printing, 1)
        warm_server.main(folder)

    pid = start_fork(serve)
    os.close(printing)
    os.write(ordering, b"1")
    os.read(lines, 1)
    yield folder
    os.close(ordering)
    assert exit_code_of(pid) == 0


def run_warm(folder: str, module: str, args: list[str]) -> tuple[int, str]:
    program = (
        f"import sys\nfrom sleap_rtc_worker.programs.{module} import main\nmain(*sys.argv[1:])"
    )
    reuse = {"role": "model" if "--model_paths" in args else "results"}
    if module == "predict":
        order, options = order_of(args[1:], releases_gpu=True)
        args = [json.dumps(order), *options]
    return logged(lambda: sys.exit(run_in_fork(connect(folder), [program, *args], reuse)))


def command(video: str, models: str, options: str) -> list[str]:
    """Its last argument is the output, in a new folder."""
    paths = [word for model in models.split(",") for word in ("--model_paths", model)]
    output = f"{tempfile.mkdtemp(dir=os.getcwd())}/predictions.slp"
    source = ["--data_path", os.path.abspath(video)]
    return ["predict", *source, *paths, "--device", "cpu", *options.split(), "-o", output]


def contents(path: str) -> dict[str, Any]:
    labels = sio.load_slp(path, open_videos=False)
    return {
        "videos": [(one.filename, one.backend_metadata.get("shape")) for one in labels.videos],
        "tracks": [track.name for track in labels.tracks],
        "frames": [(frame.frame_idx, len(frame)) for frame in labels],
        "poses": [
            repr((x.numpy(scores=True).tolist(), x.score, x.tracking_score, x.track))
            for frame in labels
            for x in frame
        ],
    }


@functools.cache
def expected(video: str, models: str, options: str) -> dict[str, Any]:
    args = command(video, models, options)
    succeeded(logged(lambda: cli(args)))
    return contents(args[-1])


def compare(folder: str, video: str, models: str, options: str) -> tuple[str, str]:
    """Returns the log and the predictions' path."""
    args = command(video, models, options)
    log = succeeded(run_warm(folder, "predict", args))
    assert contents(args[-1]) == expected(video, models, options), (args, log)
    return log, args[-1]


def compare_stages(folder: str, video: str, predictions: str) -> None:
    """Compares the quality and the exports with those of a new process."""
    output = Path(predictions).parent
    Path("names.json").write_text("[]")
    files = {"source": predictions, "predictions": predictions, "names": "names.json"}
    quality = {"range": [0, None], "keeps_empty_frames": True, "record": f"{output}/quality.json"}
    export = {name: f"{output}/{name}" for name in ("scratch", "warnings", "outcomes")}
    stages = [
        ("measure_quality", {**files, **quality, "source": video}),
        *(
            ("export_predictions", {**files, **export, "file_format": kind, "reading": "count"})
            for kind in ("mp4", "nwb")
        ),
    ]
    for module, order in stages:
        args = [json.dumps(order)]
        before = set(output.iterdir())
        program = importlib.import_module(f"sleap_rtc_worker.programs.{module}").main
        succeeded(logged(functools.partial(program, *args)))
        (path,) = set(output.iterdir()) - before
        wanted = result_of(path)
        path.unlink()
        log = succeeded(run_warm(folder, module, args))
        assert result_of(path) == wanted and "not reused" not in log, (path, log)


def result_of(path: Path) -> object:
    import h5py

    if path.suffix not in (".h5", ".nwb"):
        return path.read_bytes()
    with h5py.File(path) as file:
        names: list[str] = []
        file.visit(names.append)
        tables = [file[name] for name in names if isinstance(file[name], h5py.Dataset)]
        return {one.name: one[()].tobytes() for one in tables if one.dtype.kind in "fiu"}


def compare_options(folder: str, models: str) -> None:
    """The videos of a batch share their options."""
    for options in OPTIONS:
        with server() as own:
            compare(own, "wide.mp4", models, options)
            assert REUSED in compare(own, "small.mp4", models, options)[0], options
    for video in ("wide.mp4", "small.mp4"):
        compare_stages(folder, video, compare(folder, video, models, "--tracking")[1])


def check_damage(folder: str, models: str) -> None:
    for video, is_readable in (("damaged.mp4", True), ("unreadable.mp4", False)):
        code, log = run_warm(folder, "predict", command(video, models, "--tracking"))
        assert (code == 0) == is_readable, log
        assert REUSED not in compare(folder, "wide.mp4", models, "--tracking")[0], log


def main(sources: str, *pipelines: str) -> None:
    follower.LONG_FRAMES_MIN = result.LONG_FRAMES_MIN = LONG_FRAMES
    for module in ("sleap_nn.inference.loaders", "sleap_nn.export.cli", "sleap_io.io.nwb", "wandb"):
        importlib.import_module(module)
    gc.freeze()
    gc.enable()
    given = sorted(Path(sources).glob("*.mp4"))
    succeeded(logged(lambda: write_variants(given[0])))
    videos = [*map(str, given), "wide.mp4", "small.mp4", "coloured.mp4", "empty.mp4", "long.mp4"]
    for seed, models in enumerate(pipelines):
        with server() as folder:
            order = random.Random(seed).sample(videos * 2, 2 * len(videos))
            logs = [compare(folder, video, models, "--tracking")[0] for video in order]
            poses = sum(len(expected(video, models, "--tracking")["poses"]) for video in videos)
            loads = sum(REUSED not in log for log in logs)
            print(json.dumps({"models": models, "poses": poses, "loads": loads}), flush=True)
            assert poses > 0 and loads == 1, logs
            if seed == 0:
                compare_options(folder, models)
                check_damage(folder, models)


if __name__ == "__main__":
    gc.disable()
    run_and_exit(lambda: main(*sys.argv[1:]))
