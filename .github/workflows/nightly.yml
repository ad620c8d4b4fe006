name: Long tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    runs-on: ubuntu-latest
    # The parts operations and oracles need Debian's packages, and root for network namespaces.
    container:
      image: ${{ (matrix.part == 'operations' || matrix.part == 'oracles') && 'buildpack-deps:bookworm' || '' }}
      options: --privileged
    timeout-minutes: ${{ matrix.part == 'limits' && 350 || 60 }}
    strategy:
      fail-fast: false
      matrix:
        part: # the parts of test/deep/parts.go
          - lint
          - crash
          - backups
          - answers
          - simulation
          - metamorphic
          - histories
          - nettools
          - external
          - upgrade
          - chaos
          - soak
          - faults
          - subscriptions
          - clients
          - released
          - examples
          - acme
          - targets
          - operations
          - oracles
          - etl
          - whole
          - sim
          - race
          - studio
          - variants
          - words32
          - limits
          - small
          - sdcard
          - arm
          - fuzz
          - cross
          - packages
          - peers
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade test builds earlier releases
      - uses: ./.github/actions/setup
      - name: Install the emulator
        if: matrix.part == 'arm'
        run: sudo apt-get update && sudo apt-get install -y --no-install-recommends qemu-user
      - name: Install the servers that the ETL tests start
        if: matrix.part == 'etl'
        run: sudo apt-get update && sudo apt-get install -y postgresql mariadb-server rabbitmq-server kcat
      - if: matrix.part != 'packages' && matrix.part != 'soak' && matrix.part != 'limits'
        run: make deep PARTS=${{ matrix.part }}
      - if: matrix.part == 'packages' || matrix.part == 'soak'
        run: sudo env "PATH=$PATH" make deep PARTS=${{ matrix.part }}
      - if: matrix.part == 'limits'
        run: |
          make bin/rookery-base BASE=433f6a8d9
          sudo env "PATH=$PATH" CGROUP=/sys/fs/cgroup "BASE_BINARY=$PWD/bin/rookery-base" make deep PARTS=limits
