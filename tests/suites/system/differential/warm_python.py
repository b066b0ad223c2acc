"""Runs Python commands in forks of one process that has already imported sleap-nn.

`serve FOLDER` starts that process. `run FOLDER ARGS...` behaves like `python ARGS...`.
Every frame that a sleap-nn command decodes is appended to FOLDER/reads, or for a project of
`trainings.py` every sample of its data sets. The variable READING makes a command read as the manual
says that workers do. A training whose run name begins with `crashed-` fails in its second epoch,
and a worker's prediction waits at the moments of `interruptions.py`.
"""

import contextlib
import functools
import gc
import importlib
import json
import os
import re
import runpy
import select
import signal
import socket
import sys
import traceback
from pathlib import Path
from typing import Any

PRELOADED = [
    "cv2",
    "data_sets",
    "imageio.plugins.ffmpeg",
    "imageio.plugins.pillow",
    "interruptions",
    "pandas",
    "projects",
    "pynwb",
    "recordings",
    "sleap_io.io.nwb",
    "sleap_io.io.slp",
    "sleap_nn.cli",
    "sleap_nn.inference.predictor",
    "sleap_nn.inference.run",
    "sleap_nn.legacy_predict",
    "sleap_nn.tracking.tracker",
    "sleap_nn.train",
    "summary",
    "torch._dynamo",
    "trainings",
    "unfinished",
]
WORKER_PYTHON = Path(__file__).parents[4] / "lib/sleap/python"
CRASHING_RUN = re.compile(r"run_name=\W?crashed-")
WORKER_PROGRAM = re.compile(r"sleap_rtc_worker\.programs\.(\w+) import")


def run(folder: Path, args: list[str]) -> int:
    """Passes signals on to the fork's group, and ends as the fork does."""
    # The worker's client imports nothing slow.
    if args[0] == "-Sc":
        os.execv(sys.executable, [sys.executable, *args])
    with socket.socket(socket.AF_UNIX) as link:
        link.connect(str(folder / "socket"))
        socket.send_fds(link, [b"."], [0, 1, 2])
        link.sendall(json.dumps([args, os.getcwd(), dict(os.environ)]).encode() + b"\n")
        answers = link.makefile()
        program = int(answers.readline())

        def forward(number: int, _frame: object) -> None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(program, number)

        for number in signal.SIGINT, signal.SIGTERM:
            signal.signal(number, forward)
        code = int(answers.readline() or 1)
    if code < 0:
        if code != -signal.SIGKILL:
            signal.signal(-code, signal.SIG_DFL)
        signal.raise_signal(-code)
    return code


def reap(_number: int, _frame: object) -> None:
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0] != 0:
            pass


def wait_for(program: int, link: socket.socket) -> int:
    """Returns a fork's exit code. It is killed with its client, as a worker's warm process is."""
    hang_up = select.poll()
    hang_up.register(link, select.POLLHUP)
    while (ended := os.waitpid(program, os.WNOHANG))[0] == 0:
        if hang_up.poll(10):
            os.kill(program, signal.SIGKILL)
    return os.waitstatus_to_exitcode(ended[1])


def serve(folder: Path) -> None:
    for module in PRELOADED:
        importlib.import_module(module)
    # Otherwise the garbage collector of each fork copies all of these pages.
    gc.freeze()
    # Forks are awaited, so that their CPU time counts as this process's.
    signal.signal(signal.SIGCHLD, reap)
    with socket.create_server(str(folder / "socket"), family=socket.AF_UNIX) as server:
        print("ready", flush=True)
        while True:
            with server.accept()[0] as link:
                if os.fork() == 0:
                    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                    # A second fork runs the program, which may end with `os._exit`.
                    program = os.fork()
                    if program == 0:
                        os._exit(execute(link, folder))
                    code = wait_for(program, link)
                    with contextlib.suppress(BrokenPipeError):
                        link.sendall(str(code).encode())
                    os._exit(0)


