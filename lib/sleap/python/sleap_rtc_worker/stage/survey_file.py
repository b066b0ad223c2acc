"""Names the file of `picture_survey.py`, and removes it. `warm_client.py` imports this module."""

import os

# Beside the predictions. `result_files.ts` has the same name.
SURVEY_NAME = ".picture-survey"


def drop_survey(cause: OSError, *folders: str) -> bool:
    """Frees the survey's space for the results, because it only saves time.

    Returns whether any of the folders had one.
    """
    paths = [os.path.join(folder, SURVEY_NAME) for folder in folders]
    surveys = [path for path in paths if os.path.lexists(path)]
    for path in surveys:
        os.unlink(path)
    if surveys:
        print(f"The quality check has to decode the video again: {cause}", flush=True)
    return bool(surveys)
