"""A script written for the first release of the package. `deno task compat` runs it."""

import shutil
import sys

from sleap_rtc_client import Room, SleapRtcError

room = Room(program=sys.argv[1:])
assert [(w.name, w.gpu_memory_mb) for w in room.workers()] == [("box", 8000)]
job = room.train("fly.pkg.slp", runner="demo", epochs=2, output="model")
model = job.result()
assert model.epochs == len(job.epochs) == 2 and model.val_loss is not None and model.models
assert room.follow(job.id, output="again").result().files
assert room.track("fly.pkg.slp", model=model, runner="demo", output="one").result().predictions
both = room.map(
    ["fly.pkg.slp", shutil.copy("fly.pkg.slp", "b.pkg.slp")],
    model=model,
    runner="demo",
    output="two",
)
assert [result.files[0].exists() for result in both] == [True, True]
try:
    room.train("missing.slp", runner="demo").result()
except SleapRtcError as error:
    assert error.exit_code == 3
else:
    raise AssertionError("a missing file raises no error")
