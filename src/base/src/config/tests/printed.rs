//! The complete output of `sojourn config print` with the default settings.

use super::*;

#[test]
fn every_setting_is_printed_with_meaning_and_default() {
    insta::assert_snapshot!(settings_fixture("").print(), @r#"
    # directory for all data of this node (default: "data/node")
    data = "data/node"
    # cluster secret; empty: generated at the first start and stored in the data directory (default: "")
    secret = ""
    # URL at which browsers reach the cluster; if not set, it is derived from web.listen (default: "http://localhost:3000")
    # public_url = "http://localhost:3000"
    # access rules for forward auth: [[access]] with host, path, methods, groups, public, send_groups, factor, max_age, networks, public_networks, exempt, keys, passes, agents, device_tokens, clients, clients_only, closed, sign; a request that no app or rule covers is denied (default: [])
    # access = []
    # external identity providers for SSO: [providers.NAME] with kind (google, microsoft, gitlab, keycloak, github or oidc), issuer, client_id, client_secret, scopes, label, allowed_domains, groups_claim, trust_email, keep_tokens; for a directory: kind (active-directory or ldap), urls, bind_dn, bind_password, base_dn, user_filter, group_filter, id_attribute, username_attribute, allow_plaintext, allow_unseen_password_changes, trust_email (default: {})
    # providers = {}
    # custom account fields, such as a department: [attributes.NAME] with label, claim, type, header, editable (default: {})
    # attributes = {}
    # user groups: [groups.NAME] with description, members (default: {})
    # groups = {}
    # apps: [apps.NAME] with title, description, url, logo, and groups (who has access); for the built-in proxy: upstream, health, upstream_cert, via, strip_path; for OIDC: callbacks, logout_url, post_logout_urls, public, native, preferred_username, groups_claim, may_read_tokens, machine, device; for a backend: users, user_groups, own_form, webhook; for the Redis port: redis, prefixes, may_sign_in, share, cache, cache_dbs, session_prefixes, session_user, sojourn_users; for the last three: secret or secret_file (default: {})
    # apps = {}
    # your own wording for single texts of pages and emails: [texts.NAME] with a key for each language, such as en or de; NAME is the id of the text (default: {})
    # texts = {}

    [web]
    # listen address for HTTP; port 0 selects a free one (default: "127.0.0.1:3000")
    listen = "127.0.0.1:3000"
    # networks of the reverse proxies whose X-Forwarded-* headers are trusted; other clients' are ignored (default: [])
    trusted_proxies = []
    # hosts allowed in return URLs (rd, next) in addition to public_url and apps; include the port unless it is 443; ".example.com" allows all subdomains (default: [])
    redirect_domains = []
    # PEM file with the certificate chain; together with tls_key, it enables TLS on the HTTP port (default: "")
    tls_cert = ""
    # PEM file with the private key of the certificate (default: "")
    tls_key = ""
    # whether the HTTP port uses TLS with certificates that the cluster obtains by ACME, in place of tls_cert and tls_key (default: false)
    acme = false
    # listen address that redirects plain HTTP to HTTPS, usually on port 80; empty: off (default: "")
    redirect_listen = ""
    # session demo page; auto: at /demo if public_url is on localhost, and at / until the first app; true: also at /demo on other hosts; false: off (default: "auto")
    demo = "auto"
    # what services behind a reverse proxy receive in the Remote-User header; username falls back to the id for users without a username (default: "id")
    remote_user = "id"

    [acme]
    # whether you accept the terms of service of the certificate authority; web.acme needs it (default: false)
    accept_terms = false
    # email address at which the certificate authority can contact you (default: "")
    email = ""
    # URL of the ACME directory of the certificate authority; by default, Let's Encrypt (default: "https://acme-v02.api.letsencrypt.org/directory")
    directory = "https://acme-v02.api.letsencrypt.org/directory"
    # domain whose direct subdomains share one wildcard certificate; needs dns_command (default: "")
    wildcard = ""
    # program that sets TXT records for the challenge DNS-01; its arguments are present or cleanup, name, value (default: "")
    dns_command = ""
    # how long dns_command may run (default: "2m")
    dns_timeout = "2m"
    # time after dns_command until all name servers have the record (default: "1m")
    dns_wait = "1m"

    [proxy]
    # networks in which the upstreams of apps may be; empty: the built-in reverse proxy is off (default: [])
    networks = []
    # whether the built-in reverse proxy logs each request, like an access log (default: false)
    log_requests = false
    # whether this node neither serves nor probes the upstreams of apps without via; for edge sites (default: false)
    via_only = false

    [cluster]
    # listen address for traffic between nodes; empty: off, for a single node (default: "127.0.0.1:3001")
    listen = "127.0.0.1:3001"
    # host:port at which other nodes reach this one; empty: the address of cluster.listen (default: "")
    advertise = ""
    # name of this node in commands and status output; empty: the host of cluster.advertise, or the name of this machine. A new node replaces a silent one that has set the same name (default: "")
    name = ""
    # where else to look for the other nodes: to join, or after all their addresses have changed (default: [])
    peers = []
    # whether other nodes may also connect at the HTTPS port, with the same mutual TLS as at cluster.listen (default: false)
    accept_on_https = false
    # whether this node connects to other nodes through outbound.proxy (default: false)
    use_outbound_proxy = false
    # longest round trip between two voters; above 100ms, elections and failover take longer in proportion (default: "100ms")
    round_trip = "100ms"
    # how long any node may still accept a session after it was revoked (default: "1s")
    max_staleness = "1s"
    # how much longer a node keeps accepting sessions while it cannot reach a leader, even revoked ones (default: "0s")
    stale_reads = "0s"
    # how much longer a learner keeps accepting sessions without a leader, if that exceeds cluster.stale_reads (default: "0s")
    edge_stale_reads = "0s"
    # how long a node may be silent before the leader removes it, but at least 10s; 0s: never (default: "0s")
    remove_after = "0s"

    [redis]
    # listen address or Unix socket of the Redis port, where apps store their sessions; auto: 127.0.0.1:3003, only for apps with a namespace, and only while there is one; empty: off (default: "auto")
    listen = "auto"
    # listen address of the Redis Sentinel port, which tells apps which node to use; empty: off (default: "")
    sentinel_listen = ""
    # host:port at which apps reach redis.listen, for the URLs that commands print and for Sentinel; empty: redis.listen, where 0.0.0.0 becomes 127.0.0.1 in URLs and the host of the cluster port for Sentinel (default: "")
    advertise = ""
    # networks of load balancers, which are exempt from the connection limits per IP address (default: [])
    trusted_proxies = []
    # password of the Redis user "default", which can access all keys outside namespaces; empty: if the port accepts only clients on this machine, they need no password until the first app is added (default: "")
    password = ""
    # for how long after an app deletes an Express session a late write is prevented from re-creating it; 0s: off (default: "1m")
    delete_guard = "1m"
    # prefixes of keys that are sessions whatever their value is, outside namespaces (default: [])
    session_prefixes = []
    # fresh: a read sees every write that any node acknowledged before; leased: the same without a round trip, unless a hypervisor stops this machine's clocks; local: a read uses only the data of this node, which may be cluster.max_staleness old (default: "fresh")
    reads = "fresh"
    # PEM file with the certificate chain; together with tls_key, it enables TLS on the Redis port (default: "")
    tls_cert = ""
    # PEM file with the private key of the certificate (default: "")
    tls_key = ""

    [sessions]
    # name of the session cookie; auto: __Host-sojourn with https, __Secure-sojourn with https and a domain, otherwise sojourn (default: "auto")
    cookie = "auto"
    # domain whose hosts all receive the session cookie; empty: only the host of public_url (default: "")
    domain = ""
    # cookie signing secrets: the first one signs, all are accepted; empty: one is generated at the first start (default: [])
    secrets = []
    # idle timeout: an unused session expires after this time, or up to a tenth of it (at most a minute) later; sessions with "remember me" have none (default: "1h")
    idle = "1h"
    # maximum lifetime of a session, even if it is in use (default: "24h")
    lifetime = "24h"
    # maximum lifetime of a session with "remember me", even if it is in use (default: "30d")
    remember = "30d"
    # whether "Stay signed in" is selected unless the user turns it off (default: false)
    remember_by_default = false
    # whether users who sign in at this node stay signed in by default, and have no idle timeout; for edge sites (default: false)
    remember_here = false
    # Redis key prefix of user sessions (default: "sess:")
    prefix = "sess:"
    # maximum number of active sessions per user; one more revokes the oldest (default: 100)
    per_user_max = 100
    # memory limit for sessions and other keys; at the limit, the caches of apps are evicted, and then new keys are refused (default: "512MiB")
    memory_max = "512MiB"

    [users]
    # who can create an account: everyone (open), or people with an invitation (invite, closed); with closed, errors do not mention invitations (default: "open")
    signup = "open"
    # minimum number of characters in a password (default: 8)
    password_min = 8
    # whether users who sign up, or whom an app invites, can access services and apps without an admin's approval (default: false)
    auto_approve = false
    # who must use MFA (TOTP or a passkey): nobody (optional), admins, or all users (required); they must add a second factor before doing anything else (default: "optional")
    mfa = "optional"
    # whether people choose a username when they sign up or accept an invitation; admins can always assign one (default: "off")
    signup_username = "off"
    # maximum number of sign-up and recovery emails in an hour to addresses without an account; further ones are dropped (default: 1000)
    stranger_emails_per_hour = 1000

    [mail]
    # SMTP server for outgoing email: smtps://USER:PASSWORD@HOST, or smtp://… with ?tls=required; empty: off (default: "")
    smtp = ""
    # sender (From address) of outgoing email (default: "")
    from = ""

    [alerts]
    # whether lasting problems of `sojourn status` are reported by email; needs mail.smtp (default: true)
    enabled = true
    # email addresses that get these reports; empty: all admins (default: [])
    recipients = []
    # URL of a monitor that the leader requests each minute, unless an alert is undelivered; empty: off (default: "")
    heartbeat_url = ""
    # whether `sojourn status` reports a data directory on overlayfs or tmpfs (default: true)
    require_volume = true

    [agents]
    # redirect URIs that AI agents may use besides http on loopback; a final * matches one path segment; removing one revokes the agents that used it (default: [])
    callbacks = []
    # whether agents may identify themselves by a client ID metadata document, which nodes fetch from the internet (default: true)
    documents = true

    [activity]
    # how long the audit log keeps an event; 0s: it records nothing, and its events are deleted (default: "365d")
    keep = "365d"
    # size limit of the audit log; at the limit, the oldest events of each kind are deleted (default: "48MiB")
    size = "48MiB"
    # time zone of the admin console and the audit log (default: "UTC")
    time_zone = "UTC"

    [outbound]
    # PEM file with additional CA certificates for outgoing connections, such as to the SMTP server (default: "")
    ca_file = ""
    # HTTP proxy for outgoing HTTPS requests, such as to the CA; upstreams never use it; empty: off (default: "")
    proxy = ""
    # hosts, *.domains and IP ranges that this node reaches without outbound.proxy (default: [])
    no_proxy = []

    [branding]
    # name of your organization, shown on all pages and in emails (default: "Sojourn")
    name = "Sojourn"
    # logo that replaces the name on pages: an SVG, PNG, WebP or JPEG file (default: "")
    logo = ""
    # logo for dark mode; empty: branding.logo on a white background (default: "")
    logo_dark = ""
    # colour of buttons and links; where its contrast is too low, pages use the nearest readable shade (default: "")
    accent = ""
    # support contact, shown in the footer of all pages (default: "")
    support = ""
    # URL of the privacy policy, linked in the footer of all pages (default: "")
    privacy = ""
    # URL of the terms of service, linked in the footer of all pages (default: "")
    terms = ""

    [languages]
    # language of pages and emails for people whose own language is unknown or not offered (default: "en")
    default = "en"
    # languages that pages and emails can have; empty: all (default: [])
    offered = []

    [backup]
    # directory for scheduled backups, which one node makes for the whole cluster; empty: this node makes none (default: "")
    folder = ""
    # times of day for scheduled backups, in UTC (default: ["03:00"])
    at = ["03:00"]
    # number of backups to keep; older ones are deleted (default: 14)
    keep = 14
    # age public keys to encrypt backups for; empty: backups are not encrypted, so anyone who can read them has all the cluster's secrets (default: [])
    recipients = []
    # shell command that copies each new backup elsewhere; "$1" is its path (default: "")
    command = ""

    [metrics]
    # listen address of the Prometheus endpoint; empty: off (default: "127.0.0.1:3002")
    listen = "127.0.0.1:3002"

    [settings]
    # whether cluster-wide settings are read-only in the admin console and the API, so that only commands and configuration files can change them (default: false)
    locked = false
    "#);
}
