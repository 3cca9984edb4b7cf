name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    # The tests compare with Debian's etcd 3.4.23, and boot containers of their own.
    container:
      image: node:22-bookworm
      options: --privileged --init
    timeout-minutes: 150
    env:
      FULL_TIER: ${{ github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' }}
    steps:
      - uses: actions/checkout@v4
        with:
          # The gate compares with the base commit, and the full tier builds earlier releases.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v5
        with:
          go-version: stable
          cache: false
      - run: bash .ci/run
      - if: env.FULL_TIER == 'true'
        uses: mamba-org/setup-micromamba@v2
      - if: env.FULL_TIER == 'true'
        run: npm run test:all
