# Runs .ci/run for each change. That script makes a bare Debian 12 and tests a fresh clone in it.
name: CI

on:
  push:
  pull_request:

permissions:
  contents: read

# A newer commit of a pull request replaces the older one's run. Every pushed commit keeps its own.
concurrency:
  group: ci-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 100 # .ci/run ends itself after 85
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests build released versions from the history
          persist-credentials: false

      - name: Run .ci/run
        run: sudo --preserve-env=CI .ci/run

      - name: Keep the logs
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: ci-${{ github.sha }}-${{ github.run_attempt }}
          path: build/test-logs/
