"""Copies results between a task's output folder and the folder in which a sandboxed server writes.

1. Nothing is removed from the output, and a file there is replaced only by a complete one.
2. A file is copied only if it has changed. A file in transit that equals the output's gets a date in
   the past, which is derived from the output's file. A write to either file ends that match, even on
   a file system with coarse dates.
3. The survey of the pictures is no result. If a copy fails, it is removed, and the copy is repeated.
4. Records in transit are never discarded while they have more than the output's. If no copy succeeds,
   the worker moves them.

Like `warm_client.py`, this module avoids slow imports.
"""

import errno
import os

from ..stage.survey_file import drop_survey

BLOCK_BYTES = 2**20
# The copy in progress. `result_files.ts` has the same name.
PARTIAL_NAME = ".partial-copy"
# How the name of each prediction's records begins. That file has this name too.
RECORDS_PREFIX = "sleap-rtc-checkpoint."
# In the year 2001.
MATCHING_DATE_MAX_S = 10**9


def is_folder(path: str) -> bool:
    return os.path.isdir(path) and not os.path.islink(path)


def remove(path: str) -> None:
    if is_folder(path):
        for name in os.listdir(path):
            remove(f"{path}/{name}")
        os.rmdir(path)
    elif os.path.lexists(path):
        os.unlink(path)


def matching_date(result: str) -> int:
    status = os.lstat(result)
    return hash((status.st_ino, status.st_size, status.st_mtime_ns)) % MATCHING_DATE_MAX_S


def is_current(in_transit: str, result: str) -> bool:
    try:
        return os.lstat(in_transit).st_mtime == matching_date(result)
    except FileNotFoundError:
        return False


def mark_current(in_transit: str, result: str) -> None:
    date = matching_date(result)
    os.utime(in_transit, (date, date), follow_symlinks=False)


def require_space(folder: str, size: int) -> None:
    """A disk that is full even briefly can end the job, because its log cannot be written."""
    if size > BLOCK_BYTES:
        disk = os.statvfs(folder)
        if disk.f_blocks > 0 and disk.f_bavail * disk.f_frsize < size + BLOCK_BYTES:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))


def copy_whole(source: "os.DirEntry[str]", folder: str, is_durable: bool = False) -> None:
    partial = f"{folder}/{PARTIAL_NAME}"
    try:
        if source.is_symlink():
            os.symlink(os.readlink(source), partial)
        elif source.is_file():
            require_space(folder, source.stat().st_size)
            with open(source, "rb") as original, open(partial, "wb") as file:
                while block := original.read(BLOCK_BYTES):
                    file.write(block)
                if is_durable:
                    file.flush()
                    os.fsync(file.fileno())
        else:
            raise OSError(f"The result {source.name} is not a regular file")
        os.replace(partial, f"{folder}/{source.name}")
    except OSError:
        remove(partial)
        raise


def has_newer_records(in_transit: str, result: str) -> bool:
    if not os.path.basename(in_transit).startswith(RECORDS_PREFIX):
        return False
    return not os.path.lexists(result) or os.lstat(in_transit).st_size > os.lstat(result).st_size


def discard_changes(transit: str, output: str) -> None:
    """Removes the files in transit that differ from the output."""
    for name in os.listdir(transit):
        in_transit, result = f"{transit}/{name}", f"{output}/{name}"
        if is_folder(in_transit) and is_folder(result):
            discard_changes(in_transit, result)
        elif not is_current(in_transit, result) and not has_newer_records(in_transit, result):
            remove(in_transit)


def copy_in(transit: str, output: str) -> None:
    os.makedirs(transit, exist_ok=True)
    discard_changes(transit, output)
    for result in list(os.scandir(output)):
        in_transit = f"{transit}/{result.name}"
        if result.is_dir(follow_symlinks=False):
            copy_in(in_transit, result.path)
        elif not os.path.lexists(in_transit):
            copy_whole(result, transit)
            mark_current(in_transit, result.path)


def copy_out(transit: str, output: str, may_replace: bool) -> None:
    for entry in list(os.scandir(transit)):
        result = f"{output}/{entry.name}"
        if entry.is_dir(follow_symlinks=False):
            os.makedirs(result, exist_ok=True)
            copy_out(entry.path, result, may_replace)
        elif not (is_current(entry.path, result) if may_replace else os.path.lexists(result)):
            copy_whole(entry, output)
            mark_current(entry.path, result)


def show_results(transit: str, output: str) -> None:
    """Makes the folder in transit equal the output."""
    try:
        copy_in(transit, output)
    except OSError as error:
        if not drop_survey(error, transit, output):
            raise
        copy_in(transit, output)


def collect_results(transit: str, output: str, may_replace: bool) -> None:
    """Copies the new files to the output, and with `may_replace` the changed ones too."""
    try:
        copy_out(transit, output, may_replace)
    except OSError as error:
        if not drop_survey(error, transit, output):
            raise
        copy_out(transit, output, may_replace)


def collect_checkpoints(transit: str, folder: str) -> None:
    """Moves the complete checkpoints. One that cannot be moved is left for the next call."""
    for entry in list(os.scandir(transit)):
        try:
            if entry.name.endswith(".ckpt"):
                copy_whole(entry, folder, is_durable=True)
                remove(entry.path)
                # The worker takes each, unless it is down.
                for name in set(os.listdir(folder)) - {entry.name}:
                    if name.partition(".")[0] == entry.name.partition(".")[0]:
                        remove(f"{folder}/{name}")
        except OSError:
            continue
