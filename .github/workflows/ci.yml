# Runs .ci/run for each change. The container is a bare Debian 12, so it cannot hide a package that
# scripts/packages does not name.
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
    timeout-minutes: 90
    container:
      image: debian:12
      options: --privileged --init --shm-size 2g # some tests make namespaces
    steps:
      - name: Install git
        run: |
          apt-get -q update
          apt-get -q -y install --no-install-recommends bzip2 ca-certificates git
          git config --system --add safe.directory '*'

      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some tests read released versions from the history
          persist-credentials: false

      # scripts/toolchain installs GCC, Python and Go with it.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      - name: Run .ci/run
        run: .ci/run

      - name: Keep the logs
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: ci-${{ github.sha }}-${{ github.run_attempt }}
          path: build/test-logs/
