name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          # .ci/compatibility builds the released commits from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # SyncCountTest attaches strace to running members, which Ubuntu allows only to their ancestors by default.
      - name: Allow strace to attach
        run: sudo sysctl kernel.yama.ptrace_scope=0
      # .ci/run fetches Kubernetes, grpcurl and actionlint with it.
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run --extended
        env:
          # Random searches could fail a change for a fault that it did not cause. nightly.yml runs them.
          BALSA_SEED_MINUTES: 0
          BALSA_RACE_MINUTES: 0

  # These two jobs have not run yet. So far Windows is tested under Wine, by .ci/windows, and macOS not at all.
  libraries:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      # With the slow tests, which are the ones that use sockets and processes.
      - run: mvn -B package -pl raft-core,raft-storage-wal,raft-transport-netty -am --fail-at-end -Dtest.left.out=extended
        shell: bash
