# A tag such as v0.3.0 makes a release. It is published when all tests have passed for its commit,
# and its binaries have run on each system.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - name: The tag is the version in deno.json
        run: test "$GITHUB_REF_NAME" = "v$(node --print 'require("./deno.json").version')"
      - run: npx -y deno@2.9.6 task compile --all --output release --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - run: npm pack --pack-destination release
      - run: pipx run uv build --wheel lib/python --out-dir release
      - run: cd release && sha256sum -- *.tgz *.whl >>SHA256SUMS
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: release
          if-no-files-found: error

  try:
    needs: build
    strategy:
      matrix:
        os: [ubuntu-latest, ubuntu-24.04-arm, macos-latest, macos-15-intel, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: release
      - run: npx -y deno@2.9.6 task try-release release

  publish:
    needs: [test, try]
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: release
      - run: gh release create "$GITHUB_REF_NAME" release/* --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
