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
      image: node:26-bookworm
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
          go-version: "1.27"
          cache: false
      - &micromamba
        uses: mamba-org/setup-micromamba@v3
      - &toolchains
        name: Set up Java, Maven, Python and GCC
        env:
          MAVEN: 3.10.3
        run: |
          micromamba create -y -p /opt/java -c conda-forge openjdk=25
          micromamba create -y -p /opt/python -c conda-forge python=3.15
          micromamba create -y -p /opt/gcc -c conda-forge gcc=16
          curl -fsSL "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$MAVEN/apache-maven-$MAVEN-bin.tar.gz" |
            tar -xzC /opt
          # Only these come before Debian's programs, and not the others of their environments.
          ln -s /opt/java/bin/java /opt/java/bin/javac /opt/python/bin/python3 "/opt/apache-maven-$MAVEN/bin/mvn" /usr/local/bin
          # With Debian's headers and C library, which the programs under test use.
          printf '#!/bin/sh\nexec /opt/gcc/bin/gcc --sysroot=/ "$@"\n' >/usr/local/bin/cc
          chmod +x /usr/local/bin/cc
      - run: bash .ci/run

  list-steps:
    if: &nightly github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
      - &node
        uses: actions/setup-node@v6
        with:
          node-version: 26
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
      - *micromamba
      - *toolchains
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
      - *node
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
      - *micromamba
      - *toolchains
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
      - *micromamba
      - *toolchains
      - run: bash .ci/run --prepare
      - uses: actions/cache@v6
        with:
          path: dist/checks/mutant-seeds.json
          key: mutant-seeds-${{ github.run_id }}
          restore-keys: mutant-seeds-
      - run: npm run test:explore -- --minutes 240
