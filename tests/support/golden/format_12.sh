# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Adds what came with format 12 to the golden data, and the sessions of an app (tests/slow/formats/format_12.rs).
#
# Format 12 looks for a user in every value that an app writes. So it also revokes records that are no sessions, and the
# data has such a record before and after its revocation.

# two weeks, as in Django
app_session_secs=1209600

# add_format_12_site: adds the app `shop`, an app that strips its path, and an invitation that names an app; prints as
# JSON what is needed to use them
add_format_12_site() {
    local app_password invitation
    app_password=$(sojourn app add shop --prefix shop: --share 5)
    sojourn app add stock --url https://apps.example.com/stock --allow crew-snapshot \
        --upstream http://127.0.0.2:9010 --strip-path >&2
    sojourn settings set users.stranger_emails_per_hour=500 >&2
    invitation=$(queue_app_invitation)
    jq -n --arg app_password "$app_password" --argjson invitation "$invitation" '{
        app: "shop", $app_password, $invitation, stripped: {name: "stock", host: "apps.example.com", path: "/stock"}
    }'
}

# queue_app_invitation: has one of two apps that manage users create an account; prints as JSON what is needed to use it
#
# As in `queue_emails`, the mail server is set only meanwhile.
queue_app_invitation() {
    local email=customer@example.com title='Beer Club' next=https://club.example.com/welcome secret other_secret
    secret=$(sojourn app add club --url https://club.example.com --title "$title" --users manage --json |
        jq -er .client_secret)
    other_secret=$(sojourn app add rival --url https://rival.example.com --users manage --json | jq -er .client_secret)
    sojourn settings set mail.from=id@example.com --stdin mail.smtp <<< "smtp://$closed_address" >&2
    call_as_app "club:$secret" /api/v1/users "{\"email\": \"$email\", \"next\": \"$next\"}"
    jq -e .invited response > /dev/null
    sojourn settings unset mail.smtp mail.from >&2
    jq -n --arg email "$email" --arg title "$title" --arg next "$next" \
        --argjson creator "[\"club\", \"$secret\"]" --argjson other_app "[\"rival\", \"$other_secret\"]" '$ARGS.named'
}

# run_at_redis_port COMMAND…: like `run_redis`, but with TLS after `start_with_expired_certificate`
run_at_redis_port() {
    if [ ! -e redis.pem ]; then
        run_redis "$@"
        return
    fi
    # the status only says how the connection was closed
    printf '%s\r\n' "$@" QUIT | openssl s_client -quiet -connect "$redis" > replies 2> /dev/null || true
    [ "$(grep -c '^[+:]' replies)" = $(($# + 1)) ]
}

# run_as_shop COMMAND…: runs Redis commands as the app `shop`
run_as_shop() {
    run_at_redis_port "AUTH shop $(jq -r .app_password <<< "$format_12")" "$@"
}

# to_argument: prints the standard input as one argument of an inline Redis command
to_argument() {
    printf '"%s"' "$(to_hex | sed 's/../\\x&/g')"
}

# write_value KEY [OPTION…]: stores the standard input as the app `shop`; prints as JSON the key and the value in Base64
write_value() {
    cat > value
    run_as_shop "SET $1 $(to_argument < value) ${*:2}"
    jq -n --arg key "$1" --arg base64 "$(base64 --wrap=0 value)" '$ARGS.named'
}

# write_session LIBRARY KEY [USER]: like `write_value`, for a session that names this user
write_session() {
    write_value "$2" EX "$app_session_secs" | jq --arg library "$1" --arg user "${3:-}" \
        '. + {$library, user: (if $user == "" then null else $user end)}'
}

# express_session [USER]: prints what express-session 1.19, connect-redis 10 and Passport 0.7 write
express_session() {
    local expires passport=''
    expires=$(date --utc --date "+$app_session_secs seconds" +%FT%T.%3NZ)
    if [ $# = 1 ]; then passport=",\"passport\":{\"user\":\"$1\"}"; fi
    printf '{"cookie":{"originalMaxAge":%d,"expires":"%s","httpOnly":true,"path":"/"}%s,"visits":1}' \
        $((app_session_secs * 1000)) "$expires" "$passport"
}

new_express_id() {
    to_base64url "$(openssl rand -hex 24)"
}

# write_express_session [USER]
write_express_session() {
    express_session "$@" | write_session express "shop:$(new_express_id)" "$@"
}

# write_django_session [UUID]: writes the pickle that the Redis cache of Django 5.2 does, with the KEY_PREFIX `shop`
write_django_session() {
    if [ $# = 1 ]; then
        printf '\x80\x05\x95\xdd\0\0\0\0\0\0\0}\x94(\x8c\x06visits\x94K\x01\x8c\x0d_auth_user_id\x94\x8c\x24%s\x94' "$1"
        printf '\x8c\x12_auth_user_backend\x94\x8c\x29django.contrib.auth.backends.ModelBackend\x94'
        printf '\x8c\x0f_auth_user_hash\x94\x8c\x40%s\x94u.' "$(openssl rand -hex 32)"
    else
        printf '\x80\x05\x95\x0f\0\0\0\0\0\0\0}\x94\x8c\x06visits\x94K\x01s.'
    fi | write_session django "shop:1:django.contrib.sessions.cache$(openssl rand -hex 16)" "$@"
}

# write_php_session [USER]: writes what PHP 8.2 does with phpredis; a number stays an integer
write_php_session() {
    local user=''
    case ${1:-} in
        '') ;;
        *[!0-9]*) user="user_id|s:${#1}:\"$1\";" ;;
        *) user="user_id|i:$1;" ;;
    esac
    printf 'visits|i:1;%s' "$user" | write_session php "shop:$(openssl rand -hex 13)" "$@"
}

# write_basket USER_ID: writes a record that names a user, is no session, and never expires
write_basket() {
    printf '{"user_id":"%s","items":["stout","porter"]}' "$1" | write_value "shop:basket:$1"
}

# add_shopper EMAIL: adds an account with a basket, and with a session of each library; prints them as JSON
add_shopper() {
    local id basket
    sojourn user add "$1" --password-stdin <<< "$password" >&2
    id=$(sojourn user show "$1" --json | jq -er .id)
    basket=$(write_basket "$id")
    {
        write_express_session "$id"
        write_django_session "$id"
        write_php_session "$id"
    } | jq --slurp --arg email "$1" --arg id "$id" --argjson basket "$basket" '{$email, $id, $basket, sessions: .}'
}

# reset_password JSON: revokes what `add_shopper` has written; in format 12, the basket's key must then swallow writes
reset_password() {
    local key
    key=$(jq -r .basket.key <<< "$1")
    sojourn user set-password "$(jq -r .email <<< "$1")" --password-stdin <<< "$password"
    [ "$format" = 12 ] || return 0
    run_as_shop "SET $key empty" "EXISTS $key"
    if ! grep -q '^:0' replies; then
        echo "tests/golden: the reset has not blocked $key" >&2
        return 1
    fi
}

# add_format_12_data NAME JSON: adds sessions and baskets; prints the JSON of the part with what is needed to use them
add_format_12_data() {
    local shopper revoked
    shopper=$(add_shopper "shopper-$1@example.com")
    revoked=$(add_shopper "forgetful-$1@example.com")
    reset_password "$revoked" >&2
    {
        write_express_session
        write_django_session
        write_php_session
        # a user of the app, who has no account in Sojourn
        write_express_session 17
        write_php_session 17
    } | jq --slurp --argjson part "$2" --argjson shopper "$shopper" --argjson revoked "$revoked" \
        '$part + {format_12: {$shopper, $revoked, other_sessions: .}}'
}
