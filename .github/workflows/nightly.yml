# Runs the long test suites every night, and looks for advisories that have appeared since the last push.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tests:
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        include:
          # mounts file systems, creates network namespaces and boots systemd
          - command: tests/all
            options: --privileged
          - command: tests/chaos 30m
          - command: tests/chaos 30m 150ms
          - command: tests/chaos 30m --leased
          - command: tests/mixed
            packages: nginx-light python3
          - command: tests/mutations
          # the README and the guides, with the libraries that a reader installs today
          - command: TEST_LATEST_LIBRARIES=1 cargo test --locked --test manual guides -- --ignored
          # These and the next two create user and network namespaces. Each run draws a new seed.
          - command: tests/story --upgrade --timed
            options: --privileged
            needs_ci_tools: true
          - command: tests/story --redis
            options: --privileged
            needs_ci_tools: true
          - command: tests/libraries
            options: --privileged
            packages: iproute2
            needs_ci_tools: true
          - command: tests/programs
            options: --privileged
            packages: iproute2
            needs_ci_tools: true
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # the tests install Debian packages, some of which Ubuntu offers only as snaps
    container:
      image: rust:1.100.1-bookworm
      # --init reaps the children of killed processes; Chromium needs more shared memory than the default
      options: --init --shm-size 2g ${{ matrix.options }}
    steps:
      - uses: actions/checkout@v4
        with:
          # tests/mixed and tests/story build the last release
          fetch-depth: 0
          persist-credentials: false

      - name: Prepare the container
        run: |
          # the checkout belongs to the runner's user, and the container runs as root
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
          apt-get update
          apt-get install --yes --no-install-recommends sudo ${{ matrix.packages }}

      - uses: actions/setup-node@v4
        with:
          node-version: 26

      # for Traefik and other programs, and for a newer Python than the image has
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      - if: matrix.needs_ci_tools
        run: tests/support/shell/install_ci_tools

      - run: ${{ matrix.command }}

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          rust-version: 1.100.1
          arguments: --workspace --locked
          command-arguments: advisories
