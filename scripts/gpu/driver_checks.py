"""Checks that a worker finds the GPU, reads it correctly, and passes its self-test on it."""

import json
import shlex
import shutil
from pathlib import Path
from typing import Any

from checking import report, require
from driver_answers import record_answers
from lab import Lab
from size import REAL

# `nvidia-smi` rounds to the nearest megabyte, and the program rounds down.
ROUNDING_MB = 1


def gpu_properties(lab: Lab) -> Any:
    [worker] = lab.ask("discover")["workers"]
    return worker["metadata"]["properties"]


def require_agreement(lab: Lab, *, through_nvml: bool) -> None:
    [free] = lab.ask("status")["free_gpus"]
    require(free["model"] == lab.card.text("name"), f"status has {free}")
    require(abs(free["memory_mb"] - lab.card.total_mb) <= ROUNDING_MB, f"status has {free}")
    shown = gpu_properties(lab)
    # Only NVML tells the CUDA version.
    require(("cuda_version" in shown) == through_nvml, f"The wrong interface has given {shown}")
    texts = {"gpu_uuid": "uuid", "gpu_model": "name", "driver_version": "driver_version"}
    for name, field in texts.items():
        expected = lab.card.text(field)
        require(shown[name] == expected, f"The worker has {name} {shown[name]}, not {expected}")
    amounts = {
        "gpu_memory_mb": "memory.total",
        "gpu_memory_used_mb": "memory.used",
        "gpu_memory_free_mb": "memory.free",
    }
    for name, field in amounts.items():
        amount = lab.card.number(field)
        is_equal = abs(shown[name] - amount) <= ROUNDING_MB
        require(is_equal, f"The worker has {name} {shown[name]}, not {amount}")
    require(shown.get("gpu_others", "").endswith("python"), f"It misses the program: {shown}")
    figures = ", ".join(f"{shown[name]} MB {field}" for name, field in amounts.items())
    report(f"Through {'NVML' if through_nvml else 'nvidia-smi'}: {figures}")


def without_nvml(lab: Lab) -> dict[str, str]:
    """Returns variables with which NVML fails to load in the worker, but not in `nvidia-smi`."""
    folder = Path("without_nvml").resolve()
    folder.mkdir(exist_ok=True)
    (folder / "libnvidia-ml.so.1").write_text("")
    libraries = f"LD_LIBRARY_PATH={lab.variables.get('LD_LIBRARY_PATH', '')}"
    command = shlex.join(["env", libraries, str(shutil.which("nvidia-smi"))])
    (folder / "nvidia-smi").write_text(f'#!/bin/sh\nexec {command} "$@"\n')
    (folder / "nvidia-smi").chmod(0o755)
    return {"LD_LIBRARY_PATH": str(folder), "PATH": f"{folder}:{lab.variables['PATH']}"}


def status(lab: Lab) -> None:
    """status agrees with nvidia-smi, through NVML and without it"""
    # The imitated device has no NVML.
    has_nvml = lab.size is REAL
    lab.kill_worker(with_trainers=True)
    record_answers(lab.card, lab.logs / "driver_idle.json", has_nvml=has_nvml)
    with lab.holding(lab.card.total_mb // 16):
        record_answers(lab.card, lab.logs / "driver_held.json", has_nvml=has_nvml)
        # A worker publishes its first reading exactly, and later ones only after a large change.
        for variables, through_nvml in ({}, has_nvml), (without_nvml(lab), False):
            try:
                lab.start_worker("--untried", "--no-standby", variables=variables)
                require_agreement(lab, through_nvml=through_nvml)
            finally:
                lab.kill_worker(with_trainers=True)


def self_test(lab: Lab) -> None:
    """up passes its self-test on the GPU, in the sandbox, with every shortcut"""
    worker = lab.worker()
    log = [json.loads(line) for line in worker.errors.splitlines() if line.startswith("{")]
    problems = [line["message"] for line in log if line["level"] in ("warning", "error")]
    require(not problems, "\n".join(problems))
    [tried] = [line for line in log if line.get("event") == "trainer_tried"]
    require(tried["message"].endswith("on cuda:0"), tried["message"])
    require(gpu_properties(lab)["is_sandboxed"], "The worker has no sandbox")
    report(f"The self-test took {tried['took_ms'] / 1000:.1f} s")


CHECKS = [status, self_test]
