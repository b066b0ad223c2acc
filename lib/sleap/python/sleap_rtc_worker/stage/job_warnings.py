"""Adds a warning to a job's results, which clients show."""

import os

# Beside the predictions. `result_files.ts` has the same name.
WARNINGS_NAME = "sleap-rtc-warnings.txt"


def warn_beside(predictions: str, line: str) -> None:
    with open(
        os.path.join(os.path.dirname(predictions), WARNINGS_NAME), "a", encoding="utf-8"
    ) as file:
        print(line, file=file)
