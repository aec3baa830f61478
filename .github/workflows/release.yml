# Builds and publishes all packages for each tag such as v0.2.0.
#
# To sign the apt repository, store a private OpenPGP key without a passphrase as the secret APT_SIGNING_KEY.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  packages: write

jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4

      - name: Compare the tag with the version
        run: grep --fixed-strings --line-regexp "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml

      - name: Install tools
        run: sudo apt-get update && sudo apt-get install --yes apt-utils buildah dpkg-dev gpg qemu-user-static rpm skopeo xz-utils

      - name: Build packages
        run: cluster/packages/all

      - name: Try the binaries
        run: |
          for machine in x86_64 aarch64; do
              tests/smoke "target/$machine-unknown-linux-musl/dist/sojourn"
          done

      - name: Sign the apt repository
        env:
          KEY: ${{ secrets.APT_SIGNING_KEY }}
        run: |
          [ -n "$KEY" ] || exit 0
          gpg --batch --import <<< "$KEY"
          cluster/packages/apt target/package/apt --sign

      - name: Publish the packages
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          tar --create --gzip --file sojourn-apt.tar.gz --directory target/package apt
          gh release create "$GITHUB_REF_NAME" --generate-notes sojourn-apt.tar.gz target/package/SHA256SUMS \
              target/package/sojourn?*

      - name: Publish the image
        env:
          TOKEN: ${{ github.token }}
        run: |
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          skopeo login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<< "$TOKEN"
          buildah login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<< "$TOKEN"
          for architecture in amd64 arm64; do
              skopeo copy "docker-archive:$(echo target/package/sojourn-image-*-"$architecture".tar)" \
                  "docker://$image:${GITHUB_REF_NAME#v}-$architecture"
          done
          for tag in "${GITHUB_REF_NAME#v}" latest; do
              buildah manifest create "all-$tag"
              for architecture in amd64 arm64; do
                  buildah manifest add "all-$tag" "docker://$image:${GITHUB_REF_NAME#v}-$architecture"
              done
              buildah manifest push --all "all-$tag" "docker://$image:$tag"
          done
