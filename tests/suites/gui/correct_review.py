"""Opens a review in SLEAP's window, corrects its first suggestions and saves it.

Arguments: REVIEW COUNT SCREENSHOT. Prints the suggested and the labelled frames as JSON.
"""

import json
import os
import sys

os.environ["QT_QPA_PLATFORM"] = "offscreen"

from qtpy.QtWidgets import QApplication
from sleap.gui.app import MainWindow

review, count, screenshot = sys.argv[1:]
app = QApplication([])
main = MainWindow(labels_path=review, no_usage_data=True)
main.resize(1400, 800)
main.show()
suggestions = main.labels.suggestions
for suggestion in suggestions[: int(count)]:
    main.commands.gotoVideoAndFrame(suggestion.video, suggestion.frame_idx)
    app.processEvents()
    assert suggestion.video[suggestion.frame_idx].ndim == 3
    assert main.state["labeled_frame"].predicted_instances
    main.commands.addUserInstancesFromPredictions()
main.commands.nextSuggestedFrame()
app.processEvents()
main.grab().save(screenshot)
main.commands.saveProject()
labelled = main.labels.user_labeled_frames
found = {
    "suggested": [[one.video.filename, int(one.frame_idx)] for one in suggestions],
    "listed": main.suggestions_dock.table.model().rowCount(),
    "labelled": [[one.video.filename, int(one.frame_idx)] for one in labelled],
}
print(json.dumps(found), flush=True)
# The window's threads would keep the process alive.
os._exit(0)
