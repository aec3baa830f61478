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
    step "slow tests, and tests with browser, proxies and real clients" \
        run_ignored 3 "^(?!$timed).*\(\.ci/run\)$" --tests
    step "tests that measure how long a cluster is unavailable, one at a time" \
        run_ignored 1 "^($timed).*\(\.ci/run\)$" --test it
}

lint_scripts() {
    local shell
    mapfile -t shell < <(git grep --files-with-matches -E '^(#!.*[/ ](ba)?sh|# shellcheck shell=.*)$' -- \
        ':!*.rs' ':!*.md' ':!cluster/three')
    "$target/linters/bin/shellcheck" --external-sources "${shell[@]}" &&
        "$target/linters/bin/ruff" check --config .config/ruff.toml --no-cache
}

# ignored_tests PATTERN: prints the ignored tests for which "NAME REASON" matches this Perl regular expression
ignored_tests() {
    local names
    mapfile -t names < <(cargo test --locked --tests -- --ignored --list 2> /dev/null | sed -n 's/: test$//p')
    [ ${#names[@]} != 0 ] || return 1
    # only a run prints the reasons. It executes none of these tests, because they are ignored
    cargo test --locked --tests -- --exact --color=never "${names[@]}" 2> /dev/null |
        sed -n 's/^test \([^ ]*\) \.\.\. ignored, /\1 /p' | grep -P "$1" | cut -d ' ' -f 1
}

# run_ignored THREADS PATTERN CARGO_ARGUMENT…: runs these tests; the arguments select the test programs. A name
# leaves out the crate, so tests/architecture.rs checks that no two ignored tests share one
run_ignored() {
    local names
    mapfile -t names < <(ignored_tests "$2")
    if [ ${#names[@]} = 0 ]; then
        echo "the tests do not compile, or no ignored test matches $2" >&2
        return 1
    fi
    cargo test --locked --no-fail-fast "${@:3}" -- --ignored --test-threads="$1" --exact "${names[@]}"
}
