# A tag such as v0.8.0 makes a release. It is published when all tests have passed for its commit,
# and its binaries have run on each system. A manual run is a dry run: it does all but publish.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      SLEAP_RTC_REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - name: The tag is the version in deno.json
        if: github.ref_type == 'tag'
        run: test "$GITHUB_REF_NAME" = "v$(node --print 'require("./deno.json").version')"
      - name: Take the notes from the changelog
        run: |
          npx -y deno@2.9.10 run -A scripts/release/notes.ts "$SLEAP_RTC_REPOSITORY/blob/$GITHUB_SHA" >notes.md
          cat notes.md >>"$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: notes
          path: notes.md
      - run: npx -y deno@2.9.10 task compile --all --output release --repository "$SLEAP_RTC_REPOSITORY"
      - run: npm pack --pack-destination release
      - run: pipx run --spec uv==0.14.1 uv build --wheel lib/python --build-constraints .ci/python/tools.txt --out-dir release
      - run: cd release && sha256sum -- *.tgz *.whl >>SHA256SUMS
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: release
          if-no-files-found: error

  try:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-latest, macos-15-intel, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: release
      - run: npx -y deno@2.9.10 task try-release release

  container:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: release
      - run: docker build --file deploy/Containerfile --build-arg RELEASES=/source/release --tag sleap-rtc .
      - run: docker run --rm --workdir /data sleap-rtc demo
      - run: docker run --rm --entrypoint grep sleap-rtc ^openssl@ /usr/share/doc/sleap-rtc/NOTICES.txt

  attest:
    needs: [try, container]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: release
      # A private repository has attestations only with GitHub Enterprise Cloud.
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        if: ${{ !github.event.repository.private }}
        with:
          subject-path: release/*

  publish:
    needs: [test, attest]
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: release
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: notes
      - run: gh release create "$GITHUB_REF_NAME" release/* --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file notes.md
        env:
          GH_TOKEN: ${{ github.token }}
