# Builds the site, and publishes it on GitHub Pages. It runs only by hand; "The site" in CONTRIBUTING.md has the steps.
name: Site

on:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: site

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # .ci/site fetches mdBook with it.
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/site
      - uses: actions/upload-pages-artifact@v4
        with:
          path: target/site/html

  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
