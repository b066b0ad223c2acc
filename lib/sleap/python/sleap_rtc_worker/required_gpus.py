"""Fails a job that was given GPUs which PyTorch cannot use. sleap-nn would take the CPU instead."""

import os


def require_gpus() -> None:
    """Initializes CUDA, so call it only in the process that computes, never before its fork."""
    wanted = int(os.environ.get("SLEAP_RTC_GPUS", "0"))
    if wanted == 0:
        return
    try:
        from torch import backends, cuda
    except ImportError:
        # sleap-nn reports a broken installation itself.
        return
    if backends.mps.is_available():
        return
    try:
        # Unlike `is_available`, this raises the driver's error.
        cuda.init()
    except (AssertionError, RuntimeError) as error:
        reason = " ".join(str(error).split())
    else:
        found = cuda.device_count() if cuda.is_available() else 0
        if found >= wanted:
            return
        reason = f"it finds {found} of {wanted}"
    raise RuntimeError(f"PyTorch cannot use the job's GPU: {reason}")
