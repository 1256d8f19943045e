# Runs the gate of scripts/campaign, with one job for each part. The logs of a run in which all jobs
# have passed are the evidence for releasing its commit.
name: Campaign

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - name: List the parts
        id: list
        shell: bash
        run: |
          parts=$(scripts/campaign --list | jq --raw-input --null-input --compact-output '[inputs]')
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.part }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 355 # GitHub ends a job after 360
    # Every part gets root, Go and micromamba, so there is no list of needs to keep up to date.
    container:
      image: debian:12
      # Parts mount file systems, make network namespaces and start container engines, whose layers
      # cannot lie on this container's own overlay. --init reaps the daemons that have ended.
      options: --privileged --init --shm-size 2g
      volumes:
        - scratch:/tmp
    defaults:
      run:
        shell: bash
    env:
      PART: ${{ matrix.part }}
    steps:
      - name: Install git
        run: |
          apt-get -q update
          apt-get -q -y install --no-install-recommends ca-certificates git
          git config --system --add safe.directory '*'

      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # several parts build released versions from the history
          persist-credentials: false

      - uses: actions/setup-go@v5
        with:
          go-version-file: tests/e2e/etcd/go/go.mod
          cache: false

      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-version: 2.0.5-0
          init-shell: none

      - name: Run the part
        timeout-minutes: 330 # leaves time to keep the logs
        run: |
          mkdir -p build/test-logs
          git log -1 --format='commit %H' | tee build/test-logs/campaign.log
          scripts/campaign --strict "$PART" 2>&1 | tee -a build/test-logs/campaign.log

      - name: Collect the logs of failed clusters
        if: failure()
        run: |
          mkdir -p build/test-logs
          find /tmp -type f \( -name '*.log' -o -name evidence.txt \) -print0 |
            tar --null --files-from - --create --gzip --file build/test-logs/clusters.tar.gz

      - name: Keep the logs
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.part }}-${{ github.sha }}-${{ github.run_attempt }}
          path: build/test-logs/
