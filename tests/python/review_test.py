"""The review of a job, from a program that echoes its arguments."""

import sys
import unittest
from pathlib import Path

from sleap_rtc_client import ReviewFrame, Room

PROGRAM = """
import json, sys
frames = [{"video": "/v/a.mp4", "frame": 7, "reason": "a jump"}]
job = {"id": "job-1", "worker": "gpu", "folder": "/p", "files": [], "epochs": 0, "last_val_loss": None}
review = {"file": "/p/fixes.slp", "frames": frames, "warnings": sys.argv[1:]}
print(json.dumps(review if sys.argv[1] == "review" else {"event": "done", "job": job}))
"""


class ReviewTest(unittest.TestCase):
    def test_a_review_names_its_frames_and_is_a_path(self) -> None:
        review = Room(program=[sys.executable, "-c", PROGRAM]).review("job-2", "fixes.slp", frames=3)
        self.assertEqual(review.frames, [ReviewFrame(Path("/v/a.mp4"), 7, "a jump")])
        self.assertEqual(Path(review), Path("/p/fixes.slp"))
        self.assertEqual(" ".join(review.warnings), "review job-2 --output fixes.slp --frames 3 --json")

    def test_a_job_is_reviewed_once_it_has_ended(self) -> None:
        job = Room(program=[sys.executable, "-c", PROGRAM]).follow("job-1")
        self.assertEqual(job.review("fixes.slp").warnings[:2], ["review", "job-1"])
        self.assertTrue(job.done())
