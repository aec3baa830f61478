# shellcheck shell=bash disable=SC2154 # steps.sh sets `logs`
# Runs `cargo test`, and reports the failed and the slowest tests of all its runs.

# A command that starts each test program, such as sudo.
test_wrapper=()
# Selects all test programs. Unlike `--tests`, this includes tests/slow.
all_programs=(--lib --bins --test '*')

# cargo_test ARGUMENT…: runs `cargo test`, and keeps its output for `report_tests`
cargo_test() {
    local log runner status
    log=$(mktemp -p "$logs") || return 1
    # Stable Rust prints the time of a test only with RUSTC_BOOTSTRAP. If Cargo saw it, it would rebuild libraries.
    printf -v runner "'''%s'''," "${test_wrapper[@]}" \
        sh -c 'RUSTC_BOOTSTRAP=1 exec "$@" -Zunstable-options --report-time' sh
    # Tests write to a file, because a process that outlives its test would keep a pipe open. `cat` waits for `tail`.
    (
        cargo_pid=$BASHPID
        tail --follow --lines=+1 --sleep-interval=0.2 --pid=$cargo_pid "$log" &
        exec cargo test --locked --no-fail-fast --config "target.'cfg(unix)'.runner = [$runner]" "$@" >> "$log" 2>&1
    ) | cat
    status=${PIPESTATUS[0]}
    cat "$log" >> "$logs/tests"
    if [ "$status" = 0 ] && ! grep --quiet '^test result: ok\. [1-9]' "$log"; then
        echo "no test ran; hint: check the filters; ignored tests need -- --ignored" >&2
        return 1
    fi
    return "$status"
}

# ignored_tests PATTERN: prints the ignored tests for which "NAME REASON" matches this Perl regular expression
ignored_tests() {
    local names
    if [ ! -s "$logs/ignored" ]; then
        mapfile -t names < <(cargo test --locked "${all_programs[@]}" -- --ignored --list 2> /dev/null | sed -n 's/: test$//p')
        [ ${#names[@]} != 0 ] || return 1
        # only a run prints the reasons. It executes none of these tests, because they are ignored
        cargo test --locked "${all_programs[@]}" -- --exact --color=never "${names[@]}" 2> /dev/null |
            sed -n 's/^test \([^ ]*\) \.\.\. ignored, /\1 /p' > "$logs/ignored"
    fi
    grep -P "$1" "$logs/ignored" | cut -d ' ' -f 1
}

# run_ignored THREADS PATTERN: runs these tests. A name leaves out the crate,
# so tests/architecture.rs checks that no two ignored tests share one
run_ignored() {
    local names
    mapfile -t names < <(ignored_tests "$2")
    if [ ${#names[@]} = 0 ]; then
        echo "the tests do not compile, or no ignored test matches $2" >&2
        return 1
    fi
    cargo_test "${all_programs[@]}" -- --ignored --test-threads="$1" --exact "${names[@]}"
}

report_tests() {
    [ -e "$logs/tests" ] || return 0
    print_section "the slowest tests" "$(slowest_tests)"
    print_section "failed tests" "$(failed_tests)"
}

# print_section TITLE TEXT
print_section() {
    [ -z "$2" ] || printf '\n== %s\n%s\n' "$1" "$2"
}

slowest_tests() {
    sed -n 's/^test \([^ ]*\) .* <\([0-9.]*\)s>$/\2 \1/p' "$logs/tests" | LC_ALL=C sort --numeric-sort --reverse |
        LC_ALL=C awk 'NR <= 10 { printf "%6.1f s  %s\n", $1, $2 }'
}

# Prints each failed test with the start of its last panic, or else of its output, and test programs that crashed.
failed_tests() {
    awk '
        function restart() { message = ""; room = 20 }
        function flush() { if (name != "") printf "%s\n%s", name, message; name = "" }
        /^---- .* stdout ----$/ { flush(); name = $2; restart(); next }
        /^failures:$/ { flush() }
        /^thread .* panicked at / { restart() }
        /^stack backtrace:$|^note: run with `RUST_BACKTRACE/ { room = 0 }
        name != "" && NF && room-- > 0 { message = message "    " substr($0, 1, 400) "\n" }
        /^thread .* has overflowed its stack/ { print }
        /^  process didn.t exit successfully: .*\(signal: / {
            sub(/^.*--report-time. sh /, "")
            sub(/( [^`]*)?`/, " crashed")
            print
        }
    ' "$logs/tests"
}
