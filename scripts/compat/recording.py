"""Keeps a release's answers in tests/fixtures/release_answers, so that it is asked only once."""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Iterable
from pathlib import Path

from machines import ROOT, Json

RECORDINGS = ROOT / "tests/fixtures/release_answers"
SCRIPTS = Path(__file__).parent


class Recording:
    """Answers depend only on the release and on `sources`: the scripts that ask, and their inputs."""

    def __init__(self, release: str, name: str, sources: Iterable[Path], is_cached: bool) -> None:
        self._file, self._is_cached = RECORDINGS / release / f"{name}.json", is_cached
        self._digest = hashlib.sha256(b"".join(map(Path.read_bytes, sources))).hexdigest()

    def read(self) -> Json | None:
        """Returns the answers by title, unless they are missing or came from other sources."""
        if not (self._is_cached and self._file.exists()):
            return None
        saved = json.loads(self._file.read_text())
        return saved["steps"] if saved["scenarios"] == self._digest else None

    def write(self, answers: Json) -> Json:
        """Returns the answers as `read` will."""
        self._file.parent.mkdir(parents=True, exist_ok=True)
        steps = ",\n".join(
            f"{json.dumps(key)}: {json.dumps(each)}" for key, each in answers.items()
        )
        partial = self._file.with_suffix(f".{os.getpid()}")
        partial.write_text(f'{{"scenarios": "{self._digest}", "steps": {{\n{steps}\n}}}}\n')
        partial.replace(self._file)
        print(f"       (recorded {self._file.relative_to(ROOT)})")
        return dict(json.loads(self._file.read_text())["steps"])
