# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Adds what came with format 14 to the golden data (tests/slow/formats/format_14.rs).
#
# Each part has an app `kiosk-NAME` with a namespace. Values are printed as in format_13.sh.

# add_dropped_apps: has `settings apply --replace` drop and move apps, and then take the group `temps` from all others
#
# It removes whatever the file lacks, so this comes before all other settings.
add_dropped_apps() {
    local site=https://bank.replaced.test
    cat sojourn.toml - > earlier.toml << END
apps.bank = { url = "$site", groups = ["bursars", "tellers", "temps"] }
apps.reports = { url = "$site/reports", groups = ["bursars", "temps"] }
apps.ledger = { url = "$site/ledger", groups = ["bursars"] }
apps.vault = { url = "https://vault.replaced.test", groups = ["bursars", "tellers"] }
END
    sojourn settings apply earlier.toml --replace
    sojourn settings allow vault.replaced.test/keys --groups bursars
    sed '/^apps.reports/d; /^apps.vault/d; s|/ledger|/books|' earlier.toml > later.toml
    sojourn settings apply later.toml --replace
    sed 's/, "temps"//' later.toml > sojourn.toml
    sojourn settings apply sojourn.toml --replace
}

# forget_dropped_apps: removes their rules from the shared settings on the standard input
#
# A later version may narrow these rules, so the tests ask for decisions instead.
forget_dropped_apps() {
    jq '.values |= with_entries(select(.key | contains("replaced.test") | not)) |
        (.listings["group list"][] | select(.name | IN("bursars", "tellers", "temps"))) |= {name}'
}

# join_twins TOKEN: has a second learner claim the seat of the first, and then both leave
#
# One node cannot hold an open claim, but it keeps the record of this one.
join_twins() (
    local twin twins=()
    # shellcheck disable=SC2034 # for `start`
    local node_name=twin serve_flags=(--learner --join "$1")
    for twin in first second; do
        cd "$(mktemp -d -p "$work")" || exit
        start "$twin"
        twins+=("$node")
        trap 'kill -9 "${twins[@]}" 2> /dev/null || true' EXIT
    done
    for twin in second first; do data=$work/$twin sojourn cluster leave; done
    wait
)

# load_script APP PASSWORD TEXT: prints the script's hash
load_script() {
    run_redis "AUTH $1 $2" "SCRIPT LOAD \"$3\""
    printf %s "$3" | sha1sum | cut -c 1-40
}

# add_format_14_site: adds tokens, a script without an app, and a member of each group of `add_dropped_apps`; prints as
# JSON what is needed to use them
add_format_14_site() {
    local role join_token previous current script
    for role in bursar teller temp; do
        sojourn user add "$role@example.com" >&2
        sojourn user groups "$role@example.com" "${role}s" >&2
    done
    join_token=$(sojourn cluster token --uses 3 --ttl 7d)
    join_twins "$join_token" >&2
    previous=$(sojourn cluster token --connector)
    current=$(sojourn cluster token --connector --new --overlap)
    script=$(load_script default "$redis_password" 'return 14')
    jq -n --arg join_token "$join_token" --argjson connector_tokens "[\"$previous\", \"$current\"]" \
        --arg script "$script" '$ARGS.named'
}

# store_php APP [USER]: stores a session as PHP does with phpredis, and prints the value
store_php() {
    printf 'visits|i:1;%s' "${2:+user_id|i:$2;}" | store "$1" 0 "PHPREDIS_SESSION:$(openssl rand -hex 13)"
}

# add_bars APP: revokes sessions in each way; prints them with their kind of bar
add_bars() {
    local value values
    value=$(store_php "$1" 21)
    run_in "$1" 0 'SOJOURN.REVOKE 21'
    as_tombstone other_paths <<< "$value"
    sojourn app set "$1" --session-user user_id --session-user account/id >&2
    wait_for is_indexed "$1"

    values=("$(store_php "$1" 22)" "$(store_php "$1")")
    sojourn session revoke --app "$1" --all >&2
    as_tombstone user_with_all <<< "${values[0]}"
    as_tombstone visitor_with_all <<< "${values[1]}"

    value=$(store_php "$1")
    sojourn session revoke "$(sojourn session list --app "$1" --json | jq -er '.[0].handle')" >&2
    as_tombstone visitor <<< "$value"

    values=("$(store_php "$1" 23)" "$(store_php "$1" 23)")
    sojourn session revoke --app "$1" --user 23 >&2
    as_tombstone user <<< "${values[0]}"
    as_tombstone user_then_visitor <<< "${values[1]}"
    printf 'visits|i:2;' | store "$1" 0 "$(jq -r .key <<< "${values[1]}")" > /dev/null
}

# add_finished_import APP: imports two keys, deletes one, and finishes the move
add_finished_import() {
    at_source -n 3 MSET moved:kept old moved:deleted old
    sojourn import "redis://$source_address/3" --app "$1"
    run_in "$1" 3 'DEL moved:deleted'
    sojourn import --finish --app "$1"
}

# write_through_connector APP: writes once in a lane, and loads two scripts; prints their hashes as JSON
write_through_connector() (
    local app_password
    app_password=$(< "passwords/$1")
    redis=$(free_address)
    env -i "SOJOURN_CONNECT=$(sojourn cluster token --connector)" "$binary" connect --listen "$redis" >> servers.log 2>&1 &
    trap 'kill $!; wait' EXIT
    wait_for listens "$redis"
    run_redis "AUTH $1 $app_password" 'INCR visits'
    {
        load_script "$1" "$app_password" "return redis.call('INCR', KEYS[1])"
        load_script "$1" "$app_password" 'return bit.bor(8, 6)'
    } | jq -nR '{counting: input, reading: input}'
)

# add_format_14_data NAME JSON: adds what came with format 14; prints the JSON of the part with what is needed to use it
add_format_14_data() {
    local app=kiosk-$1 invited=latecomer-$1@example.com bars session scripts new_password
    add_namespace "$app" --cache page: --cache-db 1 >&2
    # too large for the journal, so it moves all earlier writes to the log
    run_in "$app" 0 'SETRANGE large 1100000 end'
    add_finished_import "$app" >&2
    run_in "$app" 0 'SET page:home cached' 'HSET page:menu beer 4' 'SELECT 1' 'SET query cached' 'SADD tags page:home'
    bars=$(add_bars "$app" | jq --slurp .)
    session=$(printf 'account|a:1:{s:2:"id";i:24;}' | store "$app" 0 "PHPREDIS_SESSION:$(openssl rand -hex 13)")
    scripts=$(write_through_connector "$app")
    new_password=$(openssl rand -hex 24)
    sojourn app rotate "$app" --overlap --secret-stdin <<< "$new_password" > /dev/null
    sojourn user invite "$invited" --group tellers --link > /dev/null
    jq --arg app "$app" --arg new_password "$new_password" --arg invited "$invited" --argjson bars "$bars" \
        --argjson session "$session" --argjson scripts "$scripts" '.format_14 = $ARGS.named' <<< "$2"
}
