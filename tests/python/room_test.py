"""The Python package in a room, whose invite and program are in the environment. Trains with the demo trainer."""

import queue
import shutil
import threading
import unittest
from concurrent.futures import CancelledError
from datetime import timedelta

from deadline import HANG_SECONDS
from sleap_rtc_client import Room, SleapRtcError

LABELS = "animal.pkg.slp"


class RoomTest(unittest.TestCase):
    def setUp(self):
        self.room = Room()

    def begun(self, start):
        """The job that `start` begins, once it has told of an epoch."""
        told = threading.Event()
        job = start(lambda event: event["event"] == "epoch" and told.set())
        self.assertTrue(told.wait(HANG_SECONDS), job)
        return job

    def test_a_model_is_trained_and_predicts(self):
        self.assertEqual([worker.name for worker in self.room.workers()], ["gpu"])
        events = []
        job = self.room.train(LABELS, runner="demo", epochs=3, on_event=events.append)
        model = job.result(timeout=HANG_SECONDS)
        self.assertEqual((model.epochs, job.epochs[-1].epoch), (3, 2))
        self.assertEqual(events[-1]["event"], "done")
        self.assertTrue(all(path.is_file() for path in model.files))
        again = self.room.follow(job.id, from_start=True, output="again").result(timeout=HANG_SECONDS)
        self.assertEqual([path.name for path in again.files], [path.name for path in model.files])
        [listed] = self.room.jobs(mine=True, state="succeeded", since=timedelta(hours=1), limit=1)
        self.assertEqual(listed.id, job.id)
        self.assertIn("epoch", "\n".join(map(str, self.room.logs(job.id[:9]))).lower())
        self.assertEqual(self.room.rerun(job.id).result(timeout=HANG_SECONDS).epochs, 3)
        videos = [shutil.copy(LABELS, name) for name in ("b.pkg.slp", "a.pkg.slp")]
        results = list(self.room.map(videos, model=model, runner="demo"))
        self.assertEqual([result.predictions[0].name[0] for result in results], ["b", "a"])
        summaries = [(one.animals_per_frame, one.tracks, one.missing_parts) for one in results]
        self.assertEqual(summaries, [(1, 0, [])] * 2)
        published = self.room.publish_model(model, "animal-v1")
        self.assertEqual((published.published.copies, published.type), (1, "demo"))
        self.assertIn(published, self.room.models())
        self.assertIn(job.id, [one.id for one in self.room.models(local=True)])
        self.assertTrue(self.room.track(LABELS, model=published, runner="demo").result(timeout=HANG_SECONDS).predictions)
        self.assertTrue(self.room.get_model(published, "recovered").folders[0].is_dir())
        self.assertEqual(self.room.withdraw_model("animal-v1").published.state, "withdrawn")
        [config] = self.room.write_config(LABELS, "configs", type="single")
        self.assertIn("single_instance", config.read_text())

    def test_detaching_a_batch_keeps_all_its_videos(self) -> None:
        model = self.room.train(LABELS, runner="demo", epochs=1).result(timeout=HANG_SECONDS)
        videos = [shutil.copy(LABELS, f"day{day}.pkg.slp") for day in range(4)]
        jobs = queue.Queue()
        job = self.room.track(
            videos,
            model=model,
            runner="demo",
            on_event=lambda event: event["event"] == "submitted" and jobs.get().detach(),
        )
        jobs.put(job)
        self.assertEqual(job.exception(timeout=HANG_SECONDS).kind, "detached")
        self.assertEqual(len(self.room.follow(job.id).result(timeout=HANG_SECONDS).predictions), 4)

    def test_a_job_is_let_go_of_and_cancelled(self):
        job = self.begun(lambda hear: self.room.train(LABELS, runner="demo", epochs=9_000, on_event=hear))
        job_id = job.detach()
        with self.assertRaisesRegex(SleapRtcError, "still running"):
            job.result(timeout=HANG_SECONDS)
        waits = threading.Event()
        queued = self.room.train(
            LABELS, runner="demo", on_event=lambda event: event["event"] == "waiting" and waits.set()
        )
        self.assertTrue(waits.wait(HANG_SECONDS), queued)
        queued_id = queued.detach()
        self.assertEqual(queued.exception(timeout=HANG_SECONDS).kind, "detached")
        why = self.room.why(queued_id)
        self.assertEqual((why.state, len(why.details["keepers"])), ("queued", 1))
        self.assertTrue(self.room.follow(queued_id).cancel())
        again = self.begun(lambda hear: self.room.follow(job_id, on_event=hear))
        self.assertTrue(again.cancel())
        with self.assertRaises(CancelledError):
            again.result(timeout=HANG_SECONDS)


if __name__ == "__main__":
    unittest.main()
