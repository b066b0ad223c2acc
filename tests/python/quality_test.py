"""The quality table of a job, from recorded events."""

import json
import sys
import unittest
from pathlib import Path

from sleap_rtc_client import PossibleSwap, QualityFlag, Room, SleapRtcError, SwapTrack

FIGURES = "frames_expected frames_read animals_per_frame missing_points score_mean score_p5 jumps"
GOOD = {
    **dict.fromkeys([*FIGURES.split(), "tracks", "track_breaks"], 2),
    "video": "a.mp4",
    "file": "/p/a.slp",
    "flags": [],
    **dict.fromkeys(["complete_frames", "dropped_detections", "possible_swaps", "swap_frames"]),
    **dict.fromkeys(["swap_places", "unmeasured", "proofreading"]),
}
BLANK = {
    **GOOD,
    "video": "b.mp4",
    "flags": [{"kind": "blank", "reason": "black", "ranges": [[1, 5]]}],
}
FAILED = {"event": "error", "message": "c.mp4 failed", "error": "job_failed", "exit_code": 1}


def quality_after(*events):
    text = "\n".join(json.dumps(event) for event in events)
    return Room(program=[sys.executable, "-c", f"print({text!r})"]).track("day1").quality(30)


class QualityTest(unittest.TestCase):
    def test_a_batch_with_a_failed_video_has_a_table(self):
        table = quality_after({"event": "quality", "file": None, "videos": [GOOD, BLANK]}, FAILED)
        (row,) = table.flagged
        self.assertEqual(
            (row.video, row.flags), ("b.mp4", [QualityFlag("blank", "black", [(1, 5)])])
        )
        self.assertRegex(str(table), r"a\.mp4 +2 +2 +2\nb\.mp4 +2 +2 +2 +black")

    def test_a_single_video_has_one_row_if_it_was_measured(self):
        job = {"id": "job-1", "worker": "gpu", "folder": "/p", "files": [], "epochs": 0}
        job["last_val_loss"] = None
        (row,) = quality_after({"event": "done", "job": {**job, "quality": [GOOD]}})
        self.assertEqual((row.file, row.frames_read), (Path("/p/a.slp"), 2))
        self.assertEqual(quality_after({"event": "done", "job": job}), [])

    def test_a_row_has_the_places_of_possible_swaps_if_they_were_measured(self):
        found = {"possible_swaps": 1, "swap_places": [{"kind": "contact", "range": [4, 9]}]}
        new, old = quality_after({"event": "quality", "videos": [{**GOOD, **found}, GOOD]}, FAILED)
        self.assertEqual(
            (new.possible_swaps, new.swap_places), (1, [PossibleSwap("contact", (4, 9))])
        )
        self.assertEqual((old.complete_frames, old.swap_places), (None, None))

    def test_a_place_has_its_rank_and_its_animals(self):
        tracks = [{"index": 3, "name": "intruder"}]
        ranked = {"kind": "contact", "range": [4, 9], "rank": 1, "frame": 6, "tracks": tracks}
        found = {**GOOD, "swap_frames": 0.25, "swap_places": [ranked]}
        (row,) = quality_after({"event": "quality", "videos": [found]}, FAILED)
        (place,) = row.swap_places
        self.assertEqual(
            (place.rank, place.frame, place.tracks), (1, 6, (SwapTrack(3, "intruder"),))
        )
        self.assertEqual(row.swap_frames, 0.25)

    def test_a_job_that_has_failed_as_a_whole_raises(self):
        with self.assertRaisesRegex(SleapRtcError, "c.mp4 failed"):
            quality_after(FAILED)
