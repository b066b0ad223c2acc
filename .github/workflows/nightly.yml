# Runs all tests each night, and tries new seeds and the newest sleap-nn and sleap-io. The tests of a
# commit always use the same ones.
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

  seeds:
    strategy:
      fail-fast: false
      matrix:
        generator: [properties, simulator, lab-day, differential]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Some lab days have a worker of an earlier release.
          fetch-depth: 0
      - uses: ./.github/actions/run-ci
        with:
          command: .ci/full seeds ${{ matrix.generator }}

  upgrade:
    strategy:
      fail-fast: false
      matrix:
        package: [sleap-nn, sleap-io]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: ./.github/actions/run-ci
        with:
          command: .ci/full upgrade ${{ matrix.package }}
