name: Nightly seeds

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The search also builds the newest release from the history.
          fetch-depth: 0
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      # A fifth goes to mixed releases, and the longest profile needs a search of an hour.
      - run: .ci/seeds 75
      - name: Keep the last events of the failed seeds
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: failed-seeds
          path: target/simulation

  races:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - run: .ci/races 30
