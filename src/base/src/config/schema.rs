//! Schema: all settings, and all members of tables such as `[apps.NAME]`, with kind, default and meaning.
//!
//! It is the only source for reading values, for rejecting unknown keys, for forms, and for `config
//! print`. The cluster stores keys as text, so a name never changes.
//!
//! `new` marks a key that the last release does not know. The cluster stores no value for it until a rolling
//! upgrade is complete. The first commit after a release removes the marks.

use std::fmt;

use serde_json::{Value as Json, json};

use super::kind::{Collection, ValueKind};
use crate::backend_rights::UsersRight;
use crate::limits;
use crate::locale::Locale;

/// Prefix of the environment variables.
pub const VARIABLE_PREFIX: &str = "SOJOURN_";

const SECOND: u64 = 1_000;
const LIFETIME_MAX: u64 = limits::SESSION_LIFETIME_MAX.as_secs() * SECOND;

/// Whether a row of the schema has the mark `new`.
macro_rules! is_marked {
    () => {
        false
    };
    (new) => {
        true
    };
}

/// Defines an enum from rows of `Variant = "name" in Place: Kind, default, "meaning";`. `new` may follow the place.
macro_rules! schema {
    (
        $(#[$doc:meta])* enum $type:ident in $place_type:ident;
        $(
            $variant:ident = $name:literal in $place:ident $(($role:ident))? $($mark:ident)?:
            $kind:expr, $default:tt, $meaning:literal;
        )*
    ) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $type {
            $($variant),*
        }

        impl $type {
            pub const ALL: &[Self] = &[$(Self::$variant),*];

            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name),*
                }
            }

            pub fn place(self) -> $place_type {
                match self {
                    $(Self::$variant => $place_type::$place $((AppRole::$role))?),*
                }
            }

            /// Whether the last release does not know it.
            pub fn is_new(self) -> bool {
                const MARKS: &[bool] = &[$(is_marked!($($mark)?)),*];
                MARKS[self as usize]
            }

            pub fn kind(self) -> ValueKind {
                use ValueKind::*;
                match self {
                    $(Self::$variant => $kind),*
                }
            }

            /// `null` if no value means the same as none.
            pub fn default_value(self) -> Json {
                match self {
                    $(Self::$variant => json!($default)),*
                }
            }

            /// One line for operators.
            pub fn meaning(self) -> &'static str {
                match self {
                    $(Self::$variant => $meaning),*
                }
            }
        }

        impl fmt::Display for $type {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.name())
            }
        }
    };
}

/// Where a setting lives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// In the file of one node.
    Machine,
    /// In the cluster. It must not start a program or name a file; logos are stored by their content.
    Cluster,
}

