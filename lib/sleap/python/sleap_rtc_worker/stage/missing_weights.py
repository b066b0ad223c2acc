"""Names the pretrained weights that PyTorch could not download, and the folder of its cache.

PyTorch's error has neither. sleap-nn also loads these weights to predict with a trained model.
"""

import contextlib
import os
import traceback
from collections.abc import Iterator


@contextlib.contextmanager
def naming_missing_weights() -> Iterator[None]:
    try:
        yield
    except OSError as error:
        for frame, _ in traceback.walk_tb(error.__traceback__):
            function = frame.f_globals.get("__name__"), frame.f_code.co_name
            if function == ("torch.hub", "download_url_to_file"):
                url, folder = frame.f_locals["url"], os.path.dirname(frame.f_locals["dst"])
                raise RuntimeError(
                    f"The worker cannot download the pretrained weights {url} "
                    f"({getattr(error, 'reason', error)}). "
                    f"Download that file elsewhere, and put it in {folder} on the worker."
                ) from error
        raise
