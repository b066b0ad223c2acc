"""Runs a lab at the same paths, port, host name and date each time, and archives its folders.

Stored data holds absolute paths, the server's address and times of expiry, often under a signature.
So a lab is written and opened in Linux namespaces that look the same on every computer, and that
have no network but their own loopback.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tarfile
import time
from pathlib import Path

from machines import DENO, DENO_DIR, ROOT, TEMP

FROZEN = ROOT / "tests/fixtures/stored"
# Where TEMP appears inside. Every Linux has this folder to mount on.
LAB_FOLDER = "/srv"
BOOT_ID = "/proc/sys/kernel/random/boot_id"
CLOCK_SCRIPT = """
const SystemDate = Date;
const now = () => SystemDate.now() + %d;
globalThis.Date = new Proxy(SystemDate, {
  construct: (_, args, target) => Reflect.construct(SystemDate, args.length ? args : [now()], target),
  get: (_, key) => key === "now" ? now : SystemDate[key],
});
"""


def run_inside(script: str, args: list[str], program: list[str], boot_id: str) -> int:
    """Runs a script again in the namespaces, and returns its exit code. Its processes end with it."""
    (TEMP / "boot_id").write_text(f"{boot_id}\n")
    inside = [word.replace(DENO, f"{LAB_FOLDER}/deno") for word in program]
    inside = [word.replace(str(TEMP), LAB_FOLDER) for word in inside]
    words = [
        *("bwrap", "--unshare-all", "--die-with-parent", "--hostname", "lab"),
        *("--uid", "1000", "--gid", "1000", "--dev-bind", "/", "/", "--proc", "/proc"),
        *("--bind", str(TEMP), LAB_FOLDER, "--ro-bind", DENO, f"{LAB_FOLDER}/deno"),
        *(
            "--bind",
            DENO_DIR,
            f"{LAB_FOLDER}/deno-cache",
            "--setenv",
            "DENO_DIR",
            f"{LAB_FOLDER}/deno-cache",
        ),
        # A machine's ID is derived from its network cards.
        *("--ro-bind", str(TEMP / "boot_id"), BOOT_ID, "--tmpfs", "/sys/class/net"),
        *(sys.executable, "-B", script, *args),
    ]
    env = {**os.environ, "TEST_LAB_FOLDER": LAB_FOLDER, "TEST_LAB_PROGRAM": json.dumps(inside)}
    code = subprocess.run(words, env=env, check=False).returncode
    if code != 0:
        os.environ["KEEP"] = "1"
    return code


def given_program() -> list[str]:
    """The command that `run_inside` has passed to this script."""
    return list(json.loads(os.environ["TEST_LAB_PROGRAM"]))


def clock_variables(now_ms: int) -> dict[str, str]:
    """Returns the variables with which Deno's clock continues from that time."""
    script = TEMP / "clock.cjs"
    script.write_text(CLOCK_SCRIPT % (now_ms - time.time() * 1000))
    return {"NODE_OPTIONS": f"--require {script}"}


def archive(release: str, folders: list[Path]) -> None:
    """Keeps modes, links and exact times. Sockets and the copies of the release's code are left out."""

    def as_frozen(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
        if Path(member.name).name in ("python-package", "__pycache__"):
            return None
        member.uname = member.gname = ""
        return member

    with tarfile.open(FROZEN / f"{release}.tar.xz", "w:xz") as packed:
        for folder in folders:
            packed.add(folder, folder.name, filter=as_frozen)


def unpack(release: str) -> None:
    subprocess.run(["tar", "-xpf", FROZEN / f"{release}.tar.xz", "-C", TEMP], check=True)