schema! {
    /// A setting, in the order of `config print`. The settings of a section must be adjacent.
    enum Setting in Place;

    Data = "data" in Machine: Path, "data/node",
        "directory for all data of this node";
    Secret = "secret" in Machine: Secret, "",
        "cluster secret; empty: generated at the first start and stored in the data directory";
    PublicUrl = "public_url" in Cluster: Origin, "http://localhost:3000",
        "URL at which browsers reach the cluster; if not set, it is derived from web.listen";
    Access = "access" in Cluster: Rules, [],
        "access rules for forward auth: [[access]] with host, path, methods, groups, public, send_groups, \
         factor, max_age, networks, public_networks, exempt, keys, passes, agents, device_tokens, clients, \
         clients_only, closed, sign; a request that no app or rule covers is denied";
    Providers = "providers" in Cluster: Tables(Collection::Providers), {},
        "external identity providers for SSO: [providers.NAME] with kind (google, microsoft, \
         gitlab, keycloak, github or oidc), issuer, client_id, client_secret, scopes, label, \
         allowed_domains, groups_claim, trust_email, keep_tokens; for a directory: kind (active-directory or ldap), \
         urls, bind_dn, bind_password, base_dn, user_filter, group_filter, id_attribute, username_attribute, \
         allow_plaintext, allow_unseen_password_changes, trust_email";
    Attributes = "attributes" in Cluster: Tables(Collection::Attributes), {},
        "custom account fields, such as a department: [attributes.NAME] with label, claim, type, header, \
         editable";
    Groups = "groups" in Cluster: Tables(Collection::Groups), {},
        "user groups: [groups.NAME] with description, members";
    Apps = "apps" in Cluster: Tables(Collection::Apps), {},
        "apps: [apps.NAME] with title, description, url, logo, and groups (who has access); for the built-in \
         proxy: upstream, health, upstream_cert, via, strip_path; \
         for OIDC: callbacks, logout_url, post_logout_urls, public, native, preferred_username, groups_claim, may_read_tokens, \
         machine, device; for a backend: users, user_groups, own_form, webhook; for the \
         Redis port: redis, prefixes, may_sign_in, share, cache, cache_dbs, session_prefixes, session_user, sojourn_users; for the last three: secret or secret_file";
    Texts = "texts" in Cluster: Tables(Collection::Texts), {},
        "your own wording for single texts of pages and emails: [texts.NAME] with a key for each language, such as \
         en or de; NAME is the id of the text";
    WebListen = "web.listen" in Machine: Address, "127.0.0.1:3000",
        "listen address for HTTP; port 0 selects a free one";
    WebTrustedProxies = "web.trusted_proxies" in Machine: Networks, [],
        "networks of the reverse proxies whose X-Forwarded-* headers are trusted; other clients' are ignored";
    WebRedirectDomains = "web.redirect_domains" in Cluster: Hosts, [],
        "hosts allowed in return URLs (rd, next) in addition to public_url and apps; include the port unless it is \
         443; \".example.com\" allows all subdomains";
    WebTlsCert = "web.tls_cert" in Machine: Path, "",
        "PEM file with the certificate chain; together with tls_key, it enables TLS on the HTTP port";
    WebTlsKey = "web.tls_key" in Machine: Path, "",
        "PEM file with the private key of the certificate";
    WebAcme = "web.acme" in Machine: Boolean, false,
        "whether the HTTP port uses TLS with certificates that the cluster obtains by ACME, in place of tls_cert and \
         tls_key";
    WebRedirectListen = "web.redirect_listen" in Machine: AddressOrOff, "",
        "listen address that redirects plain HTTP to HTTPS, usually on port 80; empty: off";
    WebDemo = "web.demo" in Cluster: BooleanOrAuto, "auto",
        "session demo page; auto: at /demo if public_url is on localhost, and at / until the first app; true: also at \
         /demo on other hosts; false: off";
    WebRemoteUser = "web.remote_user" in Cluster: Choice(&["id", "username"]), "id",
        "what services behind a reverse proxy receive in the Remote-User header; username falls back to the id for \
         users without a username";
    AcmeAcceptTerms = "acme.accept_terms" in Cluster: Boolean, false,
        "whether you accept the terms of service of the certificate authority; web.acme needs it";
    AcmeEmail = "acme.email" in Cluster: EmailOrNone, "",
        "email address at which the certificate authority can contact you";
    AcmeDirectory = "acme.directory" in Cluster: HttpsUrl, "https://acme-v02.api.letsencrypt.org/directory",
        "URL of the ACME directory of the certificate authority; by default, Let's Encrypt";
    AcmeWildcard = "acme.wildcard" in Cluster: DomainOrNone, "",
        "domain whose direct subdomains share one wildcard certificate; needs dns_command";
    AcmeDnsCommand = "acme.dns_command" in Machine: Path, "",
        "program that sets TXT records for the challenge DNS-01; its arguments are present or cleanup, name, value";
    AcmeDnsTimeout = "acme.dns_timeout" in Machine: Duration(SECOND, 600 * SECOND), "2m",
        "how long dns_command may run";
    AcmeDnsWait = "acme.dns_wait" in Machine: Duration(0, 1_200 * SECOND), "1m",
        "time after dns_command until all name servers have the record";
    ProxyNetworks = "proxy.networks" in Machine: Networks, [],
        "networks in which the upstreams of apps may be; empty: the built-in reverse proxy is off";
    ProxyLogRequests = "proxy.log_requests" in Machine: Boolean, false,
        "whether the built-in reverse proxy logs each request, like an access log";
    ProxyViaOnly = "proxy.via_only" in Machine: Boolean, false,
        "whether this node neither serves nor probes the upstreams of apps without via; for edge sites";
    ClusterListen = "cluster.listen" in Machine: AddressOrOff, "127.0.0.1:3001",
        "listen address for traffic between nodes; empty: off, for a single node";
    ClusterAdvertise = "cluster.advertise" in Machine: HostPortOrNone, "",
        "host:port at which other nodes reach this one; empty: the address of cluster.listen";
    ClusterName = "cluster.name" in Machine: NodeNameOrNone, "",
        "name of this node in commands and status output; empty: the host of cluster.advertise, or the name of this \
         machine. A new node replaces a silent one that has set the same name";
    ClusterPeers = "cluster.peers" in Machine: HostPorts, [],
        "where else to look for the other nodes: to join, or after all their addresses have changed";
    ClusterAcceptOnHttps = "cluster.accept_on_https" in Machine: Boolean, false,
        "whether other nodes may also connect at the HTTPS port, with the same mutual TLS as at cluster.listen";
    ClusterUseOutboundProxy = "cluster.use_outbound_proxy" in Machine: Boolean, false,
        "whether this node connects to other nodes through outbound.proxy";
    ClusterRoundTrip = "cluster.round_trip" in Machine: Duration(1, 600), "100ms",
        "longest round trip between two voters; above 100ms, elections and failover take longer in proportion";
    ClusterMaxStaleness = "cluster.max_staleness" in Cluster: Duration(100, 60 * SECOND), "1s",
        "how long any node may still accept a session after it was revoked";
    ClusterStaleReads = "cluster.stale_reads" in Cluster:
        Duration(0, limits::STALE_READS_MAX.as_secs() * SECOND), "0s",
        "how much longer a node keeps accepting sessions while it cannot reach a leader, even revoked ones";
    ClusterEdgeStaleReads = "cluster.edge_stale_reads" in Cluster:
        Duration(0, limits::EDGE_STALE_READS_MAX.as_secs() * SECOND), "0s",
        "how much longer a learner keeps accepting sessions without a leader, if that exceeds cluster.stale_reads";
    ClusterRemoveAfter = "cluster.remove_after" in Cluster: Duration(0, 365 * 86_400 * SECOND), "0s",
        "how long a node may be silent before the leader removes it, but at least 10s; 0s: never";
    RedisListen = "redis.listen" in Machine: AddressOrSocketOrOff, "auto",
        "listen address or Unix socket of the Redis port, where apps store their sessions; auto: 127.0.0.1:3003, \
         only for apps with a namespace, and only while there is one; empty: off";
    RedisSentinelListen = "redis.sentinel_listen" in Machine: AddressOrOff, "",
        "listen address of the Redis Sentinel port, which tells apps which node to use; empty: off";
    RedisAdvertise = "redis.advertise" in Machine: HostPortOrNone, "",
        "host:port at which apps reach redis.listen, for the URLs that commands print and for Sentinel; empty: \
         redis.listen, where 0.0.0.0 becomes 127.0.0.1 in URLs and the host of the cluster port for Sentinel";
    RedisTrustedProxies = "redis.trusted_proxies" in Machine: Networks, [],
        "networks of load balancers, which are exempt from the connection limits per IP address";
    RedisPassword = "redis.password" in Cluster: Password, "",
        "password of the Redis user \"default\", which can access all keys outside namespaces; empty: if the port accepts only \
         clients on this machine, they need no password until the first app is added";
    RedisDeleteGuard = "redis.delete_guard" in Cluster: Duration(0, 3_600 * SECOND), "1m",
        "for how long after an app deletes an Express session a late write is prevented from re-creating it; 0s: off";
    RedisSessionPrefixes = "redis.session_prefixes" in Cluster: Lines, [],
        "prefixes of keys that are sessions whatever their value is, outside namespaces";
    RedisReads = "redis.reads" in Cluster: Choice(&["fresh", "leased", "local"]), "fresh",
        "fresh: a read sees every write that any node acknowledged before; leased: the same without a round trip, \
         unless a hypervisor stops this machine's clocks; local: a read uses only the data \
         of this node, which may be cluster.max_staleness old";
    RedisTlsCert = "redis.tls_cert" in Machine: Path, "",
        "PEM file with the certificate chain; together with tls_key, it enables TLS on the Redis port";
    RedisTlsKey = "redis.tls_key" in Machine: Path, "",
        "PEM file with the private key of the certificate";
    SessionsCookie = "sessions.cookie" in Cluster: CookieName, "auto",
        "name of the session cookie; auto: __Host-sojourn with https, __Secure-sojourn with https and a \
         domain, otherwise sojourn";
    SessionsDomain = "sessions.domain" in Cluster: DomainOrNone, "",
        "domain whose hosts all receive the session cookie; empty: only the host of public_url";
    SessionsSecrets = "sessions.secrets" in Cluster: Secrets, [],
        "cookie signing secrets: the first one signs, all are accepted; empty: one is generated at the first start";
    SessionsIdle = "sessions.idle" in Cluster: Duration(SECOND, LIFETIME_MAX), "1h",
        "idle timeout: an unused session expires after this time, or up to a tenth of it (at most a minute) \
         later; sessions with \"remember me\" have none";
    SessionsLifetime = "sessions.lifetime" in Cluster: Duration(SECOND, LIFETIME_MAX), "24h",
        "maximum lifetime of a session, even if it is in use";
    SessionsRemember = "sessions.remember" in Cluster: Duration(SECOND, LIFETIME_MAX), "30d",
        r#"maximum lifetime of a session with "remember me", even if it is in use"#;
    SessionsRememberByDefault = "sessions.remember_by_default" in Cluster: Boolean, false,
        r#"whether "Stay signed in" is selected unless the user turns it off"#;
    SessionsRememberHere = "sessions.remember_here" in Machine: Boolean, false,
        "whether users who sign in at this node stay signed in by default, and have no idle timeout; for edge sites";
    SessionsPrefix = "sessions.prefix" in Cluster: Prefix, "sess:",
        "Redis key prefix of user sessions";
    SessionsPerUserMax = "sessions.per_user_max" in Cluster: Number(1, 10_000), 100,
        "maximum number of active sessions per user; one more revokes the oldest";
    SessionsMemoryMax = "sessions.memory_max" in Cluster: Size(1 << 20, 1 << 40), "512MiB",
        "memory limit for sessions and other keys; at the limit, the caches of apps are evicted, and then new keys are refused";
    UsersSignup = "users.signup" in Cluster: Choice(&["open", "invite", "closed"]), "open",
        "who can create an account: everyone (open), or people with an invitation (invite, closed); with \
         closed, errors do not mention invitations";
    UsersPasswordMin = "users.password_min" in Cluster: Number(limits::PASSWORD_MIN_FLOOR, 64), 8,
        "minimum number of characters in a password";
    UsersAutoApprove = "users.auto_approve" in Cluster: Boolean, false,
        "whether users who sign up, or whom an app invites, can access services and apps without an admin's approval";
    UsersMfa = "users.mfa" in Cluster: Choice(&["optional", "admins", "required"]), "optional",
        "who must use MFA (TOTP or a passkey): nobody (optional), admins, or all users (required); they must add a \
         second factor before doing anything else";
    UsersSignupUsername = "users.signup_username" in Cluster: Choice(&["off", "optional", "required"]), "off",
        "whether people choose a username when they sign up or accept an invitation; admins can always assign one";
    UsersStrangerEmailsPerHour = "users.stranger_emails_per_hour" in Cluster: Number(1, 100_000), 1_000,
        "maximum number of sign-up and recovery emails in an hour to addresses without an account; further ones are \
         dropped";
    MailSmtp = "mail.smtp" in Cluster: SmtpUrl, "",
        "SMTP server for outgoing email: smtps://USER:PASSWORD@HOST, or smtp://… with ?tls=required; \
         empty: off";
    MailFrom = "mail.from" in Cluster: SenderOrNone, "",
        "sender (From address) of outgoing email";
    AlertsEnabled = "alerts.enabled" in Cluster: Boolean, true,
        "whether lasting problems of `sojourn status` are reported by email; needs mail.smtp";
    AlertsRecipients = "alerts.recipients" in Cluster: List, [],
        "email addresses that get these reports; empty: all admins";
    AlertsHeartbeatUrl = "alerts.heartbeat_url" in Cluster: SecretUrl, "",
        "URL of a monitor that the leader requests each minute, unless an alert is undelivered; empty: off";
    AlertsRequireVolume = "alerts.require_volume" in Machine: Boolean, true,
        "whether `sojourn status` reports a data directory on overlayfs or tmpfs";
    AgentsCallbacks = "agents.callbacks" in Cluster: List, [],
        "redirect URIs that AI agents may use besides http on loopback; a final * matches one path segment; removing \
         one revokes the agents that used it";
    AgentsDocuments = "agents.documents" in Cluster: Boolean, true,
        "whether agents may identify themselves by a client ID metadata document, which nodes fetch from the internet";
    ActivityKeep = "activity.keep" in Cluster: Duration(0, 36_500 * 86_400 * SECOND), "365d",
        "how long the audit log keeps an event; 0s: it records nothing, and its events are deleted";
    ActivitySize = "activity.size" in Cluster: Size(64 << 10, 1 << 30), "48MiB",
        "size limit of the audit log; at the limit, the oldest events of each kind are deleted";
    ActivityTimeZone = "activity.time_zone" in Cluster: TimeZone, "UTC",
        "time zone of the admin console and the audit log";
    OutboundCaFile = "outbound.ca_file" in Machine: Path, "",
        "PEM file with additional CA certificates for outgoing connections, such as to the SMTP server";
    OutboundProxy = "outbound.proxy" in Machine: ProxyUrl, "",
        "HTTP proxy for outgoing HTTPS requests, such as to the CA; upstreams never use it; empty: off";
    OutboundNoProxy = "outbound.no_proxy" in Machine: Hosts, [],
        "hosts, *.domains and IP ranges that this node reaches without outbound.proxy";
    BrandingName = "branding.name" in Cluster: BrandName, "Sojourn",
        "name of your organization, shown on all pages and in emails";
    BrandingLogo = "branding.logo" in Cluster: Logo, "",
        "logo that replaces the name on pages: an SVG, PNG, WebP or JPEG file";
    BrandingLogoDark = "branding.logo_dark" in Cluster: Logo, "",
        "logo for dark mode; empty: branding.logo on a white background";
    BrandingAccent = "branding.accent" in Cluster: ColorOrNone, "",
        "colour of buttons and links; where its contrast is too low, pages use the nearest readable shade";
    BrandingSupport = "branding.support" in Cluster: ContactOrNone, "",
        "support contact, shown in the footer of all pages";
    BrandingPrivacy = "branding.privacy" in Cluster: UrlOrNone, "",
        "URL of the privacy policy, linked in the footer of all pages";
    BrandingTerms = "branding.terms" in Cluster: UrlOrNone, "",
        "URL of the terms of service, linked in the footer of all pages";
    LanguagesDefault = "languages.default" in Cluster: Choice(Locale::TAGS), "en",
        "language of pages and emails for people whose own language is unknown or not offered";
    LanguagesOffered = "languages.offered" in Cluster: Languages, [],
        "languages that pages and emails can have; empty: all";
    BackupFolder = "backup.folder" in Machine: Path, "",
        "directory for scheduled backups, which one node makes for the whole cluster; empty: this node makes none";
    BackupAt = "backup.at" in Machine: TimesOfDay, ["03:00"],
        "times of day for scheduled backups, in UTC";
    BackupKeep = "backup.keep" in Machine: Number(1, 100_000), 14,
        "number of backups to keep; older ones are deleted";
    BackupRecipients = "backup.recipients" in Machine: Recipients, [],
        "age public keys to encrypt backups for; empty: backups are not encrypted, so anyone who can read them has \
         all the cluster's secrets";
    BackupCommand = "backup.command" in Machine: Text, "",
        "shell command that copies each new backup elsewhere; \"$1\" is its path";
    MetricsListen = "metrics.listen" in Machine: AddressOrOff, "127.0.0.1:3002",
        "listen address of the Prometheus endpoint; empty: off";
    Locked = "settings.locked" in Cluster: Boolean, false,
        "whether cluster-wide settings are read-only in the admin console and the API, so that only commands and \
         configuration files can change them";
}

