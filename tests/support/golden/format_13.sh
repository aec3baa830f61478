# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Adds what came with format 13 to the golden data (tests/slow/formats/format_13.rs).
#
# Laravel, Symfony and Rails write their sessions to a redis-server, from which their keys and values are copied
# unchanged. They need these Debian packages: php-cli php-redis php-laravel-framework php-symfony-security-http
# php-symfony-security-csrf ruby-railties ruby-activerecord ruby-sqlite3 ruby-devise ruby-redis-actionpack
#
# Most functions print a value as JSON: its app, database and key, and its bytes in Base64.

frameworks=$PWD/tests/support/golden/frameworks
# the import reads this database of the redis-server, and writes that of the app `blog`
imported_db=2

# add_namespace NAME [OPTION…]: adds an app, and keeps its password in the folder `passwords`
add_namespace() {
    sojourn app add "$1" --redis --share 5 --yes "${@:2}" | sed -n 's|^rediss\?://[^:]*:\([^@]*\)@.*|\1|p' > "passwords/$1"
    [ -s "passwords/$1" ]
}

# add_format_13_site: starts the redis-server, and adds the apps that all parts use
#
# Only `laravel-prefixed` has a setting for its sessions. Format 13 takes those of `laravel` and `rails` for other keys.
add_format_13_site() {
    local app
    source_address=$(free_address)
    start_server redis-server --bind 127.0.0.1 --port "${source_address#*:}" --save ''
    wait_for listens "$source_address"
    mkdir passwords
    echo "$redis_password" > passwords/default
    for app in blog laravel symfony rails; do add_namespace "$app"; done
    add_namespace laravel-prefixed --session-prefix laravel_database_laravel_cache:
    # the default would be over before a test begins
    sojourn settings set redis.delete_guard=1h
}

# run_in APP DB COMMAND…: runs Redis commands in a database of this app
run_in() {
    run_at_redis_port "AUTH $1 $(< "passwords/$1")" "SELECT $2" "${@:3}"
}

at_source() {
    redis-cli -e -h 127.0.0.1 -p "${source_address#*:}" "$@"
}

# describe_value APP DB KEY: prints the value in the file `value`
describe_value() {
    jq -n --arg app "$1" --argjson db "$2" --arg key "$3" --arg base64 "$(base64 --wrap=0 value)" '$ARGS.named'
}

# store APP DB KEY: stores the standard input for two weeks, and prints the value
store() {
    cat > value
    run_in "$1" "$2" "SET $3 $(to_argument < value) EX $app_session_secs"
    describe_value "$@"
}

# store_as_framework APP DB visitor|user|cache: stores what the app's framework writes, and prints the value
#
# The value also names its `library`, and the `user` who is signed in.
store_as_framework() {
    local library=${1%-prefixed} key
    case $library in
        rails) ruby "$frameworks/rails.rb" "${source_address#*:}" "$3" >&2 ;;
        *) php "$frameworks/$library.php" "${source_address#*:}" "$3" >&2 ;;
    esac
    [ "$(at_source DBSIZE)" = 1 ]
    key=$(at_source RANDOMKEY)
    # redis-cli appends a newline
    at_source --raw GETDEL "$key" | head --bytes=-1 | store "$1" "$2" "$key" | jq --arg library "$library" --arg what "$3" \
        '. + {$library, is_session: ($what != "cache"), user: (if $what == "user" then "17" else null end)}'
}

# add_values NAME: prints sessions of each framework, and one key that differs between apps and databases
add_values() {
    local app db
    for app in laravel laravel-prefixed symfony rails; do
        store_as_framework "$app" 0 user
        store_as_framework "$app" 0 visitor
    done
    # a new project has its cache there
    store_as_framework laravel 1 cache
    express_session 17 | store blog 0 "sess:$(new_express_id)"
    express_session 17 | store blog 15 "sess:$(new_express_id)"
    for app in blog rails; do
        for db in 0 1 15; do printf '%s %s' "$app" "$db" | store "$app" "$db" "place:$1"; done
    done
    run_in blog 15 "RPUSH jobs $1"
}

# as_tombstone KIND: checks that the value on the standard input is gone, and prints it with its kind of tombstone
as_tombstone() {
    local value app db key
    value=$(cat)
    read -r app db key < <(jq -r '"\(.app) \(.db) \(.key)"' <<< "$value")
    run_in "$app" "$db" "EXISTS $key"
    if ! grep -q '^:0' replies; then
        echo "tests/golden: $key of $app should have a tombstone of the kind $1, but exists" >&2
        return 1
    fi
    jq --arg kind "$1" '. + {$kind}' <<< "$value"
}

# describe_own_session: prints the session of the browser in `jar` as an app would save it late
describe_own_session() {
    local id
    id=$(cookies | jq -er '.[] | select(.[0] == "sojourn") | .[1] | ltrimstr("s%3A") | split(".")[0]')
    run_in default 0 "EXISTS sess:$id"
    grep -q '^:1' replies
    express_session > value
    describe_value default 0 "sess:$id"
}

# end_own_sessions EMAIL: has one browser sign in twice and sign out; prints both sessions
end_own_sessions() {
    local first second
    sign_in "$1" true
    first=$(describe_own_session)
    request POST /api/v1/signin "{\"email\": \"$1\", \"password\": \"$password\", \"remember\": true}"
    second=$(describe_own_session)
    request POST /api/v1/signout '{}'
    as_tombstone replaced <<< "$first"
    as_tombstone signed_out <<< "$second"
}

# revoke_by_handle APP: has the app's framework sign user 17 in, revokes that session, and prints it
revoke_by_handle() {
    local before value handle
    before=$(sojourn session list --app "$1" --json | jq 'map(.handle)')
    value=$(store_as_framework "$1" 0 user)
    handle=$(sojourn session list --app "$1" --json | jq -er --argjson before "$before" 'map(.handle) - $before | .[0]')
    sojourn session revoke "$handle" >&2
    echo "$value"
}

