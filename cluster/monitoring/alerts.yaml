# Alerts for Prometheus: each says what is wrong and what to do first.
# docs/operate/monitoring.md explains how to use them.
#
# `sojourn_problem` mirrors `sojourn status`, so the two always agree. The `for` durations allow for restarts.

groups:
  - name: sojourn
    rules:
      - alert: SojournNodeDown
        expr: up{job="sojourn"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          action: "Check that the node is running: `systemctl status sojourn`, then `journalctl -u sojourn -p warning`."

      - alert: SojournAllNodesDown
        expr: max by (job) (up{job="sojourn"}) == 0 or absent(up{job="sojourn"})
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus cannot scrape any node, so probably nobody can sign in."
          action: "Check the nodes with `systemctl status sojourn`, and start them. If they are running, check the network and the targets of the job `sojourn`."

      - alert: SojournMajorityLost
        expr: max by (job) (sojourn_problem{kind="majority_lost"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster has lost its quorum, so nobody can sign in and nothing can be written."
          action: "Start the nodes that are down. `sojourn status` on a running node lists them."

      - alert: SojournNoLeader
        expr: max by (job) (sojourn_problem{kind="no_leader"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A node cannot reach a leader and refuses requests."
          action: "Run `sojourn status` on each node. Check that the nodes can reach each other on the cluster port, and look for a slow disk."

      - alert: SojournNodeSilent
        expr: max by (job) (sojourn_problem{kind="node_silent"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A node is not responding. The cluster still works, but one more failure may cost it its quorum."
          action: "Start the node. If it is gone for good, run `sojourn cluster remove NODE` and add a new one."

      - alert: SojournSettingsDiffer
        expr: max by (job) (sojourn_problem{kind="settings_differ"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A node started without its configuration file, or a change to that file has not taken effect."
          action: "`sojourn status` lists the settings and the nodes, and says how to resolve the conflict."

      - alert: SojournRotationWaits
        expr: max by (job) (sojourn_problem{kind="rotation_waits"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The rotation of the cluster secret is waiting for a node that does not have the new secret yet."
          action: "Start the node that `sojourn status` names, or remove it."

      - alert: SojournNodeBehind
        expr: max by (job) (sojourn_problem{kind="node_behind"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A node lags far behind the leader, so it serves stale data or none, or a new node does not vote yet."
          action: "Look for a slow disk or network on the node that `sojourn status` names."

      - alert: SojournWritesLost
        expr: max by (job) (sojourn_problem{kind="writes_lost"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The voters were put back to a snapshot and have lost writes, so revoked access may work again."
          action: "Repeat every revocation since the snapshot, and delete the folders that `sojourn status` names."

      - alert: SojournVoterTooFar
        expr: max by (job) (sojourn_problem{kind="voter_too_far"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Two voters are too far apart to form a quorum, so the failure of another one can stop the cluster."
          action: "Set cluster.round_trip on every voter to the value that `sojourn status` names."

      - alert: SojournClockOff
        expr: max by (job) (sojourn_problem{kind="clock_off"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A node's clock is wrong. TOTP codes may be rejected, and certificates may appear expired."
          action: "Synchronize the clock with NTP on the machine that `sojourn status` names."

      - alert: SojournDiskHangs
        expr: max by (job) (sojourn_problem{kind="disk_hangs"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A node's disk does not complete writes. The cluster cannot count on that node."
          action: "Stop no other voter. Check the disk or volume of the node that `sojourn status` names."

      - alert: SojournDiskLow
        expr: max by (job) (sojourn_problem{kind="disk_low"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A node's disk is nearly full. The node stops serving requests when it is full."
          action: "Free some space on the machine that `sojourn status` names, or enlarge its disk."

      - alert: SojournMemoryLow
        expr: max by (job) (sojourn_problem{kind="memory_low"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A node is close to its memory limit. Linux kills it if it exceeds the limit."
          action: "Raise the memory limit of its container or service, or lower sessions.memory_max."

      - alert: SojournStoreFull
        expr: max by (job) (sojourn_problem{kind="store_full"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The session store is nearly full. Visitors get no new sessions, and soon nobody can sign in."
          action: "Raise sessions.memory_max. `sojourn session list` shows who has many sessions."

      - alert: SojournShareFull
        expr: max by (job) (sojourn_problem{kind="share_full"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "An app has reached 90 % of its memory limit. At 100 %, nobody can sign in there."
          action: "`sojourn status` names the app. Name its cache with `sojourn app set NAME --cache PREFIX`, or raise its memory limit or sessions.memory_max."

      - alert: SojournRedisPortMoved
        expr: max by (job) (sojourn_problem{kind="redis_port_moved"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "New settings of a node have broken the Redis URL of apps on its machine."
          action: "`sojourn status` names the apps. Give them the new address, or undo the change of redis.listen."

      - alert: SojournConnectorRefused
        expr: max by (job) (sojourn_problem{kind="connector_refused"}) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "A connector has a token that the cluster does not accept, so its apps reach no node."
          action: "`sojourn status` names its address. Give it the output of `sojourn cluster token --connector`."

      - alert: SojournConnectorLinkMissing
        expr: max by (job) (sojourn_problem{kind="connector_link_missing"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A connector does not reach every voter, so its apps may have no failover."
          action: "`sojourn status` names the machine and the voters. Let it reach their cluster port."

      - alert: SojournCertificateLacksHost
        expr: max by (job) (sojourn_problem{kind="certificate_lacks_host"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A certificate file does not cover a host, so browsers refuse to connect to it."
          action: "`sojourn status` names the host and the nodes. Install a certificate that also names this host."

      - alert: SojournCertificateEnds
        expr: max by (job) (sojourn_problem{kind="certificate_ends"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A TLS certificate expires soon or has expired."
          action: "Renew the certificate, and check why automatic renewal failed. Nodes reload the files within seconds."

      - alert: SojournCertificateNotRenewed
        expr: max by (job) (sojourn_problem{kind="certificate_not_renewed"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A certificate from ACME is in the last sixth of its lifetime, or has expired."
          action: "`sojourn certificate list` shows the host and the last error. Fix the cause, then run `sojourn certificate renew HOST`."

      - alert: SojournCertificateLastDay
        # a short-lived certificate must also be in the last twelfth of its lifetime
        expr: >-
          max by (job, host) (sojourn_acme_certificate_expires_timestamp_seconds) - time() < 86400
          unless max by (job, host) (sojourn_acme_certificate_expires_timestamp_seconds) - time()
          > max by (job, host) (sojourn_acme_certificate_lifetime_seconds) / 12
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "The certificate of {{ $labels.host }} expires within a day, or has expired."
          action: "`sojourn certificate list` shows the last error. Fix the cause, then run `sojourn certificate renew HOST`."

      - alert: SojournCertificateMissing
        expr: max by (job) (sojourn_problem{kind="certificate_missing"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A host has no certificate from ACME, so browsers refuse to connect to it."
          action: "`sojourn certificate list` shows the host and the last error. Check its DNS records and port 443, then run `sojourn certificate renew HOST`."

      - alert: SojournUpstreamUnreachable
        expr: max by (job) (sojourn_problem{kind="upstream_unreachable"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A node cannot connect to the upstream of an app, so its visitors get an error page."
          action: "`sojourn status` names the app and the cause. Start the service, or correct the upstream or proxy.networks."

      - alert: SojournLdapSyncFailed
        expr: max by (job) (sojourn_problem{kind="ldap_sync_failed"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The LDAP directory cannot be read, so people who leave keep their sessions, and directory passwords may not work."
          action: "`sojourn status` names the cause. Fix it, then run `sojourn ldap sync`."

      - alert: SojournLdapSyncHeld
        expr: max by (job) (sojourn_problem{kind="ldap_sync_held"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Some changes from the LDAP directory wait for a confirmation, so people who left may still have access."
          action: "Check the changes with `sojourn ldap sync --dry-run`. Correct the filters, or run `sojourn ldap sync --confirm`."

      - alert: SojournLdapPasswordsUnseen
        expr: max by (job) (sojourn_problem{kind="ldap_passwords_unseen"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The LDAP directory does not show password changes, so a new password does not sign its user out."
          action: "`sojourn status` names the users. In OpenLDAP, load the overlay ppolicy, or let bind_dn read userPassword."

      - alert: SojournLdapGroupMissing
        expr: max by (job) (sojourn_problem{kind="ldap_group_missing"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "An app or an access rule admits a group that the LDAP directory does not have, so its members are refused."
          action: "`sojourn status` names the group and the app. After a rename, admit the new name."

      - alert: SojournLdapUnlinkedLeavers
        expr: max by (job) (sojourn_problem{kind="ldap_unlinked_leavers"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Local accounts are still enabled, although their entries in the LDAP directory are disabled or gone."
          action: "`sojourn status` names them. Disable them, or keep them with `sojourn ldap keep EMAIL`."

      - alert: SojournSignOutsHeld
        expr: max by (job) (sojourn_problem{kind="sign_outs_held"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Many users have lost access to an app, and stay signed in there until an operator confirms."
          action: "`sojourn status` names them. Undo the change, or confirm with `sojourn app sign-out NAME`."

      - alert: SojournRevocationIncomplete
        expr: max by (job) (sojourn_problem{kind="revocation_incomplete"}) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "A revocation could not read all sessions of an app, so its user may still be signed in."
          action: "`sojourn status` names the app. Revoke its unreadable sessions by their handles."

      - alert: SojournBrowserLockedOut
        expr: max by (job) (sojourn_problem{kind="browser_locked_out"}) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "An app keeps signing a user in under a revoked session ID, so these sign-ins are dropped."
          action: "`sojourn status` names the app. The user can delete its cookie; the app should take a new ID at sign-in."

      - alert: SojournWebhookFails
        expr: max by (job) (sojourn_problem{kind="webhook_fails"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The webhook of an app has failed for an hour, so the app may not know of changed and deleted accounts."
          action: "`sojourn status` names the app and the last error. Events are retried for 30 days."

      - alert: SojournProviderFails
        expr: max by (job) (sojourn_problem{kind="provider_fails"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Sign-ins through an identity provider fail."
          action: "`sojourn status` names the provider and the cause."

      - alert: SojournNodeCrashes
        expr: max by (job) (sojourn_problem{kind="node_crashes"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "A node keeps crashing."
          action: "Read its log, and look for a lack of memory in the kernel's log."

      - alert: SojournNodeExpected
        expr: max by (job) (sojourn_problem{kind="node_expected"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A node has started empty, but another cluster expects it."
          action: "Mount its volume, or let it join again."

      - alert: SojournFoundedAlone
        expr: max by (job) (sojourn_problem{kind="founded_alone"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A node has founded an empty cluster, although it was probably meant to join one."
          action: "Replace no further machine. Start the node with an empty data directory and a join token."

      - alert: SojournSeatClaimed
        expr: max by (job) (sojourn_problem{kind="seat_claimed"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Two running nodes have the same name, so the older one is removed at its next outage."
          action: "Let the older node leave, or rename the newer one. `sojourn status` names both."

      - alert: SojournDataTemporary
        expr: max by (job) (sojourn_problem{kind="data_temporary"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A node's data is on no volume, so a deploy or a reboot may discard it."
          action: "Make a backup, mount a persistent volume, and restore there."

      - alert: SojournCommandsRefused
        expr: max by (job) (sojourn_problem{kind="commands_refused"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The Redis port keeps refusing the commands of an app."
          action: "`sojourn status` names the app, the reason and the remedy."

      - alert: SojournScriptsStopped
        expr: max by (job) (sojourn_problem{kind="scripts_stopped"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The Lua scripts of an app keep hitting a limit."
          action: "`sojourn status` names the app and the limit. Give each script less to do."

      # the background job `status` sets sojourn_problem, so it cannot report its own failure there
      - alert: SojournJobFails
        expr: >-
          max by (job) (sojourn_problem{kind=~"job_failing|job_stuck"}) == 1
          or min by (job) (sojourn_job_healthy{name="status"}) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A background job keeps failing, or does not finish."
          action: "`sojourn status` names the job and its node. Read that node's log, and restart the node if the job is stuck."

      - alert: SojournBackupFailed
        expr: max by (job) (sojourn_problem{kind="backup_failed"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A backup failed."
          action: "`sojourn status` shows the cause. Fix it, then run `sojourn backup --now` on that node."

      - alert: SojournBackupMissing
        expr: max by (job) (sojourn_problem{kind="backup_missing"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A backup is more than an hour late, or no node has backup.folder set any more."
          action: "Start the node that `sojourn status` names, or set backup.folder on another one."

      - alert: SojournBackupOld
        expr: max by (job) (sojourn_problem{kind="backup_old"}) == 1
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "The latest backup is more than two days old."
          action: "`sojourn status` shows the cause. Fix it, then run `sojourn backup --now`."

      - alert: SojournBackupNotCopied
        expr: max by (job) (sojourn_problem{kind="backup_not_copied"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Backups are no longer copied off the machine, because the node that now makes them has no backup.command."
          action: "Set backup.command on the node that `sojourn status` names, and restart it. If this is intended, run `sojourn backup --acknowledge`."

      - alert: SojournBackupNotRestored
        expr: max by (job) (sojourn_problem{kind="backup_not_restored"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A node has created an empty cluster, although backup.folder holds backups of another one."
          action: "Mount the node's disk, or restore a backup. If a new cluster is intended, run `sojourn backup --acknowledge`."

      - alert: SojournRestoredCopy
        expr: max by (job) (sojourn_problem{kind="restored_copy"}) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The cluster was restored with another public_url, so it sends no email, webhook or logout token, and makes no backups."
          action: "If it replaces the original cluster, run `sojourn cluster activate`. Leave a copy for testing as it is."

      - alert: SojournMailServerFails
        expr: max by (job) (sojourn_mail_server_failing) == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The SMTP server accepts no email, so nobody can sign up, be invited or recover an account."
          action: "`sojourn status` shows the server's reply. Fix the cause, then send a test email with `sojourn user link EMAIL --mail` to clear the alert."

      - alert: SojournMailsFail
        expr: max by (job) (sojourn_problem{kind="mails_fail"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Emails are being rejected or have been queued for over an hour, so users cannot sign up or recover their accounts."
          action: "/admin shows the SMTP server's reply. `sojourn user link EMAIL --mail` sends a test email."

      - alert: SojournRequestsFail
        expr: sum by (job) (increase(sojourn_http_errors_total[10m])) > 50
        labels:
          severity: warning
        annotations:
          summary: "More than 50 HTTP requests failed in ten minutes."
          action: "Run `sojourn status` on each node, and read the warnings in the log: `journalctl -u sojourn -p warning`."

      - alert: SojournSignInsRefused
        expr: sum by (job) (increase(sojourn_signins_refused_total[10m])) > 100
        labels:
          severity: warning
        annotations:
          summary: "More than 100 sign-ins were refused in ten minutes. Someone may be guessing passwords, or a program may be using an outdated one."
          action: "Find the clients' IP addresses in the log lines `a sign-in was refused` and `too many tries`."

      - alert: SojournLogLinesLost
        expr: sum by (job) (increase(sojourn_log_lines_dropped_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Nodes are dropping log lines because their output is not read fast enough."
          action: "Check the program that collects the log. For example, journald's disk may be full."
