"""Runs the checks of `.ci/gpu`, in sleap-nn's Python, and continues after a failure."""

import argparse
import os
import shutil
import signal
import sys
import time
import traceback
from collections.abc import Callable, Sequence
from importlib.metadata import version
from pathlib import Path

import driver_checks
import epoch_checks
import interruption_checks
import memory_checks
import prediction_checks
import speed_checks
import training_checks
from checking import CheckFailed, report
from lab import Lab
from size import REAL, REHEARSAL

Check = Callable[[Lab], None]

# The last part replaces the worker with one that skips its self-test.
PARTS: dict[str, Sequence[Check]] = {
    "driver": driver_checks.CHECKS,
    "training": training_checks.CHECKS,
    "prediction": prediction_checks.CHECKS,
    "memory": memory_checks.CHECKS,
    "epochs": epoch_checks.CHECKS,
    **speed_checks.PARTS,
    **speed_checks.PEER_PARTS,
    "interruption": interruption_checks.CHECKS,
}


def passes(check: Check, lab: Lab) -> bool:
    print(check.__doc__, flush=True)
    since = time.monotonic()
    try:
        check(lab)
    except CheckFailed as failure:
        report(f"FAILED: {failure}")
    except Exception:  # noqa: BLE001
        report(f"FAILED: {traceback.format_exc()}")
    else:
        report(f"passed in {time.monotonic() - since:.0f} s")
        return True
    finally:
        lab.end_commands()
    cancel_jobs(lab)
    return False


def cancel_jobs(lab: Lab) -> None:
    """Ends the jobs of a failed check, which would otherwise keep the GPU from the next."""
    if not lab.has_worker:
        return
    try:
        for job in lab.ask("jobs")["jobs"]:
            if job["state"] in ("queued", "running"):
                lab.ask("cancel", job["job_id"])
    except CheckFailed as failure:
        report(f"Cannot cancel its jobs: {failure}")


def keep_job_logs(lab: Lab) -> None:
    for log in lab.home.glob("**/jobs/*/events.jsonl"):
        shutil.copy(log, lab.logs / f"{log.parent.name}.jsonl")


def main() -> int:
    parser = argparse.ArgumentParser(prog=".ci/gpu")
    parser.add_argument("parts", nargs="*", metavar="PART", help=", ".join(PARTS))
    parser.add_argument("--rehearse", action="store_true", help="imitate the GPU, at a small size")
    parser.add_argument("--peer", type=Path, help="sleap-nn 0.4, to time jobs beside it too")
    for name in "program", "sleap-nn", "logs", "folder":
        parser.add_argument(f"--{name}", type=Path, required=True, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if unknown := set(args.parts) - set(PARTS):
        parser.error(f"unknown part {min(unknown)}. The parts are: {', '.join(PARTS)}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    peer = args.peer and args.peer.absolute()
    os.chdir(args.folder)
    lab = Lab(args.program, args.sleap_nn, peer, args.logs, REHEARSAL if args.rehearse else REAL)
    usual = [part for part in PARTS if peer or part not in speed_checks.PEER_PARTS]
    packages = ", ".join(f"{name} {version(name)}" for name in ("sleap-nn", "sleap-io", "torch"))
    card = f"{lab.card.text('name')}, driver {lab.card.text('driver_version')}"
    print(f"{card}, {len(os.sched_getaffinity(0))} cores, {packages}")
    if args.rehearse:
        print("The GPU is imitated, so no time below says anything about a real one.")
    results: list[bool] = []
    try:
        for part in args.parts or usual:
            print(f"\n== {part}", flush=True)
            since = time.monotonic()
            results += [passes(check, lab) for check in PARTS[part]]
            print(f"{part} took {time.monotonic() - since:.0f} s", flush=True)
    finally:
        lab.kill_worker(with_trainers=True)
        keep_job_logs(lab)
    print(f"\n{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
