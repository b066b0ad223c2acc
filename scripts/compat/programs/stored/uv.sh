#!/bin/sh
# A stand-in for uv that installs the launcher in STAND_IN_TRAINER as sleap-nn, with a CPU PyTorch.
set -eu
case "$*" in
*--help) echo "[possible values: auto, cpu, cu132]" ;;
venv*) mkdir -p "$4/bin" ;;
*--dry-run) ;;
*)
  root=${4%/bin/python}
  torch=$root/lib/python3.13/site-packages/torch
  mkdir -p "$torch"
  echo "cuda: Optional[str] = None" >"$torch/version.py"
  cp "$STAND_IN_TRAINER" "$root/bin/sleap-nn"
  ;;
esac
