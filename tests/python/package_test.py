"""The Python package without a lab: what it makes of arguments, of losses and of a program that fails."""

import os
import sys
import threading
import unittest
from concurrent.futures import CancelledError
from pathlib import Path
from unittest import mock

from deadline import HANG_SECONDS
from model_test import ModelTest  # unittest.main() runs it with the tests below.
from quality_test import QualityTest
from review_test import ReviewTest
from sleap_rtc_client import Result, Room, SleapRtcError, Worker, WorkerTable
from sleap_rtc_client.curve import curve
from sleap_rtc_client.option import options_of
from sleap_rtc_client.program import _search_path


def saying(*lines, exit_code=0):
    """A program that prints these lines, whatever it is asked."""
    return [sys.executable, "-c", f"print({chr(10).join(lines)!r}); raise SystemExit({exit_code})"]


class PackageTest(unittest.TestCase):
    def test_arguments_are_the_options_of_the_program(self):
        result = Result("job-1", "gpu", "run", [])
        given = {"epochs": 5, "no_cache": True, "wait": False, "output": None, "model": [result, "b"]}
        expected = ["--epochs", "5", "--no-cache", "--model", "run", "--model", "b"]
        self.assertEqual(options_of(given), expected)

    def test_a_sweep_is_a_dictionary_or_text(self):
        expected = ["--sweep", "learning_rate=0.001,0.0001", "--sweep", "epochs=2,3"]
        self.assertEqual(options_of({"sweep": {"learning_rate": [1e-3, 1e-4], "epochs": (2, 3)}}), expected)
        self.assertEqual(options_of({"sweep": expected[1::2]}), expected)

    def test_frames_are_text_or_indices(self) -> None:
        for frames, text in [([1, 5, 6, 7], "1,5-7"), (range(10), "0-9"), (["0-3", 9], "0-3,9"), ("2-4", "2-4")]:
            self.assertEqual(options_of({"frames": frames}), ["--frames", text])
        with self.assertRaisesRegex(ValueError, "frames is empty"):
            options_of({"frames": range(0)})

    def test_detaching_a_batch_reports_an_upload_that_fails(self) -> None:
        script = """print('{"event":"submitted","job_id":"job-1"}', flush=True); import time; time.sleep(600)"""
        submitted = threading.Event()
        job = Room(program=[sys.executable, "-c", script]).track("day1", on_event=lambda _: submitted.set())
        self.assertTrue(submitted.wait(HANG_SECONDS))
        wait = job._may_leave.wait
        with mock.patch.object(job._may_leave, "wait", lambda: (job._run.end(), wait())):
            with self.assertRaisesRegex(SleapRtcError, "exited with code"):
                job.detach()

    def test_workers_are_a_table(self):
        table = WorkerTable([Worker("<gpu>", "busy", "A100", 80_000, "job-1", {})])
        self.assertEqual(
            str(table).splitlines(),
            ["worker  status  GPU   memory  job", "<gpu>   busy    A100  80 GB   job-1"],
        )
        self.assertIn("<td>&lt;gpu&gt;</td>", table._repr_html_())

    def test_losses_without_a_logarithm_are_left_out_of_the_curve(self):
        self.assertEqual(curve([], [None, 0.0, float("inf")]), "")
        drawn = curve([1.0, 0.1], [None, 0.01])
        self.assertIn('points="8.0,8.0 472.0,80.0"', drawn)
        self.assertIn("validation 0.01", drawn)

    def test_an_error_of_the_program_is_one_of_python(self):
        error = '{"event":"error","error":"no_worker","message":"Nobody is there","exit_code":6}'
        room = Room(program=saying(error, exit_code=6))
        with self.assertRaises(SleapRtcError) as caught:
            room.workers()
        self.assertEqual((caught.exception.kind, caught.exception.exit_code), ("no_worker", 6))
        with self.assertRaisesRegex(SleapRtcError, "Nobody is there"):
            room.train("labels.slp").result(timeout=HANG_SECONDS)
        with self.assertRaisesRegex(SleapRtcError, "Nobody is there"):
            list(room.map(["a.mp4", "b.mp4"]))

    def test_map_refuses_the_companion_files_of_macos(self):
        with self.assertRaisesRegex(ValueError, r"\._a\.mp4 is a system file"):
            Room(program=saying("")).map(["day/._a.mp4", "day/a.mp4"])

    def test_a_job_that_was_cancelled_elsewhere_is_a_cancelled_future(self):
        error = '{"event":"error","error":"job_cancelled","message":"Gone","exit_code":1}'
        job = Room(program=saying(error, exit_code=1)).train("labels.slp")
        with self.assertRaises(CancelledError):
            job.result(timeout=HANG_SECONDS)
        self.assertTrue(job.cancelled())

    def test_a_followed_job_is_not_said_to_look_for_a_worker(self):
        job = Room(program=[sys.executable, "-c", "import time; time.sleep(60)"]).follow("job-1")
        self.addCleanup(job._run.end)
        self.assertEqual(repr(job), "<Job job-1: checking its state>")

    def test_a_program_that_is_another_says_what_it_printed(self):
        words = [sys.executable, "-c", "raise SystemExit('no such command')"]
        with self.assertRaisesRegex(SleapRtcError, "no such command"):
            Room(program=words).workers()

    def test_the_program_beside_python_is_taken_where_there_is_no_other(self):
        beside = os.path.dirname(sys.executable)
        with mock.patch.dict(os.environ, {"PATH": os.pathsep.join([beside, "/elsewhere"])}):
            folders = _search_path().split(os.pathsep)
        self.assertEqual((folders[0], folders[-1]), ("/elsewhere", beside))

    def test_of_many_videos_each_has_its_own_end(self):
        events = [
            '{"event":"predicted","video":"/b.mp4","file":"/p/b.predictions.slp","job_id":"job-2","worker":"gpu"}',
            '{"event":"failed","video":"/a.mp4","reason":"No frames"}',
            '{"event":"done","ok":true}',
        ]
        results = Room(program=saying(*events)).map(["/b.mp4", "/a.mp4"])
        self.assertEqual(next(results).predictions[0].name, "b.predictions.slp")
        with self.assertRaisesRegex(SleapRtcError, "No frames"):
            next(results)

    def test_a_batch_keeps_its_id_and_lists_its_predictions(self):
        events = [
            '{"event":"submitted","job_id":"job-1"}',
            '{"event":"started","video":"/b.mp4","job_id":"job-1t1"}',
            '{"event":"predicted","video":"/b.mp4","file":"/p/b.predictions.slp","job_id":"job-1t1"}',
            '{"event":"done","ok":true,"videos":1}',
        ]
        result = Room(program=saying(*events)).rerun("job-0", failed=True).result(timeout=HANG_SECONDS)
        self.assertEqual((result.job_id, result.folder), ("job-1", Path("/p")))
        self.assertEqual(result.predictions, [Path("/p/b.predictions.slp")])

    def test_a_training_has_the_metrics_of_its_models(self):
        row = (
            '{"model":"a","type":"bottomup","validation_set":0,"error_median_px":1.5,"error_p95_px":4,'
            '"map":null,"precision":1,"recall":0.5,"counted":"body_parts","unmatched_parts":["tail"],'
            '"validation_frames":7,"validation_overlap":"some",'
            '"weakest_parts":[{"name":"head","error_median_px":1.5}],"from_a_later_release":1}'
        )
        job = '"id":"job-1","worker":"gpu","folder":"/m","files":[],"epochs":3,"last_val_loss":null'
        done = '{"event":"done","job":{' + job + ',"metrics":[' + row + "]}}"
        [metrics] = Room(program=saying(done)).train("labels.slp").result(timeout=HANG_SECONDS).metrics
        self.assertEqual((metrics.model, metrics.error_p95_px, metrics.map), (Path("/m/a"), 4, None))
        self.assertEqual((metrics.weakest_parts, metrics.unmatched_parts), ({"head": 1.5}, ["tail"]))
        self.assertEqual((metrics.validation_frames, metrics.validation_overlap), (7, "some"))

    def test_a_training_stands_for_its_own_models_and_predictions(self):
        names = ["m/a/best.ckpt", "m/a/labels_gt.val.0.slp", "m/b/best.ckpt", "x.predictions.slp"]
        result = Result("job-1", "gpu", Path("."), [Path(name) for name in names])
        self.assertEqual(options_of({"model": result}), ["--model", "m/a", "--model", "m/b"])
        self.assertEqual(result.predictions, [Path("x.predictions.slp")])


if __name__ == "__main__":
    unittest.main()
