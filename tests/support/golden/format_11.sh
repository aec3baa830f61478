# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Adds what came with format 11 to the golden data (tests/slow/formats/format_11.rs).
#
# The groups are those of `add_conditions` in tests/golden. The node has no `proxy.networks`, and those of the tests
# allow only 127.0.0.1, so none connects to these upstreams and webhooks.

# add_nested_rules NAME: adds wildcard rules for nested domains and paths, and an app that inherits all of them
add_nested_rules() {
    local domain=$1.test
    sojourn settings allow "*.$domain" --groups crew-snapshot,crew-log --networks 10.0.0.0/8 --keys
    sojourn settings allow "*.lab.$domain" --groups crew-log
    sojourn settings allow "*.$domain/admin" --groups crew-snapshot,crew-journal
    sojourn settings allow "*.$domain/admin/keys" --groups crew-journal --factor 2
    sojourn app add "heir-$1" --url "https://heir.$domain"
}

# add_shared_host NAME: adds three apps with their own access at one host, and removes one; the first has two upstreams
add_shared_host() {
    local host=apps.$1.test port=900${#parts[@]}
    sojourn app add "docs-$1" --url "https://$host/docs" --allow crew-snapshot --health /docs/up \
        --upstream "http://127.0.0.2:$port" --upstream "https://127.0.0.3:$port" \
        --upstream-cert "sha256:$(openssl rand -hex 32)"
    sojourn app add "ci-$1" --url "https://$host/ci" --allow crew-snapshot,crew-log --factor 2 --networks 10.1.0.0/16
    # the first rule is exempt from the conditions of its app, and the second inherits them
    sojourn settings allow "$host/ci/api" --groups crew-snapshot
    sojourn group allow crew-journal "$host/ci/reports"
    sojourn app add "retired-$1" --url "https://$host/retired" --allow crew-journal
    sojourn app remove "retired-$1"
}

# call_as_app APP:SECRET PATH JSON: sends a POST request as the backend of an app does
call_as_app() {
    curl --silent --show-error --fail --output response --user "$1" --header 'content-type: application/json' \
        --data "$3" "http://$web$2"
}

# add_backend NAME: adds an app that manages users, and whose webhook fails; prints as JSON what is needed to use it
add_backend() {
    local app=store-$1 group=buyers-$1 secret old_webhook_secret new_webhook_secret disabled deleted
    sojourn app add "$app" --url "https://$app.example.org" --users manage --user-groups "$group" --own-form \
        --webhook "http://127.0.0.2:9000/$app" --json > added
    secret=$(jq -er .client_secret added)
    old_webhook_secret=$(jq -er .webhook_secret added)
    new_webhook_secret=$(sojourn app rotate "$app" --webhook)
    call_as_app "$app:$secret" /api/v1/users "{\"email\": \"buyer-$1@example.com\", \"groups\": [\"$group\"]}"
    disabled=$(jq -er .id response)
    call_as_app "$app:$secret" "/api/v1/users/$disabled/disable" '{}'
    call_as_app "$app:$secret" /api/v1/users "{\"email\": \"former-$1@example.com\"}"
    deleted=$(jq -er .id response)
    sojourn user delete "former-$1@example.com" >&2
    wait_for prints '.webhook.last_error != ""' app show "$app"
    jq -n --arg app "$app" --arg secret "$secret" --arg disabled "$disabled" --arg deleted "$deleted" \
        --argjson webhook_secrets "[\"$old_webhook_secret\", \"$new_webhook_secret\"]" '$ARGS.named'
}

# add_format_11_data NAME JSON: adds what came with format 11; prints the JSON of the part with what is needed to use it
add_format_11_data() {
    local backend
    {
        sojourn app add "till-$1" --url "https://till.$1.test" --allow crew-snapshot \
            --upstream "http://127.0.0.4:900${#parts[@]}" --via "$node_name"
        add_shared_host "$1"
        add_nested_rules "$1"
        sojourn settings set alerts.recipients=ops@example.com "cluster.edge_stale_reads=${#parts[@]}h"
    } >&2
    backend=$(add_backend "$1")
    jq --argjson backend "$backend" --arg name "$1" '.format_11 = {
        $backend,
        balanced: {name: "docs-\($name)", host: "apps.\($name).test"},
        at_site: {name: "till-\($name)", host: "till.\($name).test"}
    }' <<< "$2"
}

# describe_format_11_data: prints as JSON the access decisions, and the settings and webhook queues of the apps
describe_format_11_data() {
    local part requests=() commands=() decisions
    for part in "${parts[@]}"; do
        requests+=("GET apps.$part.test/"{,docs,ci,ci/api,ci/reports,retired}
            'GET '{heir,till}".$part.test/"{,admin,admin/keys} "GET any.lab.$part.test/"{,admin/keys})
        commands+=('app show '{docs,ci,till,store}"-$part")
    done
    decisions=$(describe_decisions "${requests[@]}")
    list "${commands[@]}" | jq --argjson decisions "$decisions" '{$decisions, apps: map({name, settings, webhook})}'
}

# start_with_expired_certificate: starts the node with a problem that causes an alert after seconds, not minutes
start_with_expired_certificate() {
    openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout redis.key -subj /CN=localhost |
        openssl x509 -req -signkey redis.key -days 0 -extfile <(echo subjectAltName=DNS:localhost) -out redis.pem
    start node "${settings[@]}" SOJOURN_REDIS_TLS_CERT=redis.pem SOJOURN_REDIS_TLS_KEY=redis.key
}

# open_alert: leaves an open alert, and its unsent email
#
# As in `queue_emails`, the mail server is set only meanwhile. Without one, the node forgets its alerts at the next run
# of their job, so it must be killed within five seconds.
open_alert() {
    sojourn settings set mail.from=id@example.com --stdin mail.smtp <<< "smtp://$closed_address"
    wait_for grep -q 'an alert could not be emailed' log
    sojourn settings unset mail.smtp mail.from
}

# check_alert_is_open: fails if the killed node has already forgotten the alert
check_alert_is_open() {
    if grep -rqF '{"open":[],' node; then
        echo "tests/golden: the node has forgotten its alert; hint: run the command again" >&2
        return 1
    fi
}
