# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Adds what came with format 15 to the golden data (tests/slow/formats/format_15.rs).
#
# Each part has an app `studio-NAME` with a namespace. The steps of format_14.sh now also write bars with paths, a
# claim with a time, and one entry for each script.

# add_format_15_site: adds two apps that both have a whole host, more scripts than one entry of format 14 holds, and a
# session of Roundcube 1.7, which format 15 takes for another key
add_format_15_site() {
    local loads=()
    sojourn settings set apps.builds.url=https://shared.test/builds apps.builds.whole_host=true \
        apps.builds.public_networks=192.168.0.0/16 \
        apps.sources.url=https://shared.test/sources apps.sources.whole_host=true apps.sources.groups=tellers
    add_namespace library
    mapfile -t loads < <(seq -f 'SCRIPT LOAD "return %g"' 120)
    run_in library 0 "${loads[@]}"
    printf 'a:3:{s:10:"expires_at";i:%d;s:2:"ip";s:9:"127.0.0.1";s:4:"vars";s:13:"user_id|i:17;";}' \
        $(($(date +%s) + app_session_secs)) | store library 0 "$(openssl rand -hex 16)" > /dev/null
}

# store_with_id_token APP EMAIL: stores a session of Django's user 5 with an ID token for this account, and prints it
store_with_id_token() {
    local header claims
    header=$(printf '{"alg":"RS256"}' | to_hex)
    claims=$(sojourn user show "$2" --json | jq -cj --arg iss "$public_url" '{$iss, sub: .id}' | to_hex)
    printf '{"_auth_user_id":"5","oidc_id_token":"%s.%s.signature"}' "$(to_base64url "$header")" "$(to_base64url "$claims")" |
        store "$1" 0 "session:$(openssl rand -hex 16)"
    prints 'length == 1' session list --user "$2"
}

# add_open_imports APP: imports a cached key below each of two prefixes; the app then writes below one of them
add_open_imports() {
    local prefix
    for prefix in untouched written; do
        at_source -n 4 SET "$prefix:page" cached
        sojourn import "redis://$source_address/4" --app "$1" --prefix "$prefix:"
    done
    run_in "$1" 4 'SET written:other new'
}

# add_format_15_data NAME JSON: adds what came with format 15; prints the JSON of the part with what is needed to use it
add_format_15_data() {
    local app=studio-$1 email=artist-$1@example.com text="return #'$1'" script session
    add_namespace "$app" --sojourn-users --cache-db 4 >&2
    wait_for is_indexed "$app"
    sojourn user add "$email" >&2
    add_open_imports "$app" >&2
    session=$(store_with_id_token "$app" "$email")
    run_in "$app" 0 "EVAL \"$text\" 0"
    script=$(printf %s "$text" | sha1sum | cut -c 1-40)
    jq --arg app "$app" --arg email "$email" --arg script "$script" --argjson session "$session" \
        '.format_15 = $ARGS.named' <<< "$2"
}
