#!/bin/bash
# Runs in a booted system: installs the connector as sojourn-connect.service says, beside a node that hands
# its port over and restarts.
#
# /test has the program and the units, as the archive does. Each check adds a line to /test/results.
cd /test || exit 1
# shellcheck source=tests/slow/process/service/checks.sh
. ./checks.sh

fails() { ! "$@"; }
connector() { process_of sojourn-connect; }
has_new_connector() { [ "$(connector)" != "$1" ] && sojourn connect --check; }
has_failed_for_good() { [ "$(systemctl is-active sojourn-connect)" = failed ]; }
# the user of PHP on Debian
as_app() { runuser -u www-data -- "$@"; }
has_stored() { [ "$(systemctl show --property NFileDescriptorStore --value "$1")" = "$2" ]; }
has_logged() { journalctl --unit sojourn-connect | grep "$1"; }

check "the steps install the node" steps useradd
check "the node is ready" sojourn healthcheck "${commands[@]}"
url=$(sojourn app add shop --redis "${commands[@]}")
check "the steps install the connector" steps "install -m 755" sojourn-connect
check "it does not start without a token" fails systemctl start sojourn-connect
check "the node writes a token" sojourn cluster token --connector --file connector-token "${commands[@]}"
check "the steps start the connector" steps credstore sojourn-connect
check "it waits for the node's port" has_logged "waiting until the address is free"
perl visitor.pl "$url" > visits &
visitor=$!
check "the node still serves the app" has_more_visits 0
printf '[redis]\nlisten = ""\n' > /etc/sojourn/sojourn.toml
systemctl restart sojourn
check "the connector has taken the port over" has_stored sojourn-connect 1
check "the node has given it up" has_stored sojourn 0
check "a node answers through it" sojourn connect --check
check "the app is served after the handover" has_more_visits "$(count_visits)"
kill "$visitor"
wait "$visitor"
check "the handover has reset no connection" lacks closed
# the port is closed for up to 5 ms, and visits are 10 ms apart
check "it has refused at most one" [ "$(grep -c refused visits)" -le 1 ]
check "it cannot read the node's data" [ "$(stat -c %u "/proc/$(connector)")" != "$(id -u sojourn)" ]
check "an app cannot read its token" as_app test -s /run/sojourn-connect/token -a ! -r /run/sojourn-connect/token

url=$(sojourn app add blog --redis "${commands[@]}")
perl visitor.pl "$url" > visits &
visitor=$!
check "the app is served at the printed URL" has_more_visits 0
before=$(connector)
systemctl restart sojourn
check "the app is served after a restart of the node" has_more_visits "$(count_visits)"
node=$(process)
kill -KILL "$node"
check "systemd starts the node after a crash" has_changed "$node"
check "the app is served again" has_more_visits "$(count_visits)"
check "the connector was not restarted" [ "$(connector)" = "$before" ]
for round in {1..10}; do
    systemctl restart sojourn-connect
    check "the app is served after restart $round of the connector" has_more_visits "$(count_visits)"
done
kill "$visitor"
wait "$visitor"
check "no visit has failed" lacks -v '^:'
check "each visit was counted once" [ "$(tail -n 1 visits | tr -d '\r')" = ":$(count_visits)" ]

perl visitor.pl "$url" > visits &
visitor=$!
before=$(connector)
kill -KILL "$before"
check "systemd starts the connector after a crash" has_new_connector "$before"
check "the app is served after that" has_more_visits "$(count_visits)"
# a crash may cut off the one visit that is under way
check "no connection was refused" lacks refused
kill "$visitor"

{ echo '[Service]'; sed -n 's/^#   \(Environment=\)/\1/p' sojourn-connect.service; } |
    install -D -m 644 /dev/stdin /run/systemd/system/sojourn-connect.service.d/test.conf
systemctl daemon-reload
systemctl restart sojourn-connect
check "an app reaches its Unix socket" as_app sojourn connect --check --listen /run/sojourn-connect/redis.sock
check "the earlier socket is closed" has_stored sojourn-connect 0

systemctl stop sojourn-connect
check "a stop is no failure" [ "$(systemctl show --property Result --value sojourn-connect)" = success ]
echo wrong > /etc/credstore/sojourn.connect
systemctl start sojourn-connect
check "a wrong token is not tried again" has_failed_for_good
echo "done" >> results
