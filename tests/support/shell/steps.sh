# shellcheck shell=bash
# Runs the steps of .ci/run and tests/all, and prints the result and the time of each at the end.

target=$(realpath --canonicalize-missing "${CARGO_TARGET_DIR:-target}")
mkdir -p "$target"
summary=()
failed=0

# step NAME COMMAND…: runs the command and returns its status. A failed step does not stop the script.
step() {
    local name=$1 started=$SECONDS
    shift
    printf '\n== %s\n' "$name"
    if "$@"; then
        summary+=("ok       $name ($((SECONDS - started)) s)")
    else
        summary+=("FAILED   $name ($((SECONDS - started)) s)")
        failed=1
        return 1
    fi
}

# skip NAME REASON: reports a step that cannot run on this machine
skip() {
    summary+=("skipped  $1: $2")
}

# Prints the summary and exits, with status 1 if a step failed.
finish() {
    printf '\n'
    printf '%s\n' "${summary[@]}" "$SECONDS s in all"
    exit $failed
}

# Prints the comment at the top of the script.
usage() {
    sed -n '2,/^set/s/^# \{0,1\}//p' "$1"
}

# Whether as_root works. sudo may ask for a password.
can_be_root() {
    [ "$(id -u)" = 0 ] || { command -v sudo > /dev/null && sudo true; }
}

as_root() {
    if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}
