"""Saves the driver's raw answers to the program's queries, without the card's UUID."""

import ctypes
import json
from pathlib import Path
from typing import Any

from card import Card, nvidia_smi

# The same length as a real one, which identifies the card.
ANONYMOUS_UUID = "GPU-00000000-1111-2222-3333-444444444444"
SMI_QUERIES = [
    "--query-gpu=index,uuid,driver_version,memory.total,memory.used,memory.free,utilization.gpu,name",
    "--query-gpu=uuid,compute_mode,mig.mode.current,driver_model.current,pstate",
    "--query-gpu=index,driver_version,compute_cap,name",
    "--query-compute-apps=gpu_uuid,pid,used_gpu_memory",
]
BUFFER_BYTES = 4096
# The start of `nvmlMemory_v2_t`: its size and its version.
MEMORY_V2 = (40 | 2 << 24).to_bytes(4, "little")
# A list of processes starts with the number of records that fit.
PROCESS_LIST = [(64).to_bytes(4, "little"), b""]
# The arguments after the GPU's handle: a buffer with its initial bytes, or a number.
DEVICE_CALLS: dict[str, list[Any]] = {
    "nvmlDeviceGetIndex": [b""],
    "nvmlDeviceGetMinorNumber": [b""],
    "nvmlDeviceGetUUID": [b"", 96],
    "nvmlDeviceGetName": [b"", 96],
    "nvmlDeviceGetMemoryInfo": [b""],
    "nvmlDeviceGetMemoryInfo_v2": [MEMORY_V2],
    "nvmlDeviceGetUtilizationRates": [b""],
    "nvmlDeviceGetPerformanceState": [b""],
    "nvmlDeviceGetComputeMode": [b""],
    "nvmlDeviceGetMigMode": [b"", b""],
    "nvmlDeviceGetDriverModel": [b"", b""],
    "nvmlDeviceGetComputeRunningProcesses_v3": PROCESS_LIST,
    "nvmlDeviceGetGraphicsRunningProcesses_v3": PROCESS_LIST,
}
SYSTEM_CALLS: dict[str, list[Any]] = {
    "nvmlSystemGetDriverVersion": [b"", 96],
    "nvmlSystemGetCudaDriverVersion_v2": [b""],
}


def nvml_answers(uuid: str) -> dict[str, Any]:
    """Returns each call's code, and its buffers in hexadecimal without their trailing zeros."""
    nvml = ctypes.CDLL("libnvidia-ml.so.1")
    handle = ctypes.c_void_p()
    if nvml.nvmlInit_v2() or nvml.nvmlDeviceGetHandleByUUID(uuid.encode(), ctypes.byref(handle)):
        raise OSError("NVML cannot open the GPU")
    calls = {**SYSTEM_CALLS, **{name: [handle, *args] for name, args in DEVICE_CALLS.items()}}
    answers = {}
    for name, given in calls.items():
        args = [
            ctypes.create_string_buffer(arg, BUFFER_BYTES) if isinstance(arg, bytes) else arg
            for arg in given
        ]
        code = getattr(nvml, name)(*args)
        written = [
            arg.raw.replace(uuid.encode(), ANONYMOUS_UUID.encode()).rstrip(b"\0").hex()
            if isinstance(arg, ctypes.Array)
            else None
            for arg in args
        ]
        answers[name] = {"code": code, "arguments": written}
    nvml.nvmlShutdown()
    return answers


def record_answers(card: Card, path: Path, *, has_nvml: bool) -> None:
    smi = {
        query: nvidia_smi(f"--id={card.uuid}", query).replace(card.uuid, ANONYMOUS_UUID)
        for query in SMI_QUERIES
    }
    nvml = nvml_answers(card.uuid) if has_nvml else {}
    path.write_text(json.dumps({"nvidia-smi": smi, "nvml": nvml}, indent=2))
