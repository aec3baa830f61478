# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Adds what came with format 10 to the golden data (tests/slow/formats/format_10.rs).

# start_server COMMAND…: runs a program until the script ends
start_server() {
    "$@" >> servers.log 2>&1 &
    servers+=" $!"
    disown
}

# listens ADDRESS: whether a server accepts connections
listens() {
    (: <> "/dev/tcp/${1%:*}/${1#*:}") 2> /dev/null
}

# drop_events: makes more changes than the smallest audit log has room for
drop_events() {
    local round
    sojourn user add restless@example.com
    for round in {1..40}; do
        sojourn user groups restless@example.com "a-group-whose-long-name-fills-the-audit-log-$round-"{0..9} > /dev/null
    done
    sojourn settings set activity.size=64KiB
    wait_for prints 'any(.notes[]; .kind == "activity_dropped")' status
    sojourn settings unset activity.size
}

# add_machine NAME: adds an app with an upstream, and a machine that calls it; prints as JSON what is needed to use them
add_machine() {
    local app=api-$1 host=api-$1.example.org name=billing-$1 secret
    secret=$(sojourn app add "$name" --machine --json | jq -er .client_secret)
    sojourn app add "$app" --url "https://$host" --upstream "http://127.0.0.1:808${#parts[@]}" --allow "office:clerks-$1" >&2
    sojourn settings allow "$host/internal" --clients-only --clients "$name" >&2
    jq -n --arg app "$app" --arg host "$host" --arg name "$name" --arg secret "$secret" '$ARGS.named'
}

# begin_device APP [BUTTON]: begins the device flow, which the browser in `jar` may answer; prints the codes as JSON
begin_device() {
    local page ticket
    submit /oauth/device "client_id=$1" 'scope=openid email offline_access'
    jq '{device_code, user_code}' response
    [ $# = 2 ] || return 0
    page=$(submit /device "code=$(jq -r .user_code response)")
    visit "$page"
    ticket=$(sed -n '/name="ticket"/{s/.*name="ticket" value="\([^"]*\).*/\1/p;q}' response)
    submit /device/allow "ticket=$ticket" "answer=$2"
}

# add_devices NAME: adds an app with a device at each step of its flow; prints as JSON what is needed to use them
#
# The browser in `jar` answers. The last device refreshes its token twice, so that its grant has earlier refreshes.
add_devices() {
    local app=deploy-$1 waiting allowed denied finished
    sojourn app add "$app" --native --device --allow "office:clerks-$1" >&2
    waiting=$(begin_device "$app")
    allowed=$(begin_device "$app" allow)
    denied=$(begin_device "$app" deny)
    finished=$(begin_device "$app" allow | jq -r .device_code)
    submit /oauth/token "client_id=$app" grant_type=urn:ietf:params:oauth:grant-type:device_code "device_code=$finished"
    for _ in 1 2; do
        submit /oauth/token "client_id=$app" grant_type=refresh_token "refresh_token=$(jq -r .refresh_token response)"
    done
    jq --arg app "$app" --argjson waiting "$waiting" --argjson allowed "$allowed" --argjson denied "$denied" \
        '$ARGS.named + {refresh_token}' response
}

# add_format_10_data NAME JSON: adds what came with format 10; prints the JSON of the part with what is needed to use it
add_format_10_data() {
    local accounts machine devices
    machine=$(add_machine "$1")
    accounts=$(add_linked_accounts "$1")
    devices=$(add_devices "$1")
    jq --argjson accounts "$accounts" --argjson machine "$machine" --argjson devices "$devices" \
        '.format_10 = $ARGS.named' <<< "$2"
}

# describe_format_10_data: prints as JSON what belongs to no single part
describe_format_10_data() {
    local decisions dropped_until
    decisions=$(describe_copied_rules)
    dropped_until=$(sojourn activity 2>&1 > /dev/null | grep -o '[0-9-]*T[0-9:.]*Z')
    jq --argjson decisions "$decisions" --arg dropped_until "$dropped_until" '$ARGS.named + {certificates: .}' \
        certificates.json
}
