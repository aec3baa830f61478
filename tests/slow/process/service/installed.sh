#!/bin/bash
# Runs in a booted system: installs the service as sojourn.service says, and tries what operators do with it.
#
# /test has the program and the unit, as the archive does. Each check adds a line to /test/results.
cd /test || exit 1
# shellcheck source=tests/slow/process/service/checks.sh
. ./checks.sh

check "the steps install the service" steps useradd
check "the service runs" systemctl is-active sojourn
check "the node is ready" sojourn healthcheck "${commands[@]}"
check "an account is created" sojourn user add ada@example.com "${commands[@]}"
check "a backup is written" sojourn backup backup "${commands[@]}"

before=$(process)
systemctl kill --signal HUP sojourn
sleep 0.5
check "SIGHUP does not end the node" [ "$(process)" = "$before" ]
check "the node is still ready" sojourn healthcheck "${commands[@]}"

# a member ignores the token, whatever the file contains
install -d -m 700 /etc/credstore
echo used > /etc/credstore/sojourn.join
check "a member restarts beside its used token" systemctl restart sojourn
check "the member is ready" sojourn healthcheck "${commands[@]}"
rm /etc/credstore/sojourn.join
check "a member restarts without its token" systemctl restart sojourn
check "the member is ready again" sojourn healthcheck "${commands[@]}"

sojourn user delete ada@example.com --yes "${commands[@]}"
ln -s /test/backup BACKUP
check "the steps restore the backup" steps "systemctl stop"
check "the restored node is ready" sojourn healthcheck "${commands[@]}"
check "it has the account" sojourn user show ada@example.com "${commands[@]}"
check "all files belong to the service" bash -c '! find /var/lib/sojourn ! -user sojourn | grep .'

# the Redis socket, as the user of PHP on Debian
answers_ping() {
    # shellcheck disable=SC2016 # variables of Perl
    runuser -u www-data -- perl -MIO::Socket::UNIX -e '
        alarm 5;
        my $socket = IO::Socket::UNIX->new(Peer => shift) or die "$!\n";
        print $socket "PING\r\n";
        exit(<$socket> ne "+PONG\r\n");' "$1"
}
# listen_on PATH [LINE]: sets the path of the socket, and adds a line to the unit
listen_on() {
    printf '%s\n' '[Service]' "Environment=SOJOURN_REDIS_LISTEN=$1" "${2:-}" \
        > /run/systemd/system/sojourn.service.d/socket.conf
    systemctl daemon-reload
    systemctl restart sojourn
}
hides_token() { [ -s /run/sojourn/join ] && ! runuser -u www-data -- cat /run/sojourn/join; }
has_logged() { journalctl --unit sojourn | grep "$1"; }
mkdir /run/systemd/system/sojourn.service.d
echo used > /etc/credstore/sojourn.join
listen_on /run/sojourn-redis/redis.sock
check "an app reaches the Redis socket" answers_ping /run/sojourn-redis/redis.sock
check "it cannot read the join token" hides_token
chmod 750 /run/sojourn-redis
systemctl restart sojourn
check "a restart keeps a narrower mode of the directory" test "$(stat -c %a /run/sojourn-redis)" = 750
rm /etc/credstore/sojourn.join
install -d -m 750 -o sojourn -g www-data /srv/sockets
listen_on /srv/sockets/redis.sock
check "the hint for another directory names ReadWritePaths" has_logged ReadWritePaths
listen_on /srv/sockets/redis.sock ReadWritePaths=/srv/sockets
check "an app then reaches the socket there" answers_ping /srv/sockets/redis.sock
rm /run/systemd/system/sojourn.service.d/socket.conf

# a problem that lasts longer than any limit on starts
printf '[Service]\nRestartSec=50ms\nWatchdogSec=2\n' > /run/systemd/system/sojourn.service.d/test.conf
systemctl daemon-reload
systemctl stop sojourn
chown root /var/lib/sojourn/log.redb
chmod 600 /var/lib/sojourn/log.redb
systemctl start --no-block sojourn
has_failed_often() { [ "$(systemctl show --property NRestarts --value sojourn)" -gt 12 ]; }
check "systemd keeps trying" has_failed_often
chown sojourn /var/lib/sojourn/log.redb
check "the service comes back by itself" sojourn healthcheck "${commands[@]}"

before=$(process)
kill -STOP "$before"
check "the watchdog replaces a process that hangs" has_changed "$before"
check "the new process is ready" sojourn healthcheck "${commands[@]}"
echo "done" >> results
