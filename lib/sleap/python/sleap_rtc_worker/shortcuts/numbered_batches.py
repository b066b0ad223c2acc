"""Takes the place of one of sleap-nn's data loaders, and has a pool load its batches in advance.

A batch's samples and random numbers follow from the training's seed, the rank and the batch's number.
So no two batches share their augmentations, and neither the number of loader processes nor a resume
changes any batch. sleap-nn's own loader repeats the random numbers of its first epoch after a resume.
"""

import itertools
import random
from collections.abc import Iterator
from concurrent.futures import Future
from typing import Any

from .loader_pool import LoaderPool, NoLoader

# These keep a random generator of their own in each process.
SELF_SEEDED_DATASETS = ("DetrBBoxDataset", "WarpCenteredInstanceDataset")
# The videos that a process keeps open between batches. Each has a file and a decoder's buffers.
OPEN_VIDEOS_MAX = 8


def can_number(loader: Any) -> bool:
    """Tiled, balanced and embedding trainings choose their samples in other ways."""
    from torch.utils.data import DistributedSampler, RandomSampler, SequentialSampler

    return (
        loader.batch_size is not None
        and type(loader.sampler) in (DistributedSampler, RandomSampler, SequentialSampler)
        and type(loader.dataset).__name__ not in SELF_SEEDED_DATASETS
    )


def derive_seeds(*key: int) -> list[int]:
    import numpy as np

    return [int(word) for word in np.random.SeedSequence(key).generate_state(4)]


class NumberedBatches:
    """Continues from one pass over the samples to the next, as sleap-nn's loader does."""

    def __init__(self, loader: Any, trainer: Any, split: int) -> None:
        import torch
        from torch.utils.data import BatchSampler, DistributedSampler, RandomSampler

        self.dataset = loader.dataset
        self.epoch_size = len(loader)
        self._collate = loader.collate_fn
        self._trainer = trainer
        self._key = (torch.initial_seed(), split)
        self._sampler = loader.sampler
        if not isinstance(self._sampler, DistributedSampler):
            is_shuffled = isinstance(self._sampler, RandomSampler)
            seed = derive_seeds(*self._key)[0]
            self._sampler = DistributedSampler(self.dataset, 1, 0, is_shuffled, seed)
        self._batches = BatchSampler(self._sampler, loader.batch_size, loader.drop_last)
        self._passes: dict[int, list[list[int]]] = {}

    def first_of_epoch(self) -> int:
        return int(self._trainer.current_epoch * self.epoch_size)

    def request(self, number: int) -> tuple[list[int], list[int]]:
        """Returns the arguments of `load` for a batch."""
        lap, place = divmod(number, len(self._batches))
        if lap not in self._passes:
            self._sampler.set_epoch(lap)
            self._passes = {lap: list(self._batches)}
        seeds = derive_seeds(*self._key, 1 + self._trainer.global_rank, number)
        return self._passes[lap][place], seeds

    def load(self, indexes: list[int], seeds: list[int]) -> Any:
        import numpy as np
        import torch

        np.random.seed(seeds[:2])
        random.seed(seeds[2])
        with torch.random.fork_rng(devices=[]):
            torch.default_generator.manual_seed(seeds[3])
            samples = [self.dataset[index] for index in indexes]
        self.close_videos(beyond=OPEN_VIDEOS_MAX)
        return self._collate(samples)

    def close_videos(self, beyond: int = 0) -> None:
        """sleap-io opens a video again for the next frame. A dataset with a cache has none."""
        videos = [video for labels in self.dataset.labels_list or [] for video in labels.videos]
        for video in [video for video in videos if video.backend is not None][beyond:]:
            video.close()


class PooledLoader:
    """The data loader that Lightning gets. Lightning takes `len` batches from it in each epoch."""

    def __init__(self, batches: NumberedBatches, pool: LoaderPool) -> None:
        self.dataset = batches.dataset
        self._batches = batches
        self._pool = pool
        self._pending: dict[int, Future[Any]] = {}

    def __len__(self) -> int:
        return self._batches.epoch_size

    def __iter__(self) -> Iterator[Any]:
        # A generator starts only at the first batch, when a resumed trainer knows its epoch.
        for number in itertools.count(self._batches.first_of_epoch()):
            yield self._take(number)

    def _take(self, number: int) -> Any:
        load, request = self._batches.load, self._batches.request
        # Looking past an epoch's end lets the next one start without a wait.
        wanted = range(number, number + len(self._pool) + 1)
        self._pending = {
            one: self._pending.get(one) or self._pool.submit(load, *request(one)) for one in wanted
        }
        try:
            return self._pending.pop(number).result()
        except NoLoader:
            return load(*request(number))
