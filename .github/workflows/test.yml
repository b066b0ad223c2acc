# A pull request runs the gate. All other events also run the parts of .ci/full, side by side, and the
# job `complete` then fails unless every test ran and passed.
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
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: ./.github/actions/run-ci
        with:
          command: .ci/run

  full:
    if: github.event_name != 'pull_request'
    strategy:
      fail-fast: false
      matrix:
        part:
          - windows
          - installs
          - compat
          - release
          - deployment
          - newcomer
          - share
          - slow --shard 1/3
          - slow --shard 2/3
          - slow --shard 3/3
          # The runner's user is not root, so this part runs the root tests with sudo.
          - other-user
          - root
          - gui
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # Only the compatibility check runs an earlier release. A depth of 0 is the whole history.
          fetch-depth: ${{ matrix.part != 'compat' && 1 || 0 }}
      - uses: ./.github/actions/run-ci
        with:
          command: .ci/full ${{ matrix.part }}

  others:
    if: github.event_name != 'pull_request'
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce # v7.2.0
        with:
          node-version-file: package.json
      - run: npx -y deno@2.9.10 task test
      - name: Install with uv, and run the demo
        if: ${{ !cancelled() }}
        shell: bash
        run: |
          pipx run --spec uv==0.14.1 uv tool install ./lib/python \
            --constraints .ci/python/tools.txt --build-constraints .ci/python/tools.txt
          "$UV_TOOL_BIN_DIR/sleap-rtc" demo
        env:
          UV_TOOL_BIN_DIR: ${{ runner.temp }}/bin

  complete:
    needs: [gate, full, others]
    # A skipped job would count as a passed check.
    if: always() && github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: results-{gate,full}-*
          path: dist/reports
      - run: npx -y deno@2.9.10 task check-shards dist/reports
      - name: Every job passed
        run: test "$RESULTS" = "success success success"
        env:
          RESULTS: ${{ join(needs.*.result, ' ') }}
