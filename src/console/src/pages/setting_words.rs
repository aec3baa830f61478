//! Setting words: what the console calls each setting and its values.
//!
//! The schema describes settings for the configuration file. Pages never show its keys, JSON or digests.

use serde_json::Value as Json;
use sojourn_base::config::{
    Collection, Config, HIDDEN_VALUE, Member, Setting, ValueKey, ValueKind,
};
use sojourn_base::locale::Locale;

/// The label of a field, and the hint below it.
pub(super) fn describe_field(key: &ValueKey) -> (&'static str, &'static str) {
    match key.member() {
        Some(member) => describe_member(member),
        None => describe_setting(key.setting()),
    }
}

pub(super) fn label(key: &ValueKey) -> &'static str {
    describe_field(key).0
}

#[rustfmt::skip]
fn describe_setting(setting: Setting) -> (&'static str, &'static str) {
    match setting {
        Setting::PublicUrl => ("Public URL", "Where browsers reach this site, such as https://id.example.com."),
        Setting::WebRedirectDomains => ("Other hosts to return to", "Where people may return after signing in, besides your apps. Separate them by commas; .example.com includes all subdomains."),
        Setting::WebDemo => ("Demo page", ""),
        Setting::WebRemoteUser => ("Apps behind a proxy know people by", "People without a username are known by their ID."),
        Setting::AcmeAcceptTerms => ("Accept the terms of service of the certificate authority", "Without this, no certificate is ordered or renewed."),
        Setting::AcmeEmail => ("Contact email address", "The certificate authority may write to it."),
        Setting::AcmeDirectory => ("ACME directory", "The URL of the certificate authority. After a change, all certificates are ordered again."),
        Setting::AcmeWildcard => ("Domain of the wildcard certificate", "Its direct subdomains share one certificate. Every voter needs acme.dns_command in its configuration file."),
        Setting::ClusterMaxStaleness => ("Longest delay between nodes", "How long a node may still accept a revoked session, such as 1s."),
        Setting::ClusterStaleReads => ("Time without a leader", "How much longer a node accepts sessions while it has no leader, even revoked ones."),
        Setting::ClusterEdgeStaleReads => ("Time without a leader at edge sites", "The same for learners, if it is longer. At most 72h."),
        Setting::ClusterRemoveAfter => ("Remove silent nodes after", "Such as 1h. Three voters always remain. 0s turns this off."),
        Setting::RedisPassword => ("Password for all keys", "For the Redis user “default”. Apps have passwords of their own."),
        Setting::RedisDeleteGuard => ("Guard against late writes", "How long a deleted Express session cannot be written again. 0s turns this off."),
        Setting::RedisSessionPrefixes => ("Session prefixes", "For clients without an app: keys that begin with one of these are sessions, whatever their value is. One on each line."),
        Setting::RedisReads => ("Reads return", ""),
        Setting::SessionsCookie => ("Name of the cookie", "If empty, Sojourn chooses the safest name."),
        Setting::SessionsDomain => ("Domain of the cookie", "Leave it empty unless apps read the session themselves, or your proxy cannot give hosts a cookie of their own. With a domain such as example.com, every host below it gets the session cookie, so one compromised app can open all others."),
        Setting::SessionsSecrets => ("Secrets that sign the cookie", "Separate them by commas. The first one signs, and all are accepted."),
        Setting::SessionsIdle => ("Idle timeout", "An unused session expires after this time, such as 30m, 12h or 7d."),
        Setting::SessionsLifetime => ("Lifetime", "A session expires after this time, even if it is in use."),
        Setting::SessionsRemember => ("Lifetime with “remember me”", "Such sessions have no idle timeout."),
        Setting::SessionsPrefix => ("Prefix at the Redis port", "The keys of sessions begin with it."),
        Setting::SessionsRememberByDefault => ("Stay signed in by default", "People can still turn it off when they sign in. Admins and others with a role then never stay signed in."),
        Setting::SessionsPerUserMax => ("Sessions for one person", "One more revokes the oldest."),
        Setting::SessionsMemoryMax => ("Memory limit", "For sessions and the keys of apps, such as 512MiB. At the limit, new ones are refused."),
        Setting::UsersSignup => ("Who can sign up", ""),
        Setting::UsersPasswordMin => ("Shortest password", "In characters."),
        Setting::UsersAutoApprove => ("Approve new accounts automatically", "Everyone who signs up can then open the apps that ask for no group."),
        Setting::UsersMfa => ("Who needs a second factor", "They must add a passkey or an authenticator app before they do anything else."),
        Setting::UsersSignupUsername => ("Username at sign-up", "Admins can always assign one."),
        Setting::MailSmtp => ("Email server", ""),
        Setting::UsersStrangerEmailsPerHour => ("Emails to strangers in an hour", "Further sign-up and recovery emails to addresses without an account are dropped."),
        Setting::MailFrom => ("Sender", ""),
        Setting::AlertsEnabled => ("Report problems by email", "This needs an email server."),
        Setting::AlertsRecipients => ("Recipients", "Email addresses, separated by commas. If empty, all admins."),
        Setting::AlertsHeartbeatUrl => ("Heartbeat URL", "Requested each minute, so that a monitor can report when Sojourn is down."),
        Setting::BrandingName => ("Name", "On all pages and in emails."),
        Setting::BrandingLogo => ("Logo", "It replaces the name on pages."),
        Setting::BrandingLogoDark => ("Logo for dark pages", "Without one, they show the logo on white."),
        Setting::BrandingAccent => ("Colour", "For buttons and links."),
        Setting::BrandingSupport => ("Where people get help", "An email address or a URL."),
        Setting::BrandingPrivacy => ("Privacy policy", "A URL."),
        Setting::BrandingTerms => ("Terms of service", "A URL."),
        Setting::LanguagesDefault => ("Default language", "For people whose own language is unknown or not offered."),
        Setting::LanguagesOffered => ("Offered languages", "They must include the default language. If none is chosen, all are offered."),
        Setting::AgentsCallbacks => ("Allowed callbacks", "Such as https://claude.ai/api/mcp/auth_callback, separated by commas. Agents on people’s own devices need none. Removing one revokes the agents that used it."),
        Setting::AgentsDocuments => ("Fetch metadata documents", "Some agents identify themselves by a URL. Turn this off if the nodes cannot reach the internet."),
        Setting::ActivityKeep => ("Keep events for", ""),
        Setting::ActivitySize => ("Size limit", ""),
        Setting::ActivityTimeZone => ("Time zone", ""),
        Setting::Locked => ("Lock the settings", ""),
        // those of one machine have no page, so operators need their keys
        other => (other.name(), ""),
    }
}