/// The tables that have a member. A member of an app must name its role.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberPlace {
    Providers,
    Attributes,
    Groups,
    Apps(AppRole),
    Texts,
}

/// What a member of `[apps.NAME]` is for. It decides where the cluster stores the value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AppRole {
    /// How users see and find the app.
    Profile,
    /// How the built-in reverse proxy reaches the app.
    Route,
    /// How the app connects as a client of OIDC or of the Redis port.
    Client,
    /// Which of the app's keys are sessions and whose, and which are a cache.
    Sessions,
    /// What the app's backend may do with accounts.
    Backend,
    /// How the app is notified of changed accounts.
    Webhook,
    /// Who may open the app.
    Access,
}

schema! {
    /// A setting within the table of a provider, an attribute, a group, an app or a text.
    enum Member in MemberPlace;

    // no name of a provider's member is the end of another one, so that variables are unambiguous
    ProviderKind = "kind" in Providers:
        Choice(&["oidc", "google", "microsoft", "gitlab", "keycloak", "github", "active-directory", "ldap"]), "oidc",
        "type of the identity provider; oidc: any OpenID Connect issuer; ldap: OpenLDAP, lldap and similar directories";
    ProviderIssuer = "issuer" in Providers: Text, "",
        "issuer URL; empty: the public service of this kind of provider";
    ProviderClientId = "client_id" in Providers: Text, "", "client ID of Sojourn at the provider";
    ProviderSecret = "client_secret" in Providers: ClientSecret, "", "client secret of Sojourn at the provider";
    ProviderScopes = "scopes" in Providers: List, [],
        "scopes to request in addition to those needed for sign-in";
    ProviderLabel = "label" in Providers: Text, "", "name shown on the sign-in button";
    ProviderDomains = "allowed_domains" in Providers: List, [],
        "only email addresses in these domains may sign in; empty: all";
    ProviderGroupsClaim = "groups_claim" in Providers: Text, "",
        "the claim that contains the user's groups; empty: none";
    ProviderTrustEmail = "trust_email" in Providers: Boolean, false,
        "whether to link existing accounts by email address without asking the user to sign in first; only for your \
         organization's own issuer or directory";
    ProviderKeepTokens = "keep_tokens" in Providers: Boolean, false,
        "whether the provider's access token is kept for apps";
    LdapUrls = "urls" in Providers: List, [], "servers of the directory, such as ldaps://dc1.example.com";
    LdapBindDn = "bind_dn" in Providers: Text, "", "account with which Sojourn reads the directory";
    LdapBindPassword = "bind_password" in Providers: ClientSecret, "", "password of bind_dn";
    LdapBaseDn = "base_dn" in Providers: Text, "", "entry below which users and groups are searched";
    LdapUserFilter = "user_filter" in Providers: Text, "",
        "LDAP filter that users must match; empty: all users";
    LdapGroupFilter = "group_filter" in Providers: Text, "",
        "LDAP filter that groups must match; empty: all groups";
    LdapIdAttribute = "id_attribute" in Providers: Text, "",
        "attribute that identifies a user and is never reused; empty: objectGUID or entryUUID";
    LdapUsernameAttribute = "username_attribute" in Providers: Text, "",
        "attribute with the username; empty: sAMAccountName or uid";
    LdapAllowPlaintext = "allow_plaintext" in Providers: Boolean, false,
        "whether urls may begin with ldap://, which sends passwords unencrypted";
    LdapAllowUnseenChanges = "allow_unseen_password_changes" in Providers new: Boolean, false,
        "whether to accept a directory that does not show password changes, so that a new password signs nobody out";
    AttributeLabel = "label" in Attributes: Text, "", "label shown on pages";
    AttributeClaim = "claim" in Attributes: Text, "",
        "OIDC claim in which apps with the profile scope receive the value; empty: none";
    AttributeType = "type" in Attributes: Choice(&["text", "number", "boolean", "list", "json"]), "text",
        "type of the value in the claim; list items are separated by commas";
    AttributeHeader = "header" in Attributes: Text, "",
        "forward auth header that carries the value, such as Remote-Department; empty: none";
    AttributeEditable = "editable" in Attributes: Boolean, false, "whether users can edit their own value";
    GroupDescription = "description" in Groups: Text, "", "what the group is for";
    GroupMembers = "members" in Groups: List, [],
        "email addresses of the members; a user joins once their email address is verified, and removing it here \
         removes them from the group";
    AppTitle = "title" in Apps(Profile): Text, "", "display name of the app";
    AppDescription = "description" in Apps(Profile): Text, "",
        "one-line description, shown below the display name";
    AppUrl = "url" in Apps(Profile): Text, "", "URL at which users open the app";
    AppUpstream = "upstream" in Apps(Route): TextOrList, "",
        "server to which the built-in reverse proxy passes allowed requests, such as http://10.0.0.5:8080, or a list \
         of its instances; empty: none";
    AppHealth = "health" in Apps(Route): Text, "",
        "path that answers 2xx or 3xx when an upstream is ready, such as /healthz; empty: any status is accepted";
    AppUpstreamCert = "upstream_cert" in Apps(Route): TextOrList, [],
        "SHA-256 fingerprints of the only certificates that https upstreams may have; empty: any from a trusted CA";
    AppVia = "via" in Apps(Route): Text, "",
        "name or id of the only node that connects to the upstreams, such as an edge site; empty: every node does";
    AppStripPath = "strip_path" in Apps(Route): Boolean, false,
        "whether the built-in proxy removes the path of url from each request, and sends it in X-Forwarded-Prefix";
    AppLogo = "logo" in Apps(Profile): Logo, "", "an SVG, PNG, WebP or JPEG file";
    AppCallbacks = "callbacks" in Apps(Client): Lines, [],
        "OIDC redirect URIs, where the browser returns after sign-in";
    AppLogoutUrl = "logout_url" in Apps(Client): Text, "",
        "OIDC back-channel logout URL, which Sojourn calls when a session is over";
    AppPostLogoutUrls = "post_logout_urls" in Apps(Client): Lines, null,
        "OIDC post-logout redirect URIs, where the browser returns after sign-out; by default, the app's start page";
    AppPublic = "public" in Apps(Client): Boolean, false,
        "whether this is a public OIDC client without a secret, such as a single-page app";
    AppNative = "native" in Apps(Client): Boolean, false,
        "whether this is a native OIDC client without a secret, such as a desktop or mobile app";
    AppMachine = "machine" in Apps(Client): Boolean, false,
        "whether the app gets tokens for itself (client credentials), for the hosts whose access rules name it in clients";
    AppDevice = "device" in Apps(Client): Boolean, false,
        "whether users can sign in to the app by typing a code in another browser (device flow)";
    AppPreferredUsername = "preferred_username" in Apps(Client): Choice(&["username", "email"]), "username",
        "what the app receives as preferred_username";
    AppGroupsClaim = "groups_claim" in Apps(Client): Choice(&["asked", "always"]), "asked",
        "when the app receives the user's groups: if it asks for them, or always";
    AppMayReadTokens = "may_read_tokens" in Apps(Client): Boolean, false,
        "whether the app may read the access token that the user's identity provider issued";
    AppRedis = "redis" in Apps(Client): Boolean, false,
        "whether the app has a namespace at the Redis port: 16 databases of its own, with any keys";
    AppPrefixes = "prefixes" in Apps(Client): Lines, [],
        "prefixes of the keys that the app may use at the Redis port";
    AppMaySignIn = "may_sign_in" in Apps(Client): Boolean, false,
        "whether the app can sign users in by writing them into a session";
    AppShare = "share" in Apps(Client): Number(1, 100), 50,
        "memory limit of its keys, in percent of sessions.memory_max";
    AppCache = "cache" in Apps(Sessions): Lines, [],
        "prefixes of its keys that are a cache; when memory is short, the oldest strings and hashes there are evicted, \
         including locks, job hashes and sessions that Sojourn does not recognise";
    AppCacheDbs = "cache_dbs" in Apps(Sessions): Databases, [],
        "numbers of the databases in which all its keys are such a cache";
    AppSessionPrefixes = "session_prefixes" in Apps(Sessions): Lines, [],
        "prefixes of its keys that are sessions whatever their value is; most libraries need none";
    AppSessionUser = "session_user" in Apps(Sessions): Lines, [],
        "paths of the user's ID in its sessions, such as account/id; they replace those of its framework, and most \
         apps need none";
    AppSojournUsers = "sojourn_users" in Apps(Sessions): Boolean, false,
        "whether the IDs in the sessions in its namespace are those of Sojourn's users, so that a password reset \
         revokes them";
    AppUsers = "users" in Apps(Backend): Choice(UsersRight::NAMES), "none",
        "what the app's secret may do at /api/v1/users; read: look up all accounts; manage: also create, change and \
         delete plain accounts";
    AppUserGroups = "user_groups" in Apps(Backend): List, [],
        "groups that the app may assign to users; they must not give access to anything but this app";
    AppOwnForm = "own_form" in Apps(Backend): Boolean, false,
        "whether the app relays sign-ins from its own form, and may name the visitor's IP address";
    AppWebhook = "webhook" in Apps(Webhook): Text, "",
        "URL that Sojourn calls when an account is created, changed or deleted; it needs users";
    AppWebhookSecret = "webhook_secret" in Apps(Webhook): Secrets, [],
        "secret that signs the webhooks: whsec_ and 24 to 64 bytes in base64; two during a rotation";
    AppSecret = "secret" in Apps(Client): AppSecret, [], "the app's OIDC client secret or Redis password";
    // an empty value differs from none, so these have no defaults
    AppGroups = "groups" in Apps(Access): List, null,
        "groups that can access the app; empty: every approved user";
    AppFactor = "factor" in Apps(Access): Number(1, 2), null,
        "2: the app requires MFA; 1: it does not, even if the entries around it do";
    AppMaxAge = "max_age" in Apps(Access): Text, null,
        "how recently users must have authenticated, such as 15m; empty: at any time";
    AppNetworks = "networks" in Apps(Access): List, null,
        "networks from which the app can be opened; empty: all";
    AppPublicNetworks = "public_networks" in Apps(Access): List, null,
        "networks from which requests pass without a sign-in";
    AppKeys = "keys" in Apps(Access): Boolean, null, "whether the keys of allowed users pass";
    AppPasses = "passes" in Apps(Access): Boolean, null, "whether the guest links of allowed users pass";
    AppAgents = "agents" in Apps(Access): Boolean, null, "whether the AI agents of allowed users pass";
    AppDeviceTokens = "device_tokens" in Apps(Access): Boolean, null,
        "whether the device flow tokens of allowed users pass";
    AppClients = "clients" in Apps(Access): List, null, "service accounts that pass";
    AppSign = "sign" in Apps(Access): Boolean, null, "whether the app's host receives a signed identity";
    AppWholeHost = "whole_host" in Apps(Access): Boolean, null,
        "whether the app also covers the pages of its host outside its URL";
    AppExempt = "exempt" in Apps(Access) new: List, [],
        "what the app does not take from the entries around it: factor, max_age, networks, or the paths of wildcards";
    AppClosed = "closed" in Apps(Access) new: Boolean, false,
        "whether the app admits nobody; only `sojourn app close` and `sojourn app open` change it";
    TextEnglish = "en" in Texts: Text, "", "the text in English";
    TextGerman = "de" in Texts: Text, "", "the text in German";
    TextSpanish = "es" in Texts: Text, "", "the text in Spanish";
    TextFrench = "fr" in Texts: Text, "", "the text in French";
    TextItalian = "it" in Texts: Text, "", "the text in Italian";
    TextDutch = "nl" in Texts: Text, "", "the text in Dutch";
    TextPolish = "pl" in Texts: Text, "", "the text in Polish";
    TextPortuguese = "pt-BR" in Texts: Text, "", "the text in Portuguese (Brazil)";
    TextTurkish = "tr" in Texts: Text, "", "the text in Turkish";
    TextArabic = "ar" in Texts: Text, "", "the text in Arabic";
    TextJapanese = "ja" in Texts: Text, "", "the text in Japanese";
    TextChinese = "zh-Hans" in Texts: Text, "", "the text in Chinese (Simplified)";
}

