"""Has a worker of the Python original take a client's job: `original_worker.py CONFIG LABELS`.

Its server is not to be had, so this stands in for the client's data channel. It presses Stop after the
first epoch, and prints how many messages of each kind the client would have got.
"""

import asyncio
import json
import os
import sys
from collections import Counter
from pathlib import Path

from sleap_rtc.config import MountConfig
from sleap_rtc.jobs.spec import TrainJobSpec
from sleap_rtc.worker.worker_class import RTCWorkerClient


class Channel:
    readyState = "open"
    bufferedAmount = 0

    def __init__(self, worker):
        self.worker = worker
        self.heard = Counter()

    def send(self, message):
        if isinstance(message, bytes):
            return
        kind, _, body = message.partition("::")
        if kind == "PROGRESS_REPORT":
            kind = json.loads(body)["event"]
        if kind == "epoch_end":
            self.worker.job_executor.send_control_message('{"command": "stop"}')
        self.heard[kind if body and kind.isidentifier() else "output"] += 1


async def main(config, labels):
    worker = RTCWorkerClient(mounts=[MountConfig(os.getcwd(), "lab")])
    channel = Channel(worker)
    spec = TrainJobSpec(
        config_contents=[Path(config).read_text()],
        labels_path=os.path.abspath(labels),
        run_name="original",
        max_epochs=1000,
    )
    await worker.handle_job_submit(channel, f"JOB_SUBMIT::1::{spec.to_json()}")
    print(json.dumps(channel.heard))


asyncio.run(main(*sys.argv[1:]))
