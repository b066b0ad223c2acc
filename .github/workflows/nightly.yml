# Tries new seeds each night. The tests of a commit always use the same ones.
name: Nightly

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  seeds:
    strategy:
      fail-fast: false
      matrix:
        generator: [simulator, lab-day, differential]
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/run-part
        with:
          part: seeds ${{ matrix.generator }}
