# shellcheck shell=bash
# Adds apps to the golden data whose groups and conditions become copies of other rules, and records the decisions.
#
# The groups are those of `add_conditions` in tests/golden. Wildcards cover example.net, but not example.edu. From
# format 11 on, the same commands store values in the apps, which inherit the rest.

# write_apps_to_file: adds apps with `groups` to sojourn.toml: one below a wildcard, and two pairs that share a host
write_apps_to_file() {
    cat >> sojourn.toml << 'END'
access = [
    { host = "*.filed.example.net", networks = ["10.0.0.0/8"] },
    { host = "*.filed.example.net", path = "/admin", groups = ["crew-journal"] },
    { host = "*.filed.example.net", path = "/health", public = true },
]
apps.filed = { url = "https://app.filed.example.net", groups = ["crew-snapshot"] }
apps.narrowed = { url = "https://filed.example.edu/narrowed", groups = ["crew-snapshot", "crew-log"] }
apps.beside = { url = "https://filed.example.edu/beside", groups = ["crew-snapshot", "crew-log"] }
apps.leading = { url = "https://pair.example.edu/leading", groups = ["crew-log"] }
apps.plain = { url = "https://pair.example.edu/plain" }
END
}

# add_copied_rules: makes each kind of change that copies rules; the next start of the node makes the last one
add_copied_rules() {
    sojourn settings allow '*.example.net' --groups crew-snapshot,crew-log --networks 10.0.0.0/8 --keys
    sojourn settings allow '*.example.net/admin' --groups crew-journal --factor 2
    sojourn settings allow 'POST *.example.net/pages' --everyone --max-age 1h
    sojourn settings allow '*.example.net/health' --public
    # groups copy the restrictions of the wildcard, conditions copy all its rules, and an app without either copies none
    sojourn app add grouped --url https://grouped.example.net --allow crew-snapshot
    sojourn app add strict --url https://strict.example.net
    sojourn app set strict --factor 2
    sojourn app add heir --url https://heir.example.net
    # `group allow` copies the rule that it overrides, and `settings allow` does not
    sojourn group add crew-journal
    sojourn group allow crew-journal allowed.example.net
    sojourn group allow crew-journal strict.example.net/reports
    sojourn settings allow strict.example.net/api --groups crew-snapshot
    # on a shared host, the path of the app gets a copy, and so does the app below it
    sojourn app add outer --url https://shared.example.edu/outer --allow crew-snapshot,crew-log
    sojourn app add inner --url https://shared.example.edu/outer/inner
    sojourn app set outer --factor 2
    # a condition reaches the rules for the app's pages; they follow a move unless they are public, and also stay
    sojourn app add moved --url https://old.example.edu --allow crew-snapshot
    sojourn settings allow old.example.edu/admin --groups crew-log
    sojourn settings allow old.example.edu/health --public
    sojourn app set moved --factor 2
    sojourn app set moved --url https://new.example.edu
    sojourn app add removed --url https://removed.example.net --allow crew-snapshot
    sojourn app remove removed
    # an OIDC client gets the rules of its host, or one of its own if it shares that host or moves to a shared one
    sojourn app add alone --callback https://alone.example.net/callback --allow crew-snapshot
    sojourn app add lodger --callback https://strict.example.net/callback --allow crew-snapshot
    sojourn app add migrant --callback https://migrant.example.edu/callback --allow crew-journal
    sojourn app set migrant --callback https://shared.example.edu/callback
    # the copies miss later changes of the wildcard
    sojourn settings allow '*.example.net' --groups crew-snapshot,crew-log --networks 10.1.0.0/16
    sojourn settings allow '*.example.net/billing' --groups crew-journal
    # the copy for a path loses the group that the file takes from its app
    sojourn app set narrowed --factor 2
    sed -i 's/, "crew-log"//' sojourn.toml
}

# describe_copied_rules: prints as JSON the decisions about these apps
describe_copied_rules() {
    local requests
    requests=('GET '{grouped,strict,heir}.example.net/{,admin,health,billing}
        'POST '{grouped,strict,heir}.example.net/pages 'GET strict.example.net/'{reports,api}
        'GET '{allowed,removed,alone}.example.net/{,admin} 'GET shared.example.edu/'{,outer,outer/inner}
        'GET '{old.example.edu,new.example.edu,app.filed.example.net}/{,admin,health}
        'GET filed.example.edu/'{,narrowed,beside} 'GET pair.example.edu/'{leading,plain} 'GET '{alone,lodger,migrant})
    describe_decisions "${requests[@]}"
}

# describe_decisions REQUEST…: prints as JSON who asks, and for each request what `settings check` says to each of them
describe_decisions() {
    local askers request flags all_flags
    # an owner has a second factor, and a worker has none
    askers='[
        {"from": "10.1.0.1"},
        {"from": "10.1.0.1", "user": "worker-snapshot@example.com"},
        {"from": "10.1.0.1", "user": "owner-snapshot@example.com"},
        {"from": "10.1.0.1", "user": "owner-log@example.com"},
        {"from": "10.1.0.1", "user": "owner-journal@example.com"},
        {"from": "10.2.0.1", "user": "owner-snapshot@example.com"},
        {"from": "192.0.2.1", "user": "owner-snapshot@example.com"},
        {"from": "10.1.0.1", "user": "owner-snapshot@example.com", "with": "key"}
    ]'
    mapfile -t all_flags < <(jq -r '.[] | to_entries | map("--\(.key)=\(.value)") | join(" ")' <<< "$askers")
    for request in "$@"; do
        for flags in "${all_flags[@]}"; do
            # nobody signs in to an OIDC client with a key
            [[ $request == */* || $flags != *--with* ]] || continue
            # shellcheck disable=SC2086 # both are several words
            sojourn settings check --json $flags --method $request || [ $? = 1 ]
        done | jq --slurp --arg request "$request" '
            {($request): map((if .allowed then "+" else "-" end) + .reason) | join(" ")}'
    done | jq --slurp --argjson askers "$askers" '{$askers, answers: add}'
}
