name: CI
on:
  push:
    branches: [main]
  pull_request:
  # These two run `make test-all`, `make test-slow`, `make mutants` and `make package-test`, each in a job of its own.
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        suites: ${{ fromJSON((github.event_name == 'push' || github.event_name == 'pull_request') && '["ci"]' || '["all", "test-slow", "mutants", "package-test"]') }}
    # Each mutant needs a build.
    timeout-minutes: ${{ matrix.suites == 'mutants' && 360 || 150 }}
    env:
      SUITES: ${{ matrix.suites }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The tests build former releases from history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v5
        with: {go-version: '1.27', cache: false}
      - uses: actions/setup-python@v5
        with: {python-version-file: .python-version}
      - if: matrix.suites == 'all'
        uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: 25}
      - if: matrix.suites == 'all'
        uses: actions/setup-node@v4
        with: {node-version: 26}
      - id: rust
        run: echo "version=$(rustc --version | cut -d' ' -f2)" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/group0
            ~/.cargo/registry
          key: ${{ env.SUITES }}-${{ steps.rust.outputs.version }}-${{ hashFiles('Cargo.*', 'tests/support/cluster/**') }}
      # The test machines need root, for their namespaces.
      - run: sudo env "PATH=$PATH" "RUSTUP_HOME=$HOME/.rustup" "CARGO_HOME=$HOME/.cargo" "GROUP0_CACHE=$HOME/.cache/group0" .ci/run "$SUITES"
      - name: Let the cache read what root has built
        run: sudo chown -R "$USER" ~/.cache/group0 ~/.cargo
