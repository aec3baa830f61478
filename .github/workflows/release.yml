# Tests, builds and publishes all packages for each tag such as v0.7.0. A tag such as v0.7.0-rc.1 becomes a pre-release.
#
# To sign the apt repository and the rpm packages, store a private OpenPGP key (RSA, without a passphrase) as the secret
# APT_SIGNING_KEY.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  tests:
    uses: ./.github/workflows/ci.yml

  macos:
    runs-on: macos-15
    timeout-minutes: 90
    env:
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false

      - uses: actions/setup-node@v4
        with:
          node-version: 26

      - name: Build the binary for Apple silicon
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
          cargo build --locked --no-default-features --profile dist --bin sojourn

      - name: Test the Express example with the npm package
        run: |
          cluster/packages/npm/pack "${GITHUB_REF_NAME#v}" "$RUNNER_TEMP" darwin-arm64=target/dist/sojourn
          cd cluster/examples/own-app/express
          npm install --save-dev "$RUNNER_TEMP/sojourn-${GITHUB_REF_NAME#v}.tgz"
          npm test

      - uses: actions/upload-artifact@v4
        with:
          name: macos
          path: target/dist/sojourn
          if-no-files-found: error

  packages:
    needs: [tests, macos]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: write
      packages: write
    env:
      # the version that wrote the profile: cluster/packages/profile/rust-version
      RUSTUP_TOOLCHAIN: 1.100.1
    steps:
      - uses: actions/checkout@v4
        with:
          # all tags, to tell whether this one is the latest
          fetch-depth: 0
          persist-credentials: false

      - name: Compare the tag with the version
        run: grep --fixed-strings --line-regexp "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml

      - uses: actions/setup-node@v4
        with:
          node-version: 26

      - name: Install tools
        run: |
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
          sudo apt-get update
          sudo apt-get install --yes apt-utils binutils buildah dpkg-dev gpg python3-venv qemu-user-static rpm skopeo \
              uidmap xz-utils

      - uses: actions/download-artifact@v4
        with:
          name: macos
          path: target/macos

      - name: Build the packages
        run: MACOS_BINARY=target/macos/sojourn cluster/packages/all

      - name: Test the binaries and the packaging
        run: |
          for machine in x86_64 aarch64; do
              tests/smoke "target/$machine-unknown-linux-musl/dist/sojourn"
          done
          tests/packaging target/package/sojourn

      - name: Sign the apt repository and the rpm packages
        env:
          KEY: ${{ secrets.APT_SIGNING_KEY }}
        run: |
          if [ -z "$KEY" ]; then
              echo "::warning::The secret APT_SIGNING_KEY is not set, so the packages are not signed."
              exit 0
          fi
          gpg --batch --import <<< "$KEY"
          cluster/packages/finish target/package --sign

      - name: Publish the packages and the image
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          skopeo login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<< "$GH_TOKEN"
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<< "$GH_TOKEN"
          cluster/packages/publish "$GITHUB_REF_NAME" target/package "ghcr.io/${GITHUB_REPOSITORY,,}"

  # takes the manual of the latest release, so that a pre-release or a fix for an older version does not replace it
  manual:
    needs: packages
    if: github.event.repository.has_pages && !contains(github.ref_name, '-')
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      id-token: write
      pages: write
    environment: github-pages
    steps:
      - name: Unpack the manual
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download --repo "$GITHUB_REPOSITORY" --pattern 'sojourn-manual-*.tar.gz'
          mkdir manual
          tar --extract --strip-components 1 --directory manual --file sojourn-manual-*.tar.gz

      - uses: actions/upload-pages-artifact@v3
        with:
          path: manual

      - uses: actions/deploy-pages@v4
