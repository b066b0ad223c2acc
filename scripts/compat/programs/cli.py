"""Takes the place of `sleap_nn.cli`, and runs the shell stand-in, so that our programs can call it."""

import json
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

# Those of every video, as in opencv.py.
FRAMES = 16


def cli() -> None:
    # The worker signals the whole process group, so the script alone decides what a signal does.
    numbers = signal.SIGINT, signal.SIGTERM
    handlers = {number: signal.signal(number, lambda *_: None) for number in numbers}
    code = subprocess.call([Path(sys.prefix, "trainer.sh"), *sys.argv[1:]])
    for number, handler in handlers.items():
        signal.signal(number, handler)
    if code < 0:
        signal.raise_signal(-code)
    sys.exit(code)


def run_order(order: Any, options: tuple[str, ...]) -> None:
    """Takes the place of the prediction's loop. Shards do not join, so a merge predicts all frames."""
    from sleap_rtc_worker.stage.stop_request import report_uncounted

    if order.only_saves:
        sys.exit("The stand-in records no frames before its last")
    report_uncounted("predicting" if order.models else "tracking")
    output, frames = order.predictions, order.frames and Path(order.frames).read_text()
    if shard := order.shard:
        start, stop = (FRAMES * (shard["index"] + at) // shard["count"] for at in (0, 1))
        output, frames = order.records, f"{start}-{stop - 1}"
        description = {"length": FRAMES, "start": start, "stop": stop, "first": [], "next": []}
        Path(output).with_name("shard.json").write_text(json.dumps(description))
    sys.argv[1:] = ["predict", "--data_path", order.source, "-o", output, *options]
    sys.argv += [word for model in order.models for word in ("--model_paths", model)]
    sys.argv += ["--frames", frames] if frames else []
    cli()
