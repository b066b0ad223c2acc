"""Takes a prediction from its input to its result. A shard ends with its records.

Every run continues from the records that it finds: those of an earlier attempt, of checkpoints, and
of shards. It predicts the frames between them, so what follows gets the batches of a single run.
"""

from __future__ import annotations

import functools
import itertools
from datetime import datetime
from multiprocessing.connection import Connection
from typing import Any

import numpy as np
import sleap_io as sio
from sleap_nn.inference.provenance import build_inference_provenance

from ..fixes.exact_frames import note_on_frames
from ..hooks.trial_network import prepare_trial
from ..hooks.trial_video import require_fixed_reads
from ..poses.arrays import Mask
from ..shortcuts.pose_layers import has_only_poses
from ..stage.gpu_unneeded import give_up_gpu
from ..stage.partial_result import Partial, mark_partial
from ..stage.stop_request import NothingPredicted, accept_stop
from .checkpoints import Checkpoints, resumed_checkpoints
from .damage_report import report_damage
from .follower import Beginning
from .merge import Merge
from .model import Model, load_model
from .network import NetworkRun
from .pictures import CountedPictures, ShownPictures
from .record_format import records_at, split_keys
from .recording import record_batches
from .records import Records
from .result import Ending, Poses, write_result
from .settings import Settings
from .shard import Description, Shard
from .source import open_source


class Prediction:
    def __init__(self, settings: Settings) -> None:
        self._settings, self._order = settings, settings.order
        self._merge = Merge(self._order)
        is_stopped = accept_stop().is_made or self._merge.is_stopped
        self._will_predict = not (is_stopped or self._order.only_saves)
        self._shard = self._order.shard and Shard(settings, self._order.shard)
        if self._shard:
            self._source = self._shard.source
        else:
            self._source = open_source(
                settings, self._model.predictor if settings.is_of_labels else None
            )
        if counted := self._source.counted:
            counted.video.lost.update(self._merge.lost)
        self._surveys = [survey for one in self._merge.shards if (survey := one.get("survey"))]
        self._network_facts: dict[str, Any] = {}

    @functools.cached_property
    def _model(self) -> Model:
        return load_model(self._settings, self._will_predict)

    def run(self, follower: Connection | None) -> None:
        with open(self._order.records, "a+b") as file:
            records = Records(file, self._source.keys)
            checkpoints = self._continue(records)
            self._will_predict &= bool(self._missing(records).any())
            poses = None if self._shard else self._poses()
            if poses is None or self._source.counted is None:
                follower = None
            elif follower is not None:
                # The video's shape goes along, but its decoder cannot.
                len(poses.videos[0])
                poses.videos[0].backend.close()
                follower.send(Beginning(poses, records.index()[:, 2], records.size))
            start = datetime.now().astimezone()
            is_through = self._will_predict and self._predict(records, checkpoints)
        provenance = self._provenance(start)
        missing = int(self._missing(records).sum())
        partial: Partial | None = None
        if missing > 0 and not is_through:
            partial = {"frames": records.count, "frames_total": records.count + missing}
        elif missing > 0:
            frames = split_keys(self._source.keys[self._missing(records)])[1]
            note_on_frames(
                f"{missing} frames cannot be read, such as {frames[0]}, and have no poses."
            )
        if partial and records.count == 0 and not self._shard:
            raise NothingPredicted
        mark_partial(self._order.predictions, partial)
        self._report_video()
        if self._shard:
            details: Description = {
                "survey": next(iter(self._surveys), None),
                "provenance": provenance,
            }
            self._shard.describe({**details, "predicted": records.count} if partial else details)
        else:
            self._save(records, poses, provenance, follower)

    def _continue(self, records: Records) -> Checkpoints:
        """The worker has the checkpoints and the shards, but maybe not the last attempt's records."""
        is_first_attempt = records.count == 0
        paths = itertools.chain(self._merge.record_files(), resumed_checkpoints())
        records.adopt(paths, is_counted=self._source.counted is not None)
        return Checkpoints(self._order.records, records, are_saved=is_first_attempt)

    def _is_lost(self) -> Mask:
        keys, counted = self._source.keys, self._source.counted
        if counted is None:
            return np.zeros(len(keys), bool)
        return np.isin(keys, list(counted.video.lost)) | (keys >= counted.video.stop)

    def _missing(self, records: Records) -> Mask:
        return ~(records.is_done | self._is_lost())

    def _poses(self) -> Poses | None:
        predictor = self._model.predictor
        is_plain = has_only_poses(predictor) and not self._settings.saves_pictures
        return Poses(predictor, self._source.videos) if is_plain else None

    def _predict(self, records: Records, checkpoints: Checkpoints) -> bool:
        source, settings = self._source, self._settings
        reader: CountedPictures | ShownPictures
        if source.counted is None:
            reader = ShownPictures(source, skips_unreadable=settings.is_of_labels)
        else:
            reader = CountedPictures(source, source.counted)
            self._surveys += [reader.surveyor.survey] if reader.surveyor else []
        missing = np.flatnonzero(self._missing(records))
        run = NetworkRun(settings, self._model, source, reader)
        parts = self._shard.sizes if self._shard else None
        is_through = record_batches(settings, run.outputs(missing), records, checkpoints, parts)
        self._network_facts = run.describe()
        return is_through

    def _provenance(self, start: datetime) -> dict[str, Any]:
        own: dict[str, Any] = build_inference_provenance(
            model_paths=self._order.models,
            input_path=self._order.source,
            start_time=start,
            end_time=datetime.now().astimezone(),
            include_system_info=False,
        )
        return self._merge.describe(self._model.provenance | self._network_facts) | own

    def _report_video(self) -> None:
        if (counted := self._source.counted) is None:
            return
        counted.note_length()
        self._merge.repeat_notes(counted.notes)
        if not self._shard:
            report_damage(counted.video, self._source.keys, self._surveys, self._order.predictions)

    def _save(
        self,
        records: Records,
        poses: Poses | None,
        provenance: dict[str, Any],
        follower: Connection | None,
    ) -> None:
        spoiled = set(self._source.keys[records.is_done & self._is_lost()].tolist())
        ending = Ending(provenance, records.count - len(spoiled), spoiled, records.index()[:, 2])
        if follower is not None:
            return follower.send(ending)
        predictor = self._model.predictor
        if self._will_predict and predictor.device == "cpu" and self._order.releases_gpu:
            # There is no CUDA context to free.
            give_up_gpu()
        to_labels = poses or functools.partial(
            predictor.to_labels, videos=self._source.videos, keep_empty_frames=True
        )
        saved = records_at(self._order.records, ending.offsets)
        write_result(self._settings, to_labels, saved, lambda: ending, spoiled)


def predict(settings: Settings, follower: Connection | None) -> None:
    """With a `follower`, that process saves the result, unless it is sent nothing."""
    is_trial = prepare_trial()
    settings.keep_colour()
    prediction = Prediction(settings)
    if is_trial:
        require_fixed_reads(sio.Video(settings.order.source))
    prediction.run(follower)
