# shellcheck shell=bash disable=SC2034,SC2154 # steps.sh and cargo_test.sh set and read these variables
# The checks of .ci/run, which tests/all runs too.

# Tests that start several processes and measure time, so they need the machine to themselves.
timed_tests='process::(flood|growing|proxies::balancers|rolling|slow_disks)::|history::|hostile::'
timed_tests+='|process::rotation::(?!secret_rotation_waits_for_stopped_node )'
timed_tests+='|certificates::cluster::(lagging_follower|former_leader|leader_hands_over)'

# Installs the planned tools and compiles the tests, at the same time unless the plan changes the compilers.
prepare_tests() {
    if command -v c++ > /dev/null && has_rust_components; then
        in_parallel compile_tests install_tools
    else
        install_tools && compile_tests
    fi
}

install_tools() {
    step "install tools" install_plan
}

compile_tests() {
    step "compile the tests" cargo test --locked --no-run "${all_programs[@]}"
}

# The steps that need nothing but Rust.
check_rust() {
    step "cargo test" cargo_test
    lint_rust
}

# These steps, and those that need what `plan_ci_tools` lists.
check_with_tools() {
    step "cargo test" cargo_test
    step "slow tests that need only Rust" cargo_test --test slow
    step "slow tests, and tests with browser, proxies and real clients" \
        run_ignored 4 "^(?!$timed_tests).*\(\.ci/run\)$"
    check_timing | lint_beside_tests || has_failed=yes
}

# These steps mostly wait, so the linters can run beside them.
check_timing() {
    step "tests that measure how long a cluster is unavailable, one at a time" \
        run_ignored 1 "^($timed_tests).*\(\.ci/run\)$"
    step "six real apps live through a short story" tests/story "$target/debug/sojourn" --short
}

# Copies the output of `cargo test`, and runs the linters meanwhile. Clippy locks the target directory, so it starts
# only when the first test program runs: from then on, `cargo test` does not need the lock.
lint_beside_tests() {
    sed --unbuffered '/^running [0-9]/q'
    in_parallel cat lint_at_low_priority
}

lint_at_low_priority() (
    renice -n 19 -p $BASHPID > /dev/null
    lint_rust
    step "shellcheck, Biome, ruff and mypy" lint_scripts
    step "luacheck, PHP_CodeSniffer and RuboCop" lint_lua_php_and_ruby
)

lint_rust() {
    step "format" cargo fmt --all --check
    step "Clippy" run_clippy
}

# `--all-targets` leaves out tests/slow, as `cargo test` does.
run_clippy() {
    cargo clippy --locked --all-targets --quiet -- -D warnings &&
        cargo clippy --locked --test slow --quiet -- -D warnings
}

lint_scripts() {
    local shell
    mapfile -t shell < <(git grep --files-with-matches -E '^(#!.*[/ ](ba)?sh|# shellcheck shell=.*)$' -- \
        ':!*.rs' ':!*.md' ':!cluster/three')
    "$target/linters/bin/shellcheck" --external-sources "${shell[@]}" &&
        lint_javascript &&
        "$target/linters/bin/ruff" check --config .config/ruff.toml --no-cache &&
        lint_types
}

# Each folder is checked by itself, because some have modules with the same names.
lint_types() {
    local mypy=(env MYPYPATH=tests/support "$target/linters/bin/python" -m mypy --strict --cache-dir="$logs/mypy")
    "${mypy[@]}" --ignore-missing-imports benches/apps &&
        "${mypy[@]}" --scripts-are-modules benches/{chart,large_values,many_keys,streams,write_cost} cluster/packages/manual/build &&
        "${mypy[@]}" tests/support/compare &&
        "${mypy[@]}" tests/support/links &&
        "${mypy[@]}" tests/support/deployments &&
        "${mypy[@]}" tests/support/story tests/support/apps/*.py &&
        "${mypy[@]}" --ignore-missing-imports --allow-untyped-decorators --allow-subclassing-any tests/support/apps/*/*.py &&
        "${mypy[@]}" tests/support/libraries/revocation/*.py &&
        "${mypy[@]}" --scripts-are-modules benches/app_failover
}

lint_javascript() {
    git ls-files --cached --others --exclude-standard '*.js' '*.cjs' '*.mjs' '*.jsx' |
        grep --invert-match --fixed-strings --line-regexp --file=.config/unlinted-javascript.txt |
        xargs --delimiter='\n' "$target/biome/node_modules/.bin/biome" lint --config-path=.config/biome.jsonc \
            --error-on-warnings
}

# The Lua files are checked as the one chunk that sandbox.rs makes of them, so the line numbers are those of the chunk.
lint_lua_php_and_ruby() {
    local folder=src/store/src/decide/redis/scripts lua
    mapfile -t lua < <(sed -n "s|.*include_str!(\"\(.*\.lua\)\").*|$folder/\1|p" $folder/sandbox.rs)
    [ ${#lua[@]} = "$(git ls-files '*.lua' | wc --lines)" ] || { echo "sandbox.rs lacks a Lua file" >&2; return 1; }
    cat "${lua[@]}" | luacheck --config .config/luacheckrc --no-color --codes - &&
        phpcs --standard=.config/phpcs.xml --extensions=php -s tests/support/apps &&
        rubocop --config .config/rubocop.yml --cache false --format simple tests/support/apps
}
