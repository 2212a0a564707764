# Builds the files of a release. A maintainer publishes them, so this needs no permission to write.
name: Package
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  package:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with: {persist-credentials: false}
      - name: Check that the tag names the version
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: sudo apt-get update && sudo apt-get install -y gcc-aarch64-linux-gnu
      - run: rustup target add aarch64-unknown-linux-gnu
      - run: make package ARCH='amd64 arm64'
      - uses: actions/upload-artifact@v4
        with: {name: packages, path: target/packages, if-no-files-found: error}