# end_app_sessions: revokes and deletes sessions of users who have no account in Sojourn; prints them
end_app_sessions() {
    local value
    value=$(express_session 18 | store blog 15 "sess:$(new_express_id)")
    run_in blog 0 'SOJOURN.REVOKE 18'
    as_tombstone revoked <<< "$value"
    revoke_by_handle symfony | as_tombstone revoked
    [ -e first_short_tombstone ] || date +%s > first_short_tombstone
    revoke_by_handle laravel-prefixed | as_tombstone revoked_under_prefix
    value=$(express_session 18 | store blog 0 "sess:$(new_express_id)")
    run_in blog 0 "DEL $(jq -r .key <<< "$value")"
    as_tombstone deleted <<< "$value"
}

# is_indexed APP: whether the leader has judged the app's keys by its present settings
is_indexed() {
    run_in "$1" 0 'SOJOURN.REVOKE nobody' 2> /dev/null
}

# add_forum NAME: adds an app whose users are Sojourn's, and one account; prints a live session, and two revoked ones
add_forum() {
    local app=forum-$1 email=poster-$1@example.com id unlinked linked
    add_namespace "$app"
    sojourn user add "$email" --password-stdin <<< "$password" >&2
    id=$(sojourn user show "$email" --json | jq -er .id)
    # the first reset cannot reach this session, so the leader later gives it an old epoch, and no tombstone
    unlinked=$(express_session "$id" | store "$app" 0 "sess:$(new_express_id)")
    sojourn user set-password "$email" --password-stdin <<< "$password" >&2
    sojourn app set "$app" --sojourn-users >&2
    wait_for is_indexed "$app"
    as_tombstone old_epoch <<< "$unlinked"
    linked=$(express_session "$id" | store "$app" 3 "sess:$(new_express_id)")
    sojourn user set-password "$email" --password-stdin <<< "$password" >&2
    as_tombstone revoked_with_account <<< "$linked"
    express_session "$id" | store "$app" 3 "sess:$(new_express_id)" | jq --arg email "$email" '. + {$email}'
}

# offer KEY: stores the standard input in the redis-server, and prints the value that an import will copy
offer() {
    cat > value
    at_source -n "$imported_db" -x SETEX "$1" "$app_session_secs" < value > /dev/null
    describe_value blog "$imported_db" "$1"
}

# add_import NAME: imports five keys, of which the app or an operator then changes four; prints them as JSON
add_import() {
    local copied changed deleted signed_out revoked
    copied=$(printf old | offer "$1:copied")
    changed=$(printf old | offer "$1:changed")
    deleted=$(printf old | offer "$1:deleted")
    # of PHP, whose deleted sessions have no tombstone that apps see
    signed_out=$(printf 'user_id|i:19;' | offer "$1:signed-out")
    revoked=$(express_session 20 | offer "$1:sess:$(new_express_id)")
    sojourn import "redis://$source_address/$imported_db" --app blog --prefix "$1:" >&2
    changed=$(printf new | store blog "$imported_db" "$(jq -r .key <<< "$changed")")
    run_in blog "$imported_db" "DEL $1:deleted $1:signed-out"
    grep -q '^:2' replies
    sojourn session revoke --app blog --user 20 >&2
    revoked=$(as_tombstone revoked_after_import <<< "$revoked")
    jq -n --arg prefix "$1:" --argjson copied "$copied" --argjson changed "$changed" --argjson deleted "$deleted" \
        --argjson signed_out "$signed_out" --argjson revoked "$revoked" '$ARGS.named'
}

# add_format_13_data NAME JSON: adds what came with format 13; prints the JSON of the part with what is needed to use it
add_format_13_data() {
    local forum values tombstones imported
    forum=$(add_forum "$1" | jq --slurp .)
    values=$(add_values "$1" | jq --slurp .)
    imported=$(add_import "$1")
    tombstones=$({
        end_own_sessions "poster-$1@example.com"
        end_app_sessions
    } | jq --slurp .)
    jq --argjson forum "$forum" --argjson values "$values" --argjson tombstones "$tombstones" \
        --argjson imported "$imported" '
        .format_13 = {
            $values,
            poster: $forum[-1],
            tombstones: ($tombstones + $forum[:-1] + [$imported.revoked]),
            imported: ($imported | del(.revoked))
        }' <<< "$2"
}

# describe_format_13_data: prints as JSON the passwords of the apps, and how many keys each of their databases has
describe_format_13_data() {
    local file app commands=() db sizes
    for db in {0..15}; do commands+=("SELECT $db" DBSIZE); done
    for file in passwords/*; do
        app=${file#*/} sizes=null
        # the sessions of Sojourn come and go in the unnamed keyspace, and a restore empties the caches of later formats
        if [[ $app != default && $app != kiosk-* && $app != studio-* ]]; then
            run_in "$app" 0 "${commands[@]}"
            sizes=$(tr -d '\r' < replies | sed -n 's/^://p' | jq --slurp .)
        fi
        jq -n --arg app "$app" --arg password "$(< "$file")" --argjson sizes "$sizes" '{($app): {$password, $sizes}}'
    done | jq --slurp --arg import_source "$source_address" '{apps: add, $import_source}'
}

# check_short_tombstones_last: fails if one with a lifetime of five minutes is over when the tests begin, a minute later
check_short_tombstones_last() {
    if [ $((stopped_at_ms / 1000 - $(< first_short_tombstone))) -gt 220 ]; then
        echo "tests/golden: the first tombstones expire too soon; hint: use a release build and an idle machine" >&2
        return 1
    fi
}
