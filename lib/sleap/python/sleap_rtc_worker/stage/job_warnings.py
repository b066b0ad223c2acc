"""Adds a warning to a job's results, which clients show."""

from pathlib import Path

# Beside the predictions. `result_files.ts` has the same name.
WARNINGS_NAME = "sleap-rtc-warnings.txt"


def warnings_in(folder: Path) -> list[str]:
    path = folder / WARNINGS_NAME
    return path.read_text("utf-8").splitlines() if path.exists() else []


def warn_beside(predictions: str, line: str) -> None:
    """An earlier attempt may have added it."""
    folder = Path(predictions).parent
    if line not in warnings_in(folder):
        with (folder / WARNINGS_NAME).open("a", encoding="utf-8") as file:
            print(line, file=file)
