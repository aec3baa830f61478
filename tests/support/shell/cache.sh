# shellcheck shell=bash
# The cache of .ci/run: a target directory outside the clone, which keeps compiled libraries and installed tools.

# use_cache FOLDER: makes it the target directory, and waits until no other run uses it
use_cache() {
    local lock
    mkdir -p "$1" && target=$(realpath "$1") && exec {lock}> "$target/lock" || return 1
    if ! flock --nonblock "$lock"; then
        echo "waiting for another run that uses $target"
        flock "$lock" || return 1
    fi
    # Only `tail` keeps the lock, until this script ends. A server that outlives a killed run must not inherit it.
    tail --follow --sleep-interval=0.2 --pid=$$ /dev/null > /dev/null 2>&1 &
    exec {lock}>&-
    # incremental compilation would write 8 GB, which the next run deletes
    export CARGO_TARGET_DIR=$target CARGO_INCREMENTAL=0
    echo "libraries and tools are cached in $target"
    # Cargo takes two clones for the same packages, and would reuse the other's build if that is newer than these files
    cargo clean --locked --workspace
}
