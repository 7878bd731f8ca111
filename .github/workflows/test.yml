# Every push and pull request runs `npm test` and the self-test of the built package, on Linux, macOS and Windows. All long tests
# run weekly, on demand, and for a release.
name: test

on:
  push:
    branches: ['**']
  pull_request:
  schedule:
    - cron: '17 2 * * 6'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

# A newer commit of a pull request ends the run of the older one.
concurrency:
  group: test-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

defaults:
  run:
    shell: bash

jobs:
  # The tests of nodes run as root on the Debian for which they are written.
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: node:24-bookworm
      # The tests make namespaces, mounts and containers.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The tests of upgrades build earlier releases from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm ci
      - run: npm run check
      - run: npm test
        if: ${{ !cancelled() }}

  others:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - run: npm test

  package:
    # A release tests the packages that it has signed.
    if: github.ref_type != 'tag'
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, packages: deb appimage }
          - { os: macos-15, packages: dmg }
          - { os: windows-2025, packages: nsis }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm ci
      - run: npm run dist -- ${{ matrix.packages }}
      - run: .github/self-test.sh

  long:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    strategy:
      fail-fast: false
      matrix:
        suite: [unit, sim, node, hosts, e2e]
    runs-on: ubuntu-24.04
    # GitHub ends a job after six hours. The files of the suite node add up to about four, and several run at once.
    timeout-minutes: 350
    container:
      image: node:24-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # A test of the suite unit installs actionlint with it.
      - uses: mamba-org/setup-micromamba@v2
        if: matrix.suite == 'unit'
      - run: npm ci
      - run: npm run test:long -- ${{ matrix.suite }}
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: output-${{ matrix.suite }}
          path: artefacts

  # The long tests run only a few cases of each matrix. A release runs all of them, each file in a job of its own.
  matrices:
    if: github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    strategy:
      fail-fast: false
      matrix:
        include:
          - { file: hosts/edit-conf/apply-matrix-agent, cases: APPLY_MATRIX_COUNT=20 }
          - { file: hosts/adopted/apply-matrix-pcs, cases: APPLY_MATRIX_COUNT=20 }
          - { file: hosts/adopted/apply-matrix-proxmox, cases: APPLY_MATRIX_COUNT=20 }
          - { file: hosts/addresses/address-matrix-agent, cases: ADDRESS_MATRIX_ONLY=all }
          - { file: hosts/addresses/address-matrix-pcs, cases: ADDRESS_MATRIX_ONLY=all }
          - { file: hosts/addresses/address-matrix-proxmox, cases: ADDRESS_MATRIX_ONLY=all }
          - { file: hosts/repair/split-brain-agent, cases: SPLIT_CASES=. }
          - { file: hosts/repair/split-brain-pcs, cases: SPLIT_CASES=. }
          - { file: hosts/repair/split-brain-proxmox, cases: SPLIT_CASES=. }
          - { file: hosts/health/broken-states-agent, cases: BROKEN_STATES_SEED=1 }
          - { file: hosts/health/broken-states-pcs, cases: BROKEN_STATES_SEED=1 }
          - { file: hosts/health/broken-states-proxmox, cases: BROKEN_STATES_SEED=1 }
          - { file: hosts/forecast/power-cuts-agent, cases: POWER_CUTS_SEED=1 }
          - { file: hosts/forecast/power-cuts-pcs, cases: POWER_CUTS_SEED=1 }
          - { file: hosts/forecast/power-cuts-proxmox, cases: POWER_CUTS_SEED=1 }
          - { file: hosts/adopted/proxmox/join-and-rename, cases: INTERRUPTIONS=. }
          - { file: hosts/adopted/rename-pcs, cases: INTERRUPTIONS=. }
          - { file: node/guests/gate/guest-meetings, cases: MEETINGS=. }
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    container:
      image: node:24-bookworm
      options: --privileged --init
    env:
      FILE: test/${{ matrix.file }}.long.test.ts
      CASES: ${{ matrix.cases }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm ci
      - name: Install what the file needs, and run its default cases
        run: npm run test:long -- "$FILE"
      # test:long would kill a file that takes much longer than its default cases.
      - name: Run all cases
        run: env "$CASES" node "$FILE"
