"""Tells the worker that it may give the GPU to the next job."""

import os


def give_up_gpu() -> None:
    """No process of the job may have a CUDA context. The worker checks that with the driver."""
    os.environ["CUDA_VISIBLE_DEVICES"] = "-1"
    print("sleap-rtc: the GPU is no longer needed", flush=True)
