# Runs .ci/run and checks the dependencies, for each push and pull request. The release workflow calls it for tags.
name: ci

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # the tests install Debian packages, some of which Ubuntu offers only as snaps
    container:
      image: rust:1.100.1-bookworm
      # --init reaps the children of killed processes; Chromium needs more shared memory than the default; the
      # tests with a read-only root and the story create namespaces and mounts, also of /proc
      options: >-
        --init --shm-size 2g --cap-add SYS_ADMIN --security-opt apparmor=unconfined --security-opt systempaths=unconfined
    env:
      TEST_CACHE: /var/cache/sojourn-ci
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - name: Prepare the container
        run: |
          # the checkout belongs to the runner's user, and the container runs as root
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          rustup component add clippy rustfmt
          apt-get update
          apt-get install --yes --no-install-recommends sudo

      - uses: actions/setup-node@v4
        with:
          node-version: 26

      # the image's Python is too old for the libraries of the apps, so the tests take one from conda-forge
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none

      - name: Cache compiled libraries and tools
        uses: actions/cache@v4
        with:
          path: ${{ env.TEST_CACHE }}
          # This file names the image. There are no restore-keys, because Cargo never deletes outdated libraries.
          key: >-
            ci-${{ hashFiles('.github/workflows/ci.yml', 'Cargo.lock', 'Cargo.toml', 'cluster/examples/profile.go',
            'cluster/packages/manual/install', 'cluster/examples/own-app/fastapi/requirements.txt',
            'tests/support/*/package.json', 'tests/support/clients/redigo.go', 'tests/support/*/requirements*.txt') }}

      - run: .ci/run

      - name: Keep Sojourn's own packages out of the cache
        run: CARGO_TARGET_DIR="$TEST_CACHE" cargo clean --locked --workspace

  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - name: Check advisories, licences and sources against .cargo/deny.toml
        uses: EmbarkStudios/cargo-deny-action@v2
        with:
          rust-version: 1.100.1
          arguments: --workspace --locked