def execute(link: socket.socket, folder: Path) -> int:
    for target, descriptor in enumerate(socket.recv_fds(link, 1, 3)[1]):
        os.dup2(descriptor, target)
    args, cwd, environment = json.loads(link.makefile().readline())
    os.setpgid(0, 0)
    link.sendall(f"{os.getpid()}\n".encode())
    os.chdir(cwd)
    os.environ.update(environment)
    sys.argv = ["-c", *args[2:]] if args[0] == "-c" else args
    program = WORKER_PROGRAM.findall(args[1]) if args[0] == "-c" else []
    if program in (["predict"], ["export_predictions"], ["warm_server"]):
        from interruptions import watch_predictions

        watch_predictions(folder / "project")
    # A program that is a file of the job precedes the command.
    if program == ["predict"] or {"train", "predict", "track"} & set(sys.argv[1:3]):
        from trainings import RECORDS_SAMPLES

        record = record_samples if (folder / "project" / RECORDS_SAMPLES).exists() else record_reads
        record(folder / "reads")
    round_alike_if_damaged(folder / "project")
    if any(CRASHING_RUN.search(arg) for arg in sys.argv):
        crash_in_second_epoch()
    if "READING" in environment and "train" in sys.argv[1:3]:
        save_as_workers_do()
    if environment.get("READING", "plain") != "plain":
        read_from_start(is_complete=environment["READING"] == "exact and complete")
    try:
        if args[0] == "-c":
            exec(args[1], {"__name__": "__main__"})  # noqa: S102 - this is `python -c`
        else:
            runpy.run_path(args[0], run_name="__main__")
    except SystemExit as end:
        if not isinstance(end.code, str):
            return end.code or 0
        print(end.code, file=sys.stderr)
        return 1
    except Exception:  # noqa: BLE001 - reported as the interpreter would
        traceback.print_exc()
        return 1
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
    return 0


def round_alike_if_damaged(project: Path) -> None:
    """Makes the last bit of a score independent of its batch's size, by which PyTorch picks a library.

    A damaged frame leaves a gap in a worker's batch. sleap-nn gets only the sound frames, and so
    forms other batches.
    """
    import torch
    from recordings import HAS_DAMAGE

    if (project / HAS_DAMAGE).exists():
        torch.backends.mkldnn.enabled = False
        torch.backends.nnpack.set_flags(False)


def save_as_workers_do() -> None:
    """The differences "Packed videos" and "Norpix videos", which `packed_splits.py` tests in part."""
    sys.path.append(str(WORKER_PYTHON))
    from sleap_rtc_worker.fixes.ordered_videos import save_videos_in_order
    from sleap_rtc_worker.fixes.video_description import describe_every_video

    save_videos_in_order()
    describe_every_video()


def read_from_start(is_complete: bool) -> None:
    """Makes sleap-io decode whole videos in order, which is slow but plainly right."""
    from sleap_io.io.video_reading import MediaVideo

    read, count = MediaVideo._read_frame, MediaVideo.num_frames.fget

    @functools.cache
    def frames_of(path: str) -> list[Any]:
        backend = MediaVideo(path)
        frames: list[Any] = []
        with contextlib.suppress(IndexError, StopIteration):
            while True:
                frames.append(read(backend, len(frames)))
        return frames

    MediaVideo._read_frame = lambda backend, index: frames_of(backend.filename)[index]
    if is_complete:
        MediaVideo.num_frames = property(lambda one: max(count(one), len(frames_of(one.filename))))


def crash_in_second_epoch() -> None:
    """By then the training has saved a checkpoint."""
    from lightning.pytorch.loops.fit_loop import _FitLoop

    advance = _FitLoop.advance

    def crashing(loop: Any) -> None:
        if loop.trainer.current_epoch > 0:
            raise RuntimeError("This training was made to crash")
        advance(loop)

    _FitLoop.advance = crashing


def record_reads(log: Path) -> None:
    import sleap_io as sio
    from projects import identify

    def record(owner: Any, name: str) -> None:
        read = getattr(owner, name)

        def recording(reader: Any, index: Any) -> Any:
            result = read(reader, index)
            # sleap-nn first tries frame 0 of a video, and discards the picture.
            is_probe = sys._getframe(1).f_code.co_name == "_video_read_error"
            if not is_probe and (frames := getattr(result, "pixels", result)) is not None:
                with log.open("a") as file:
                    for frame in frames if frames.ndim == 4 else [frames]:
                        print(identify(frame), file=file)
            return result

        setattr(owner, name, recording)

    record(sio.Video, "__getitem__")
    # A worker's prediction reads the frames that it counts without sleap-io.
    if pictures := sys.modules.get("sleap_rtc_worker.prediction.pictures"):
        record(pictures.CountedPictures, "read")


def record_samples(log: Path) -> None:
    """Records the pixels, points and targets of every training and validation sample, in order."""
    import torch
    from sleap_nn.training import model_trainer
    from summary import digest

    build = model_trainer.get_train_val_datasets

    def recording(*args: Any, **options: Any) -> Any:
        data_sets = build(*args, **options)
        with log.open("a") as file:
            for split, samples in zip(("train", "val"), data_sets, strict=True):
                for at in range(len(samples)):
                    for key, value in samples[at].items():
                        if torch.is_tensor(value) and key != "video_idx":
                            print(f"{split} sample {at} {key} {digest(value)}", file=file)
        return data_sets

    model_trainer.get_train_val_datasets = recording


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve(Path(sys.argv[2]))
    else:
        sys.exit(run(Path(sys.argv[2]), sys.argv[3:]))
