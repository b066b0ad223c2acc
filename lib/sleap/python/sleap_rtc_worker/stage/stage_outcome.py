"""Records the code of a warning about an export. `stage_outcome.ts` explains the codes."""

import json


def record_missing_export(outcomes: str, warning: str, has_failed: bool) -> None:
    code = "export_failed" if has_failed else "export_skipped"
    with open(outcomes, "a", encoding="ascii") as file:
        print(json.dumps({"code": code, "warning": warning}), file=file)
