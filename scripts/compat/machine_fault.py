"""Jobs whose GPU breaks while no other worker may run them."""

from __future__ import annotations

from job_room import JobRoom
from scenarios import PREDICTION, TRAINING, record_end, submit

BROKEN_GPU = """

def train(*_):
    sys.exit("torch.AcceleratorError: CUDA error: uncorrectable ECC error encountered")


predict = train
"""


def machine_fault(room: JobRoom) -> None:
    """Each job stays queued. Its command must not exit with 6, after which scripts submit it again."""
    (module,) = room.trainer.program.parent.parent.glob("lib/python*/site-packages/sleap_nn/cli.py")
    module.write_text(module.read_text() + BROKEN_GPU)
    room.workers["b"].stop()
    for kind in TRAINING, PREDICTION:
        project = submit(room, kind)
        record_end(room, project, code=1)
        room.laptop.ask("cancel", project.job)
