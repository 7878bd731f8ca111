# Checks the dependencies for known vulnerabilities. It is a workflow of its own, so that a new advisory or an outage of the registry
# does not block the release of a fix.
name: audit

on:
  push:
    branches: ['**']
  schedule:
    - cron: '47 2 * * 6'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      # The app bundles its development dependencies, so all of them count.
      - run: npm audit --package-lock-only --audit-level=high