impl Setting {
    pub fn all() -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied()
    }

    pub fn find(name: &str) -> Option<Self> {
        Self::all().find(|setting| setting.name() == name)
    }

    pub fn is_shared(self) -> bool {
        self.place() == Place::Cluster
    }

    /// Whether only commands and files can change it. An admin must not be able to erase their traces.
    pub fn is_for_operators(self) -> bool {
        matches!(
            self,
            Self::ActivityKeep | Self::ActivitySize | Self::ActivityTimeZone
        )
    }

    /// Empty for the settings before the first section.
    pub fn section(self) -> &'static str {
        self.name().split_once('.').map_or("", |it| it.0)
    }

    /// Its environment variable, such as `SOJOURN_SESSIONS_IDLE`.
    pub fn variable(self) -> String {
        let name = self.name().replace('.', "_").to_ascii_uppercase();
        format!("{VARIABLE_PREFIX}{name}")
    }
}

impl Member {
    pub fn collection(self) -> Collection {
        match self.place() {
            MemberPlace::Providers => Collection::Providers,
            MemberPlace::Attributes => Collection::Attributes,
            MemberPlace::Groups => Collection::Groups,
            MemberPlace::Apps(_) => Collection::Apps,
            MemberPlace::Texts => Collection::Texts,
        }
    }
}

