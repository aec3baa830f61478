#!/bin/bash
# Runs in a booted system: an app uses 127.0.0.1:3003 while systemd restarts the node.
#
# /test has the program and the unit, as the archive does. Each check adds a line to /test/results.
cd /test || exit 1
# shellcheck source=tests/slow/process/service/checks.sh
. ./checks.sh

is_open() { (exec 3<> /dev/tcp/127.0.0.1/3003); }
is_closed() { ! is_open; }
has_stored() { [ "$(systemctl show --property NFileDescriptorStore --value sojourn)" = "$1" ]; }
# restart_with LINE: adds a line to the unit, in place of the last one
restart_with() {
    printf '%s\n' '[Service]' "$1" | install -D -m 644 /dev/stdin /run/systemd/system/sojourn.service.d/test.conf
    systemctl daemon-reload
    systemctl restart sojourn
}

check "the steps install the service" steps useradd
check "the node is ready" sojourn healthcheck "${commands[@]}"
url=$(sojourn app add shop --redis "${commands[@]}")
perl visitor.pl "$url" > visits &
visitor=$!
check "the app is served" has_more_visits 0

for round in {1..10}; do
    systemctl restart sojourn
    check "the app is served after restart $round" has_more_visits "$(count_visits)"
done
check "no visit has failed" lacks -v '^:'

for round in {1..3}; do
    before=$(process)
    kill -KILL "$before"
    check "systemd starts the node after crash $round" has_changed "$before"
    check "the app is served again" has_more_visits "$(count_visits)"
done
# a crash may cut off the one visit that is under way
check "no connection was refused" lacks refused
kill "$visitor"

restart_with Environment=SOJOURN_REDIS_LISTEN=0.0.0.0:3003
check "redis.listen can take the same port" sojourn healthcheck "${commands[@]}"
check "its socket is not kept" has_stored 0
restart_with ""
check "the automatic port is kept again" has_stored 1

chown root /var/lib/sojourn/log.redb
chmod 600 /var/lib/sojourn/log.redb
systemctl restart --no-block sojourn
check "a node that cannot start keeps no client waiting" is_closed
chown sojourn /var/lib/sojourn/log.redb
check "the port opens when the node is back" is_open

systemctl stop sojourn
check "a stop closes the port" is_closed
echo "done" >> results
