"""Predicts into the spool that came with the request to the server. Arguments: those of sleap-nn."""

from collections.abc import Sequence

from ..hooks.trial_network import prepare_trial
from ..shortcuts.prediction_spool import Spool
from ..shortcuts.spool_writer import SpoolWriter
from ..stage.program_state import PROCESS
from ..stage.required_gpus import require_gpus
from .exact_prediction import predict_exactly
from .prediction_entry import run_prediction


def predict_into(spool: Spool, args: Sequence[str]) -> None:
    writer = SpoolWriter(spool)
    writer.install()
    prepare_trial()
    require_gpus()
    predict_exactly(args, writer.use_reader)


def main(*args: str) -> None:
    spool = Spool(PROCESS.descriptors[0])
    run_prediction(lambda given: predict_into(spool, given), list(args))
