# Runs scripts/campaign, with one job for each part. At night, a part runs only if its inputs have
# changed since its last pass. A run by hand is the gate: it remembers nothing, and its logs are the
# evidence for releasing its commit.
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
        env:
          GROUP: ${{ github.event_name == 'schedule' && 'nightly' || 'gate' }}
        run: |
          parts=$(scripts/campaign --list "$GROUP" | cut -d ' ' -f 1 | jq -Rnc '[inputs]')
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
    # Every part gets root and micromamba, so there is no list of needs to keep up to date.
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

      - name: Recall the passes of earlier nights
        if: github.event_name == 'schedule'
        uses: actions/cache@v4
        with:
          path: build/test-memory
          key: passes-${{ matrix.part }}-of-${{ github.run_id }}
          restore-keys: passes-${{ matrix.part }}-of-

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
