# Checks the program on a real GPU. The runner needs the gate's requirements and an idle NVIDIA card.
# It starts only by hand, because a pull request must not run its code on a lab's machine.
name: GPU

on:
  workflow_dispatch:
    inputs:
      parts:
        description: The parts of .ci/gpu to run, or none for all
        default: ""

permissions:
  contents: read

concurrency: gpu

jobs:
  gpu:
    runs-on: [self-hosted, linux, x64, gpu]
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version-file: package.json
      - run: |
          read -ra parts <<<"$PARTS"
          .ci/gpu "${parts[@]}"
        env:
          PARTS: ${{ inputs.parts }}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: gpu-logs
          path: dist/ci/gpu/checks
