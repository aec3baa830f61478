# shellcheck shell=bash disable=SC2154 # steps.sh sets `target`
# The checks of .ci/run, which tests/all runs too.

# The steps that need nothing but Rust.
check_rust() {
    step "compile the tests" cargo test --locked --no-run || finish
    step "cargo test" cargo test --locked --no-fail-fast
    step "format" cargo fmt --all --check
    step "Clippy" cargo clippy --locked --all-targets --quiet -- -D warnings
}

# The steps that need what `plan_ci_tools` lists.
check_with_tools() {
    # as in .config/nextest.toml
    local timed='process::(flood|growing|proxies::balancers|rolling|rotation|slow_disks)::|backup_duty::|history::|hostile::'
    step "shellcheck and ruff" lint_scripts
    step "slow tests, and tests with browser, proxies and real clients" run_ignored 3 "^(?!$timed).*\(\.ci/run\)$"
    step "tests that measure how long a cluster is unavailable, one at a time" run_ignored 1 "^($timed).*\(\.ci/run\)$"
}

lint_scripts() {
    local shell
    mapfile -t shell < <(git grep --files-with-matches -E '^(#!.*[/ ](ba)?sh|# shellcheck shell=.*)$' -- \
        ':!*.rs' ':!*.md' ':!cluster/three')
    "$target/linters/bin/shellcheck" --external-sources "${shell[@]}" &&
        "$target/linters/bin/ruff" check --config .config/ruff.toml --no-cache
}

# Prints the path of the program that has the tests of tests/it.
integration_tests() {
    # without a selection of targets, cargo reuses what `cargo test` has built
    cargo test --locked --no-run --message-format=json 2> /dev/null |
        sed -n 's|.*"executable":"\([^"]*/it-[0-9a-f]*\)".*|\1|p'
}

# ignored_tests PROGRAM PATTERN: prints the ignored tests for which "NAME REASON" matches this Perl regular expression
ignored_tests() {
    local names
    mapfile -t names < <("$1" --ignored --list | sed -n 's/: test$//p')
    # only a run prints the reasons. It executes none of these tests, because they are ignored
    "$1" --exact --color=never "${names[@]}" | sed -n 's/^test \([^ ]*\) \.\.\. ignored, /\1 /p' |
        grep -P "$2" | cut -d ' ' -f 1
}

# run_ignored THREADS PATTERN [WRAPPER…]: runs these tests, through the wrapper if there is one
run_ignored() {
    local threads=$1 pattern=$2 program names
    shift 2
    program=$(integration_tests)
    mapfile -t names < <(ignored_tests "$program" "$pattern")
    if [ ${#names[@]} = 0 ]; then
        echo "no ignored test has a reason that matches $pattern" >&2
        return 1
    fi
    "$@" "$program" --ignored --exact --test-threads="$threads" "${names[@]}"
}
