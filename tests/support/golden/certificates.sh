# shellcheck shell=bash disable=SC2154 # tests/golden sets the variables
# Orders the certificates of the golden data from Pebble, the test CA of Let's Encrypt.

# start_pebble PORT: starts a CA that validates every host at this port of 127.0.0.1; sets `pebble` and `name_server`
start_pebble() {
    local dns
    pebble=$(free_address) dns=$(free_address) name_server=$(free_address)
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout pebble.key -out pebble.pem \
        -subj /CN=pebble -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE 2> /dev/null
    jq -n --arg listenAddress "$pebble" --argjson tlsPort "$1" '{pebble: {$listenAddress, $tlsPort,
        certificate: "pebble.pem", privateKey: "pebble.key", certificateValidityPeriod: (90 * 86400)}}' > pebble.json
    start_server pebble-challtestsrv -http01= -https01= -tlsalpn01= -defaultIPv6= -dns01 "$dns" -management "$name_server"
    PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 \
        start_server pebble -strict -dnsserver "$dns" -config pebble.json
    wait_for listens "$name_server"
    wait_for listens "$pebble"
}

# describe_certificates: prints as JSON what the node lists, each with the SHA-256 of the certificate that it presents
describe_certificates() {
    local host digest
    sojourn certificate list --json > listed
    for host in $(jq -r '.[].host' listed); do
        digest=$(openssl s_client -connect "$web" -servername "$host" < /dev/null 2> /dev/null |
            openssl x509 -outform DER | openssl dgst -sha256 -binary | to_hex)
        jq --arg host "$host" --arg digest "$digest" '.[] | select(.host == $host) |
            {$host, $digest, listed: {host, begins_at, expires_at, failures, failing_since, last_error}}' listed
    done | jq --slurp .
}

# add_certificates: orders two certificates, and lets the renewal of one fail; writes certificates.json
#
# `web.acme` needs another `public_url` than the rest of the data, so this comes before the first part.
add_certificates() {
    local url=https://id.example.test host=secure.example.test https
    https=$(free_address)
    start_pebble "${https#*:}"
    sojourn settings set "public_url=$url" "acme.directory=https://$pebble/dir" acme.email=ops@example.com \
        acme.accept_terms=true
    sojourn app add secure --url "https://$host" --upstream http://127.0.0.1:8080
    stop TERM
    start node "SOJOURN_WEB_LISTEN=$https" SOJOURN_WEB_ACME=true "SOJOURN_OUTBOUND_CA_FILE=$work/pebble.pem"
    wait_for prints 'map(.health) == ["valid", "valid"]' certificate list
    curl --silent --show-error --fail --data "{\"host\": \"$host.\"}" "http://$name_server/set-servfail"
    sojourn certificate renew "$host" || true
    wait_for prints 'map(.failures) == [0, 1]' certificate list
    describe_certificates > certificates.json
    stop TERM
    start node "${settings[@]}"
    sojourn settings set "public_url=$public_url"
}
