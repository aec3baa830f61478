# shellcheck shell=bash
# What the scripts share that run in a booted system, in the folder /test.

# after a failed check, a visitor would keep the test waiting
trap 'jobs -p | xargs --no-run-if-empty kill' EXIT

# check DESCRIPTION COMMAND…: tries for 20 s
check() {
    local description=$1 tries
    shift
    for ((tries = 0; tries < 200; tries++)); do
        if "$@" > /dev/null 2> /tmp/errors; then
            echo "ok: $description" >> results
            return
        fi
        sleep 0.1
    done
    {
        echo "FAILED: $description: $(< /tmp/errors)"
        systemctl status --no-pager --full --lines 30 'sojourn*'
    } >> results
    exit 1
}

# steps WORD [UNIT]: runs the steps in the unit's comment from the one that contains WORD to the next empty line
steps() {
    sed -n "/^#   .*$1/,/^#$/s/^#   //p" "${2:-sojourn}.service" > /tmp/steps
    [ -s /tmp/steps ] && bash -eux /tmp/steps
}

process_of() { systemctl show --property MainPID --value "$1"; }
process() { process_of sojourn; }
has_changed() { [ "$(process)" != "$1" ] && systemctl is-active sojourn; }

# for the file `visits`, to which visitor.pl writes
count_visits() { grep -c '^:' visits; }
has_more_visits() { [ "$(count_visits)" -gt "$1" ]; }
# lacks PATTERN: prints the visits that match it
lacks() { ! grep "$@" visits >&2; }

# shellcheck disable=SC2034 # for these scripts
commands=(--data /var/lib/sojourn)
