#!/bin/bash
# Runs in a booted system: starts and stops the units together with a web server, as a boot and a shutdown do.
#
# /test has the program and the units, as the archive does. Each check adds a line to /test/results.
cd /test || exit 1
# shellcheck source=tests/slow/process/service/checks.sh
. ./checks.sh

# add_server UNIT: a service that notes whether the port is open when it starts, and when it has slowly stopped
add_server() {
    printf '%s\n' '[Unit]' 'After=network.target' '[Service]' 'Type=oneshot' 'RemainAfterExit=yes' \
        'ExecStart=/test/probe' 'ExecStop=/bin/sleep 1' 'ExecStop=/test/probe' > "/etc/systemd/system/$1.service"
    systemctl daemon-reload
}
has_probed() { [ "$(xargs < probes)" = "$1" ]; }
has_status() { systemctl show --property StatusText sojourn | grep "$1"; }
is_stopped() { ! systemctl is-active "$@" | grep -v '^inactive$\|^failed$'; }

install -m 755 /dev/stdin probe << 'END'
#!/bin/bash
if (exec 3<> /dev/tcp/127.0.0.1/3003); then echo open; else echo refused; fi >> /test/probes
END
check "the steps install the node" steps useradd
check "an app is added" sojourn app add shop --redis "${commands[@]}"
sojourn cluster token --connector --file connector-token "${commands[@]}"
add_server nginx

add_server app
# one transaction, in which systemd orders the jobs
printf '%s\n' '[Unit]' 'Wants=nginx.service sojourn.service' 'PropagatesStopTo=nginx.service sojourn.service' \
    > /etc/systemd/system/machine.target
systemctl daemon-reload

systemctl stop sojourn
systemctl start machine.target
systemctl stop machine.target
check "the node starts before the web server, and stops after it" has_probed "open open"

check "the node and the web server have stopped" is_stopped sojourn nginx
: > probes
printf '%s\n' '[Service]' 'Environment=SOJOURN_METRICS_LISTEN=192.0.2.7:3002' |
    install -D -m 644 /dev/stdin /run/systemd/system/sojourn.service.d/test.conf
systemctl daemon-reload
systemctl start --no-block machine.target
check "the node waits for a late address" has_status 192.0.2.7
check "the web server waits too" has_probed ""
echo 1 > /proc/sys/net/ipv4/ip_nonlocal_bind
check "both start once the address can be used" has_probed open
rm /run/systemd/system/sojourn.service.d/test.conf
systemctl daemon-reload

systemctl stop machine.target
check "they have stopped again" is_stopped sojourn nginx
: > probes
printf '%s\n' '[Service]' 'Environment=SOJOURN_DATA=/var/lib/sojourn/unmounted SOJOURN_CLUSTER_ADVERTISE=late.test:3001' \
    > /run/systemd/system/sojourn.service.d/test.conf
systemctl daemon-reload
systemctl start --no-block sojourn
check "a node without data waits for the network" has_status cluster.advertise
echo '127.0.0.1 late.test' >> /etc/hosts
check "it then founds its cluster" test -e /var/lib/sojourn/unmounted/log.redb
systemctl stop sojourn
rm /run/systemd/system/sojourn.service.d/test.conf
systemctl daemon-reload

chown root /var/lib/sojourn/log.redb
chmod 600 /var/lib/sojourn/log.redb
systemctl start --no-block machine.target
check "a node that cannot start lets the web server start" has_probed refused
systemctl stop machine.target
check "they have stopped for good" is_stopped sojourn nginx

check "the steps install the connector" steps "install -m 755" sojourn-connect
check "the steps start the connector" steps credstore sojourn-connect
printf '%s\n' '[Unit]' 'Wants=app.service sojourn-connect.service' \
    'PropagatesStopTo=app.service sojourn-connect.service network.target' > /etc/systemd/system/machine.target
systemctl daemon-reload
systemctl start machine.target
systemctl stop machine.target
check "the connector and the app have stopped" is_stopped sojourn-connect app
: > probes
systemctl start machine.target
systemctl stop machine.target
check "the connector starts before any app, and stops after it" has_probed "open open"
echo "done" >> results
