"""Takes a prediction's batches as they come. sleap-nn would keep them all in memory."""

from collections.abc import Callable, Iterable, Iterator
from typing import Any

from ..stage.program_state import patch


def divert_batches(
    take: Callable[[Any, Any, Any, Iterator[Any]], Iterable[Any]], count_taken: Callable[[], tuple[int, int]]
) -> None:
    """`take` gets the predictor, its provider, the videos and the batches, and returns those that it leaves.

    `count_taken` returns the frames and animals of the others, for sleap-nn's summary.
    """
    from sleap_nn.inference.predictor import Predictor

    plain_provider, plain_batches = Predictor._make_provider, Predictor._batch_iter
    plain_summary = Predictor._log_inference_summary
    provider: Any = None
    videos: Any = None

    def make_provider(*args: Any, **options: Any) -> Any:
        nonlocal provider, videos
        provider, videos = plain_provider(*args, **options)
        return provider, videos

    def batches(predictor: Any, *args: Any, **options: Any) -> Iterable[Any]:
        return take(predictor, provider, videos, plain_batches(predictor, *args, **options))

    def summarize(predictor: Any, *, n_frames: int, n_objects: int, **options: Any) -> None:
        frames, animals = count_taken()
        plain_summary(predictor, n_frames=n_frames + frames, n_objects=n_objects + animals, **options)

    patch(Predictor, _make_provider=make_provider, _batch_iter=batches, _log_inference_summary=summarize)
