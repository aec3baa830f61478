# shellcheck shell=bash
# What the scripts share that run in a booted system, in the folder /test.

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
        systemctl status --no-pager --full --lines 30 sojourn
    } >> results
    exit 1
}

# steps WORD: runs the steps in the unit's comment from the one that contains WORD to the next empty line
steps() {
    sed -n "/^#   .*$1/,/^#$/s/^#   //p" sojourn.service > /tmp/steps
    [ -s /tmp/steps ] && bash -eux /tmp/steps
}

process() { systemctl show --property MainPID --value sojourn; }
has_changed() { [ "$(process)" != "$1" ] && systemctl is-active sojourn; }
# shellcheck disable=SC2034 # for these scripts
commands=(--data /var/lib/sojourn)
