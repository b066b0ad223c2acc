"""The review of a job and the export of a study, from a program that echoes its arguments."""

import sys
import unittest
from pathlib import Path
from unittest.mock import Mock, patch

from sleap_rtc_client import ReviewCopy, ReviewFrame, Room

PROGRAM = """
import json, sys
frames = [{"video": "/v/a.mp4", "frame": 7, "reason": "a jump"}]
job = {"id": "job-1", "worker": "gpu", "folder": "/p", "files": [], "epochs": 0, "last_val_loss": None}
review = {"file": "/p/fixes.slp", "frames": frames, "warnings": sys.argv[1:]}
print(json.dumps(review if sys.argv[1] == "review" else {"event": "done", "job": job}))
"""

FINISHED_STUDY = """
import json, sys
if sys.argv[1] == "review":
    copy = {"file": "/r/a.slp", "predictions": "/p/a.slp", "kept": False, "suggested": 2, "places": 9}
    print(json.dumps({"file": "/r", "frames": [], "warnings": sys.argv[1:], "copies": [copy]}))
else:
    for name in "ab":
        print(json.dumps({"event": "predicted", "video": name, "file": f"/p/{name}.predictions.slp"}))
    print(json.dumps({"event": "done", "earlier_job_id": "job-1", "exports": ["/p/a.csv"]}))
"""

EXPORTED_STUDY = """
import json, sys
row = {"name": "d/a", "video": "/s/d/a.mp4", "tables": {"csv": "/s/tables/d/a.csv"}, "file": "/s/a.slp"}
row.update(corrected=True, model="m", job=None, fps=30, flags=[], warnings=[], problem=None)
paths = {"folder": "/s/tables", "index": "/s/i.csv", "combined": None, "written": [], "removed": []}
print(json.dumps({**paths, "recordings": [row], "warnings": sys.argv[3:]}))
"""


class ExportTest(unittest.TestCase):
    def test_an_export_names_its_tables_and_is_a_path(self) -> None:
        room = Room(program=[sys.executable, "-c", EXPORTED_STUDY])
        tables = room.export(formats=["csv", "h5"], use=Path("second"), combined=True)
        self.assertEqual(
            " ".join(tables.warnings), "--format csv --format h5 --combined --use second --json"
        )
        self.assertEqual(Path(tables), Path("/s/tables"))
        self.assertEqual(tables.recordings[0].tables, {"csv": Path("/s/tables/d/a.csv")})


class ReviewTest(unittest.TestCase):
    def test_a_review_names_its_frames_and_is_a_path(self) -> None:
        review = Room(program=[sys.executable, "-c", PROGRAM]).review(
            "job-2", "fixes.slp", frames=3
        )
        self.assertEqual(review.frames, [ReviewFrame(Path("/v/a.mp4"), 7, "a jump")])
        self.assertEqual(Path(review), Path("/p/fixes.slp"))
        self.assertEqual(
            " ".join(review.warnings), "review job-2 --output fixes.slp --frames 3 --json"
        )

    def test_a_job_is_reviewed_once_it_has_ended(self) -> None:
        job = Room(program=[sys.executable, "-c", PROGRAM]).follow("job-1")
        self.assertEqual(job.review("fixes.slp").warnings[:2], ["review", "job-1"])
        self.assertTrue(job.done())

    def test_a_study_without_new_videos_is_reviewed_through_an_earlier_job(self) -> None:
        job = Room(program=[sys.executable, "-c", FINISHED_STUDY]).track("study", resume=True)
        review = job.review("r", swaps=True)
        self.assertEqual(" ".join(review.warnings), "review job-1 --output r --swaps --json")
        self.assertEqual(
            review.copies, [ReviewCopy(Path("/r/a.slp"), Path("/p/a.slp"), False, 2, 9)]
        )

    def test_the_result_of_a_study_has_all_videos(self) -> None:
        result = Room(program=[sys.executable, "-c", FINISHED_STUDY]).track("study").result()
        both = [Path("/p/a.predictions.slp"), Path("/p/b.predictions.slp")]
        self.assertEqual(result.files, [*both, Path("/p/a.csv")])
        with patch.dict(sys.modules, sleap_io=Mock(load_slp=Path)):
            self.assertEqual(result.all_labels(), both)
            with self.assertWarnsRegex(UserWarning, "all_labels"):
                self.assertEqual(result.labels(), both[0])
