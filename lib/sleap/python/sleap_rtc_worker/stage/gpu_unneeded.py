"""Tells the worker that it may give the GPU to the next job."""

import os


def give_up_gpu() -> None:
    """Only the fork that keeps a batch's model may have a CUDA context. The worker can end that."""
    os.environ["CUDA_VISIBLE_DEVICES"] = "-1"
    print("sleap-rtc: the GPU is no longer needed", flush=True)
