# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Has a release upgrade the golden data of an older one.
#
# Such data still has old entries and an old snapshot, which a new cluster never gets. It must show what the older
# release has listed, so it has no expectations of its own.

# write_upgraded FORMAT: upgrades the directory of this format, and writes it and its backup to `target`
write_upgraded() {
    local source=$formats/$1 stopped_secs library
    tar --extract --gzip --no-same-owner --file "$source/node.tar.gz"
    jq -j .shared.file "$source/expected.json" > sojourn.toml
    # the clock continues where the old program has stopped, so that nothing has expired
    stopped_secs=$(jq '.stopped_at_ms / 1000 | ceil' "$source/expected.json")
    library=$(faketime now printenv LD_PRELOAD)
    # Sojourn reads the clock without the C library, but QEMU answers it through that library
    local then=("LD_PRELOAD=$library" "FAKETIME=$((stopped_secs - $(date +%s)))" FAKETIME_DONT_FAKE_MONOTONIC=1
        "$(command -v "qemu-$(uname --machine)")" -U LD_PRELOAD)
    start node SOJOURN_WEB_TRUSTED_PROXIES=127.0.0.1 "${then[@]}"
    sojourn cluster upgrade >&2
    if ! prints "length >= $(jq '.sessions | length' "$source/expected.json")" session list; then
        echo "tests/golden: sessions have expired; hint: check that faketime moves the clock of QEMU" >&2
        return 1
    fi
    stop KILL
    # from a copy, because a backup writes a snapshot in the new format
    cp -a node copy
    start copy SOJOURN_WEB_TRUSTED_PROXIES=127.0.0.1 "${then[@]}"
    sojourn backup "$work/backup" >&2
    stop TERM
    pack_data
}
