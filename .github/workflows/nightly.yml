# Runs the tests at full size each night, and tries new seeds and the newest sleap-nn and sleap-io. The
# tests of a commit always use the same ones. These jobs are the parts of `.ci/full nightly`.
name: Nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  nightly:
    strategy:
      fail-fast: false
      matrix:
        part:
          - gui
          - installs
          - compat
          - newcomer
          - root
          - other-user
          - slow --shard 1/6
          - slow --shard 2/6
          - slow --shard 3/6
          - slow --shard 4/6
          - slow --shard 5/6
          - slow --shard 6/6
          - share
          - properties
          - simulator
          - lab-day
          - differential
          - sleap-nn
          - sleap-io
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: ${{ matrix.part != 'compat' && 1 || 0 }}
      - uses: ./.github/actions/run-ci
        with:
          command: .ci/full nightly ${{ matrix.part }}
