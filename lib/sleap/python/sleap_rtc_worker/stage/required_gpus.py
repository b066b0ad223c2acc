"""Fails a job that was given GPUs which PyTorch cannot use. sleap-nn would take the CPU instead."""

import os


def multiply_matrices() -> None:
    """Uses cuBLAS and cuBLASLt, which many models need but the self-test's UNet does not."""
    import torch

    for dtype in (torch.float32, torch.float16):
        batch = torch.ones(2, 64, 64, device="cuda", dtype=dtype)
        matrix = (batch @ batch)[0]
        # A bias selects cuBLASLt, and copying the result waits for the GPU's errors.
        torch.addmm(matrix[0], matrix, matrix @ batch[0]).cpu()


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
            if "SLEAP_RTC_SELF_TEST" in os.environ:
                multiply_matrices()
            return
        reason = f"it finds {found} of {wanted}"
    raise RuntimeError(f"PyTorch cannot use the job's GPU: {reason}")