#[rustfmt::skip]
fn describe_member(member: Member) -> (&'static str, &'static str) {
    match member {
        Member::ProviderKind => ("Kind", ""),
        Member::ProviderIssuer => ("Issuer URL", "Leave it empty for the public service of Google, GitHub or GitLab."),
        Member::ProviderClientId => ("Client ID", "From the registration of this site at the provider."),
        Member::ProviderSecret => ("Client secret", ""),
        Member::ProviderScopes => ("Further scopes", "Separate them by commas."),
        Member::ProviderLabel => ("Name on the button", ""),
        Member::ProviderDomains => ("Allowed email domains", "Separate them by commas. If empty, all are allowed."),
        Member::ProviderGroupsClaim => ("Claim with the groups", "If empty, the provider assigns no groups."),
        Member::ProviderTrustEmail => ("Trust its email addresses", "Links existing accounts without a sign-in. Only for your organization’s own provider."),
        Member::ProviderKeepTokens => ("Keep its access tokens", "For apps that may read them."),
        Member::LdapUrls => ("Servers", "Such as ldaps://dc1.example.com. Separate them by commas."),
        Member::LdapBindDn => ("Bind DN", "An account that may read all users and groups."),
        Member::LdapBindPassword => ("Bind password", ""),
        Member::LdapBaseDn => ("Base DN", "The entry above all users and groups, such as dc=example,dc=com."),
        Member::LdapUserFilter => ("User filter", "Such as (department=Sales). If empty, all users get an account."),
        Member::LdapGroupFilter => ("Group filter", "Such as (cn=app-*). If empty, all groups are synced."),
        Member::LdapIdAttribute => ("Attribute with the stable ID", "If empty, objectGUID or entryUUID."),
        Member::LdapUsernameAttribute => ("Attribute with the username", "If empty, sAMAccountName or uid."),
        Member::LdapAllowPlaintext => ("Allow servers without TLS", "Passwords then cross the network unencrypted."),
        Member::LdapAllowUnseenChanges => ("Allow servers that hide password changes", "A new password then leaves the user’s sessions alone."),
        Member::AttributeLabel => ("Label", "What pages call the field."),
        Member::AttributeClaim => ("Claim", "In which apps with OpenID Connect get the value. If empty, they do not."),
        Member::AttributeType => ("Type in the claim", ""),
        Member::AttributeHeader => ("Header", "In which apps behind a proxy get the value, such as Remote-Department."),
        Member::AttributeEditable => ("People can change it", ""),
        Member::GroupDescription => ("Description", ""),
        Member::GroupMembers => ("Listed members", ""),
        Member::AppTitle => ("Name", "As people see it."),
        Member::AppDescription => ("Description", "One line below the name, on people’s start page."),
        Member::AppUrl => ("URL", "Where people open the app, such as https://wiki.example.com."),
        Member::AppUpstream => ("Upstream", "The server to which Sojourn passes allowed requests, such as http://10.0.0.5:8080. Separate several instances by commas. Leave it empty if you have your own reverse proxy."),
        Member::AppHealth => ("Health check path", "A path that answers 2xx or 3xx when an upstream is ready, such as /healthz. Without it, any status is accepted."),
        Member::AppUpstreamCert => ("Pinned certificates", "For https upstreams with self-signed certificates: their SHA-256 fingerprints, separated by commas. Sojourn then accepts no others."),
        Member::AppStripPath => ("Remove the path prefix", "For an app at a path such as /users: the upstream receives /users/7 as /7, and /users in X-Forwarded-Prefix."),
        Member::AppVia => ("Via node", "For an app at one site: the name or ID of the only node that connects to the upstream. If empty, every node connects to it."),
        Member::AppLogo => ("Logo", ""),
        Member::AppCallbacks => ("Callbacks", "The app’s redirect URIs, one on each line. Grafana’s ends with /login/generic_oauth."),
        Member::AppLogoutUrl => ("Back-channel logout URL", "Sojourn calls it when a session is over. Without it, people may stay signed in to the app after you disable them."),
        Member::AppPostLogoutUrls => ("Pages after a sign-out", "One on each line. If empty, the app’s start page."),
        Member::AppPublic => ("Runs in the browser", "A single-page app, which has no secret."),
        Member::AppNative => ("Runs on people’s devices", "A desktop or mobile app, which has no secret."),
        Member::AppMachine => ("Calls other services as itself", "Client credentials. It passes only where an access rule names it."),
        Member::AppDevice => ("People can sign in by typing a code", "The device flow, for programs without a browser. A stranger could send people such a code, so turn it on only if the app needs it."),
        Member::AppPreferredUsername => ("As the username, it gets", ""),
        Member::AppGroupsClaim => ("It gets people’s groups", ""),
        Member::AppMayReadTokens => ("May read the tokens of identity providers", ""),
        Member::AppRedis => ("Has a namespace", "16 Redis databases of its own, in which it can use any key."),
        Member::AppPrefixes => ("Key prefixes", "Instead of a namespace, such as sess: to share Sojourn’s own sign-in. The app can use only keys that begin with one of these. One on each line."),
        Member::AppMaySignIn => ("May sign people in", "By writing them into a session."),
        Member::AppShare => ("Memory limit", "In percent of the session store."),
        Member::AppCache => ("Cache prefixes", "When memory is short, the oldest strings and hashes with these prefixes are evicted. That includes locks, job hashes and sessions that Sojourn does not recognize. One on each line."),
        Member::AppCacheDbs => ("Cache databases", "The numbers of the databases in which all its keys are such a cache, separated by commas."),
        Member::AppSessionPrefixes => ("Session prefixes", "Keys that begin with one of these are sessions, whatever their value is. The common frameworks need none. One on each line."),
        Member::AppSessionUser => ("Where its sessions have the user", "The path of the user’s ID, such as account/id. It replaces those of the app’s framework. Most apps need none. One on each line."),
        Member::AppSojournUsers => ("Its users are those of Sojourn", "For a namespace: a session with the ID of an account appears on that account’s page, and a password reset revokes it."),
        Member::AppUsers => ("Its backend’s access to accounts", "With the app’s secret, at /api/v1/users. Plain accounts have no role, expiry date, LDAP link or other groups than those below."),
        Member::AppUserGroups => ("Groups that it may assign", "They must not give access to anything but this app."),
        Member::AppOwnForm => ("Has its own sign-in form", "Its backend relays people’s passwords, and names their IP addresses for the rate limits."),
        Member::AppWebhook => ("Webhook URL", "Sojourn calls it when an account is created, changed or deleted. The backend needs access to accounts."),
        Member::AppWebhookSecret => ("Webhook secret", ""),
        Member::AppSecret => ("Secret", ""),
        Member::AppGroups => ("Who may open it", ""),
        Member::AppFactor => ("Required factors", ""),
        Member::AppMaxAge => ("Authenticated within", ""),
        Member::AppNetworks => ("Only from these networks", ""),
        Member::AppPublicNetworks => ("No sign-in from these networks", ""),
        Member::AppKeys => ("Keys", ""),
        Member::AppPasses => ("Guest links", ""),
        Member::AppAgents => ("AI agents", ""),
        Member::AppDeviceTokens => ("Device tokens", ""),
        Member::AppClients => ("Service accounts", ""),
        Member::AppSign => ("Signed identity", ""),
        Member::AppWholeHost => ("It has its whole host", ""),
        Member::AppExempt => ("Exemptions", ""),
        Member::AppClosed => ("Closed", ""),
        Member::TextEnglish | Member::TextGerman | Member::TextSpanish | Member::TextFrench | Member::TextItalian
        | Member::TextDutch | Member::TextPolish | Member::TextPortuguese | Member::TextTurkish | Member::TextArabic
        | Member::TextJapanese | Member::TextChinese => (name_language(member.name()), ""),
    }
}