impl Collection {
    pub fn setting(self) -> Setting {
        match self {
            Self::Providers => Setting::Providers,
            Self::Attributes => Setting::Attributes,
            Self::Groups => Setting::Groups,
            Self::Apps => Setting::Apps,
            Self::Texts => Setting::Texts,
        }
    }

    /// All members that its tables can have.
    pub fn members(self) -> impl Iterator<Item = Member> {
        let all = Member::ALL.iter().copied();
        all.filter(move |member| member.collection() == self)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn settings_of_a_section_stand_together() {
        let mut sections: Vec<&str> = Setting::all().map(Setting::section).collect();
        sections.dedup();
        let unique: BTreeSet<_> = sections.iter().collect();
        assert_eq!(unique.len(), sections.len(), "{sections:?}");
    }

    #[test]
    fn members_for_access_are_aspects_of_rules() {
        for &member in Member::ALL {
            let affects_rules = member.aspect().is_some()
                || matches!(
                    member,
                    Member::AppWholeHost | Member::AppExempt | Member::AppClosed
                );
            let has_role = member.place() == MemberPlace::Apps(AppRole::Access);
            assert_eq!(has_role, affects_rules, "{member:?}");
        }
    }

    #[test]
    fn only_marked_keys_are_new() {
        assert!(Member::LdapAllowUnseenChanges.of("corp").is_new());
        assert!(!Member::LdapAllowPlaintext.of("corp").is_new());
        assert!(!Collection::Providers.of("corp").is_new());
    }

    #[test]
    fn each_setting_has_its_own_variable() {
        let names = Setting::all().flat_map(|it| [it.variable(), it.variable() + "_FILE"]);
        assert_eq!(names.collect::<BTreeSet<_>>().len(), 2 * Setting::ALL.len());
    }
}
