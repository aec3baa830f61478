# shellcheck shell=bash
# Runs the steps of .ci/run, tests/all and tests/stall, and prints the result and the time of each at the end.

# shellcheck disable=SC2034 # for the scripts that source this file
target=$(realpath --canonicalize-missing "${CARGO_TARGET_DIR:-target}")
# results are kept in files, because steps also run in subshells
logs=$(mktemp -d) || exit 1
# for a subshell that fails before it can record its step
has_failed=no
trap 'rm -rf "$logs"' EXIT
trap 'exit 130' INT

# step NAME COMMAND…: runs the command and returns its status. A failed step does not stop the script.
step() {
    local name=$1 started=$SECONDS unfinished
    shift
    printf '\n== %s\n' "$name"
    # the step has failed until it removes this file, even if its subshell dies or the disk fills up
    unfinished=$(mktemp "$logs/failed.XXXXXX") || exit 1
    if "$@"; then
        rm "$unfinished"
        summarize "ok       $name ($((SECONDS - started)) s)"
    else
        summarize "FAILED   $name ($((SECONDS - started)) s)"
        return 1
    fi
}

# in_parallel FIRST SECOND: runs two commands, and fails if one does. Prints the output of the second at the end.
in_parallel() {
    local status
    # a pipeline, because background jobs would ignore Ctrl-C
    { "$1" >&3 3>&- | "$2" < /dev/null > "$logs/parallel" 2>&1 3>&-; } 3>&1
    status=$?
    [ $status = 0 ] || has_failed=yes
    cat "$logs/parallel"
    return $status
}

# skip NAME REASON: reports a step that cannot run on this machine
skip() {
    summarize "skipped  $1: $2"
}

# summarize LINE: adds it to the summary
summarize() {
    echo "$1" >> "$logs/summary"
}

# Prints the summary and exits, with status 1 if a step failed.
finish() {
    printf '\n%s\n%s s in all\n' "$(cat "$logs/summary")" $SECONDS
    [ -s "$logs/summary" ] || has_failed=yes
    if [ $has_failed = yes ] || compgen -G "$logs/failed.*" > /dev/null; then exit 1; else exit 0; fi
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