/// What the form of an access rule calls the member with this name.
pub(super) fn rule_label(member: &str) -> Option<&'static str> {
    Some(match member {
        "public" => "Anyone, without a sign-in",
        "clients_only" => "No person, only the service accounts",
        "closed" => "Nobody",
        "clients" => "Service accounts",
        "factor" => "Require a second factor",
        "max_age" => "Ask to authenticate again after",
        "networks" => "Only from these networks",
        "public_networks" => "Without a sign-in from these networks",
        "keys" => "Accept these people’s keys",
        "passes" => "Accept their guest links",
        "agents" => "Accept the AI agents",
        "device_tokens" => "Accept their command-line tools",
        "sign" => "Send a signed identity",
        "send_groups" => "Groups that the service learns of",
        _ => return None,
    })
}

fn name_language(tag: &str) -> &str {
    Locale::from_tag(tag).map_or(tag, |locale| locale.english_name())
}

/// What one of the choices of a setting is called.
pub(super) fn describe_choice<'a>(key: &ValueKey, choice: &'a str) -> &'a str {
    match (key.setting(), choice) {
        (Setting::WebDemo, "auto") => "Only on localhost",
        (Setting::WebDemo, "true") => "Shown",
        (Setting::WebDemo, "false") => "Hidden",
        (Setting::WebRemoteUser, "id") => "Their ID",
        (Setting::WebRemoteUser | Setting::Apps, "username") => "Their username",
        (Setting::RedisReads, "fresh") => "The newest write of any node",
        (Setting::RedisReads, "leased") => {
            "The newest write, faster on virtual machines whose clocks never stop"
        }
        (Setting::RedisReads, "local") => "What this node has, which may be older",
        (Setting::UsersSignup, "open") => "Anyone",
        (Setting::UsersSignup, "invite") => "Only people with an invitation",
        (Setting::UsersSignup, "closed") => "Only invited people, and pages do not say so",
        (Setting::UsersMfa, "optional") => "Nobody",
        (Setting::UsersMfa, "admins") => "Admins and others with a role",
        (Setting::UsersMfa, "required") => "Everyone",
        (Setting::UsersSignupUsername, "off") => "Not asked",
        (Setting::UsersSignupUsername, "optional") => "Optional",
        (Setting::UsersSignupUsername, "required") => "Required",
        (Setting::Providers, "oidc") => "Any with OpenID Connect",
        (Setting::Providers, "google") => "Google",
        (Setting::Providers, "microsoft") => "Microsoft",
        (Setting::Providers, "gitlab") => "GitLab",
        (Setting::Providers, "keycloak") => "Keycloak",
        (Setting::Providers, "github") => "GitHub",
        (Setting::Providers, "active-directory") => "Active Directory",
        (Setting::Providers, "ldap") => "OpenLDAP, lldap or similar",
        (Setting::Attributes, "text") => "Text",
        (Setting::Attributes, "number") => "Number",
        (Setting::Attributes, "boolean") => "Yes or no",
        (Setting::Attributes, "list") => "List, separated by commas",
        (Setting::Attributes, "json") => "JSON",
        (Setting::Apps, "email") => "Their email address",
        (Setting::Apps, "asked") => "If it asks for them",
        (Setting::Apps, "always") => "Always",
        (Setting::Apps, "none") => "No access",
        (Setting::Apps, "read") => "Read all accounts",
        (Setting::Apps, "manage") => "Read all, and manage plain accounts",
        (Setting::LanguagesDefault | Setting::LanguagesOffered, tag) => name_language(tag),
        _ => choice,
    }
}

