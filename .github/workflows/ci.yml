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
    container: &debian
      image: node:22-bookworm
      options: --privileged --init
    timeout-minutes: 60
    steps:
      - &checkout
        uses: actions/checkout@v7
        with:
          # The gate compares with the base commit, and the full tier builds the previous release.
          fetch-depth: 0
      - &trust
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - &go
        uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - run: bash .ci/run

  list-steps:
    if: &nightly github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
      # The first command installs the dependencies, whose messages must not get into the list.
      - run: npm run test:all -- --list
      - id: list
        run: echo "names=$(for tier in '' --packages; do npm run -s test:all -- --list $tier; done | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"

  full-step:
    needs: list-steps
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list-steps.outputs.names) }}
    runs-on: ubuntu-24.04
    container: *debian
    timeout-minutes: 120
    steps:
      - *checkout
      - *trust
      - *go
      - uses: mamba-org/setup-micromamba@v3
      - run: bash .ci/run --prepare
      - run: npm run test:all -- --no-cache ${{ matrix.step }}
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: checks-${{ matrix.step }}
          path: dist/checks

  # Only the records of all steps together show whether a test was skipped in every one.
  full-report:
    needs: full-step
    if: ${{ !cancelled() && needs.full-step.result != 'skipped' }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: checks-*
          merge-multiple: true
          path: dist/checks
      - run: npm run test:all -- --report
      - run: npm run test:all -- --report --packages

  mixed-versions:
    if: *nightly
    runs-on: ubuntu-24.04
    container: *debian
    timeout-minutes: 120
    steps:
      - *checkout
      - *trust
      - *go
      - run: bash .ci/run --prepare
      - run: npm run mixed-versions

  explore:
    if: *nightly
    runs-on: ubuntu-24.04
    container: *debian
    timeout-minutes: 300
    steps:
      - *checkout
      - *trust
      - *go
      - uses: mamba-org/setup-micromamba@v3
      - run: bash .ci/run --prepare
      - uses: actions/cache@v6
        with:
          path: dist/checks/mutant-seeds.json
          key: mutant-seeds-${{ github.run_id }}
          restore-keys: mutant-seeds-
      - run: npm run test:explore -- --minutes 240
