"""Keeps CUDA uninitialized in a process that will fork, because the fork could not use the GPU."""

import ctypes
import os

CUDA_ERROR_NOT_INITIALIZED = 3


def postpone_cuda() -> None:
    """Makes `torch.cuda.is_available()` leave CUDA uninitialized. Call it before any import."""
    os.environ["PYTORCH_NVML_BASED_CUDA_CHECK"] = "1"


def is_cuda_initialized() -> bool:
    try:
        driver = ctypes.CDLL("libcuda.so.1", mode=os.RTLD_NOLOAD)
    except OSError:
        return False
    return bool(driver.cuDeviceGetCount(ctypes.byref(ctypes.c_int())) != CUDA_ERROR_NOT_INITIALIZED)
