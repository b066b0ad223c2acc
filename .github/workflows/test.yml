# Runs the parts of .ci/run side by side. The job `complete` fails unless every test ran and passed.
name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  linux:
    strategy:
      fail-fast: false
      matrix:
        part:
          - quick
          - source
          - installs
          - windows
          - release
          - compat
          # The runner's user is not root, so this part runs the root tests with sudo.
          - other-user
          - slow 1/6
          - slow 2/6
          - slow 3/6
          - slow 4/6
          - slow 5/6
          - slow 6/6
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          # The compatibility tests run earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/run-part
        with:
          part: ${{ matrix.part }}
        env:
          TEST_REPORTS: ${{ runner.temp }}/reports
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ strategy.job-index }}
          path: ${{ runner.temp }}/reports
          if-no-files-found: ignore
          overwrite: true
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with:
          name: screenshots-${{ strategy.job-index }}
          path: dist/screenshots
          if-no-files-found: ignore
          overwrite: true

  others:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: npx -y deno@2.9.6 task test

  complete:
    needs: [linux, others]
    # A skipped job would count as a passed check.
    if: always()
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          pattern: reports-*
          path: dist/reports
      - run: npx -y deno@2.9.6 task check-shards dist/reports
      - name: Every job passed
        run: test "$RESULTS" = "success success"
        env:
          RESULTS: ${{ join(needs.*.result, ' ') }}
