"""Makes the results in a folder refer to the original videos instead of a temporary package."""

import json
import sys
from pathlib import Path

import sleap_io

from ..fixes.video_description import describe_every_video
from ..stage.memory_request import LABELS_COST, admit_stage
from ..stage.stage_order import RestoreOrder


def restore(path: Path, temporary: Path) -> None:
    # sleap-io maps sparse video ids only while videos are open: reading needs that, writing must not.
    labels = sleap_io.load_slp(str(path))
    for video in labels.videos:
        video.close()
    if any(Path(str(video.filename)) == path for video in labels.videos):
        return  # The file contains its own frames.
    labels.save(str(temporary), embed=False)
    temporary.replace(path)


def main(text: str) -> None:
    order = RestoreOrder(**json.loads(text))
    describe_every_video()
    exit_code = 0
    for path in sorted(Path(order.folder).rglob("*.slp")):
        if not path.is_file() or path.name.startswith("._") or path.name.endswith(".pkg.slp"):
            continue
        temporary = path.with_suffix(".restored.slp")
        admit_stage(str(path), LABELS_COST)
        try:
            restore(path, temporary)
        except Exception as error:  # noqa: BLE001 - the remaining files are still restored
            print(f"Cannot restore the video paths in {path.name}: {error!r}", file=sys.stderr)
            temporary.unlink(missing_ok=True)
            exit_code = 1
    sys.exit(exit_code)