/// A value as it stands in a field. `separator` is for lists.
pub(super) fn to_text(key: &ValueKey, value: &Json, separator: &str) -> String {
    match value {
        Json::Null => String::new(),
        _ if key.kind() == ValueKind::CookieName && *value == key.default_value() => String::new(),
        Json::String(text) => text.clone(),
        Json::Array(items) => {
            let texts = items.iter().map(|item| to_text(key, item, separator));
            let texts: Vec<String> = texts.collect();
            texts.join(separator)
        }
        Json::Bool(_) | Json::Number(_) | Json::Object(_) => value.to_string(),
    }
}

/// A value for people to read; empty if there is none.
pub(super) fn show_value(key: &ValueKey, value: &Json) -> String {
    let text = to_text(key, value, ", ");
    let shown = match key.kind() {
        kind if kind.is_secret() && text == HIDDEN_VALUE => "Stored",
        kind if kind.is_secret() => "",
        ValueKind::CookieName if text.is_empty() => "Chosen by Sojourn",
        ValueKind::Languages if text.is_empty() => "All",
        ValueKind::Logo if !text.is_empty() => "An image",
        ValueKind::Boolean if *value == true => "Yes",
        ValueKind::Boolean => "No",
        ValueKind::Choice(_) | ValueKind::BooleanOrAuto => describe_choice(key, &text),
        _ => &text,
    };
    shown.to_owned()
}

/// What people call the app with this name.
pub(super) fn app_title<'a>(config: &'a Config, name: &'a str) -> &'a str {
    let app = config.apps.iter().find(|app| app.name == name);
    let title = app.map(|app| app.title.as_str());
    title.filter(|title| !title.is_empty()).unwrap_or(name)
}

pub(super) fn noun_of(collection: Collection) -> &'static str {
    match collection {
        Collection::Providers => "identity provider",
        Collection::Attributes => "attribute",
        Collection::Groups => "group",
        Collection::Apps => "app",
        Collection::Texts => "edited text",
    }
}

/// What a key is called within a sentence.
pub(super) fn name_key(key: &ValueKey) -> String {
    match key {
        ValueKey::Setting(setting) if !setting.is_shared() => setting.to_string(),
        ValueKey::Setting(_) | ValueKey::Member(..) => format!("“{}”", label(key)),
        ValueKey::Rule(target) => format!("the rule for {target}"),
        ValueKey::Table(collection, name) => format!("the {} {name}", noun_of(*collection)),
    }
}

/// "a", "a or b", "a, b or c".
pub(super) fn join_words(words: &[impl AsRef<str>], conjunction: &str) -> String {
    let words: Vec<&str> = words.iter().map(AsRef::as_ref).collect();
    match words.split_last() {
        Some((last, others)) if !others.is_empty() => {
            format!("{} {conjunction} {last}", others.join(", "))
        }
        _ => words.concat(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_setting_and_choice_has_words() {
        let members = Member::ALL.iter().map(|member| member.of("x"));
        for key in ValueKey::all_settings().chain(members) {
            assert_ne!(label(&key), key.field());
            if let ValueKind::Choice(choices) = key.kind() {
                for choice in choices {
                    assert_ne!(describe_choice(&key, choice), *choice, "{key}");
                }
            }
        }
    }
}
