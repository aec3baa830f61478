//! Providers: accounts elsewhere with which people sign in, such as Google or a company's own
//! issuer.
//!
//! Each has a table `[providers.NAME]`. Environment variables can set the same values:
//! `SOJOURN_PROVIDERS_NAME_CLIENT_SECRET`. The name is part of the URL `/auth/NAME`, and the groups
//! that the provider gives to users begin with it.

use hyper::Uri;

use crate::config::kind::Collection;
use crate::config::load::table_reader::TableReader;
use crate::config::parse::origin::{check_host_name, parse_server_url};
use crate::config::parse::secret::Secret;
use crate::config::schema::Member;

/// Most characters of a provider's name and of its label.
const NAME_CHARS_MAX: usize = 32;
const LABEL_CHARS_MAX: usize = 40;

/// Names that are the ends of other URLs below `/auth/`.
const RESERVED_NAMES: [&str; 1] = ["link"];

/// What a provider speaks, and which of its e-mail addresses are trusted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProviderKind {
    /// Any issuer of OpenID Connect.
    Oidc,
    Google,
    Microsoft,
    Gitlab,
    Keycloak,
    /// OAuth 2.0 and GitHub's own API.
    Github,
}

/// A provider from the settings.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderConfig {
    pub name: String,
    pub kind: ProviderKind,
    /// URL of the issuer.
    pub issuer: String,
    pub client_id: String,
    pub client_secret: Secret,
    /// Scopes that are requested besides those that a sign-in needs.
    pub scopes: Vec<String>,
    /// The name on buttons.
    pub label: String,
    /// In lower case; empty: all accounts may sign in.
    pub allowed_domains: Vec<String>,
    /// The claim that contains the user's groups; empty: none.
    pub groups_claim: String,
    /// Whether the issuer is the company's own. Then a verified address links accounts without a
    /// sign-in, and an unverified one is enough for a new account.
    pub trust_email: bool,
    /// Whether the provider's access token is kept for services.
    pub keep_tokens: bool,
}

impl ProviderKind {
    const NAMES: [(&'static str, Self); 6] = [
        ("oidc", Self::Oidc),
        ("google", Self::Google),
        ("microsoft", Self::Microsoft),
        ("gitlab", Self::Gitlab),
        ("keycloak", Self::Keycloak),
        ("github", Self::Github),
    ];

    /// The issuer of the public service; `None` if there is none.
    fn public_issuer(self) -> Option<&'static str> {
        match self {
            Self::Google => Some("https://accounts.google.com"),
            Self::Microsoft => Some("https://login.microsoftonline.com/common/v2.0"),
            Self::Gitlab => Some("https://gitlab.com"),
            Self::Github => Some("https://github.com"),
            Self::Oidc | Self::Keycloak => None,
        }
    }

    /// The name that people know; `None` if they know the company's own name for it.
    fn default_label(self) -> Option<&'static str> {
        match self {
            Self::Google => Some("Google"),
            Self::Microsoft => Some("Microsoft"),
            Self::Gitlab => Some("GitLab"),
            Self::Github => Some("GitHub"),
            Self::Oidc | Self::Keycloak => None,
        }
    }
}

/// `None` if the table has a problem, or is a directory.
pub(crate) fn read_provider(table: &mut TableReader<'_, '_>) -> Option<ProviderConfig> {
    let problems_before = table.settings.problems.len();
    let word = table.choice(Member::ProviderKind);
    let (_, kind) = ProviderKind::NAMES.into_iter().find(|it| it.0 == word)?;
    check_name(table);
    let mut members = Collection::Providers.members();
    if let Some(member) = members.find(|it| it.is_only_for_ldap() && table.get(*it).is_some()) {
        let hint = "write kind = \"active-directory\" or kind = \"ldap\"";
        table.refuse(member, "is only for a directory", hint);
        return None;
    }
    let label = table.line(Member::ProviderLabel, LABEL_CHARS_MAX);
    let default_label = || kind.default_label().unwrap_or(table.name).to_owned();
    let provider = ProviderConfig {
        name: table.name.to_owned(),
        kind,
        label: if label.is_empty() {
            default_label()
        } else {
            label
        },
        issuer: read_issuer(table, kind),
        client_id: read_required(table, Member::ProviderClientId),
        client_secret: Secret::new(read_required(table, Member::ProviderSecret)),
        scopes: read_scopes(table),
        allowed_domains: read_domains(table),
        groups_claim: table.text(Member::ProviderGroupsClaim),
        trust_email: table.flag(Member::ProviderTrustEmail),
        keep_tokens: table.flag(Member::ProviderKeepTokens),
    };
    if kind == ProviderKind::Github && !provider.groups_claim.is_empty() {
        let hint = "remove it: GitHub does not name a user's groups";
        table.refuse(Member::ProviderGroupsClaim, "has no effect", hint);
    }
    if let Some(hint) = find_reason_for_distrust(&provider).filter(|_| provider.trust_email) {
        table.refuse(
            Member::ProviderTrustEmail,
            "is only for a company's own issuer",
            hint,
        );
    }
    (table.settings.problems.len() == problems_before).then_some(provider)
}

pub(super) fn check_name(table: &mut TableReader<'_, '_>) {
    let name = table.name;
    let is_allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    let is_valid = name.bytes().all(is_allowed)
        && name.len() <= NAME_CHARS_MAX
        && check_host_name(name).is_ok();
    if !is_valid || RESERVED_NAMES.contains(&name) {
        table.refuse_name(format!(
            "use up to {NAME_CHARS_MAX} lower-case letters, digits and -, for the URL /auth/NAME"
        ));
    }
}

fn read_issuer(table: &mut TableReader<'_, '_>, kind: ProviderKind) -> String {
    let text = table.text(Member::ProviderIssuer);
    if let Some(issuer) = kind.public_issuer().filter(|_| text.is_empty()) {
        return issuer.to_owned();
    }
    let (why, hint) = match parse_server_url(&text) {
        _ if text.is_empty() => ("is missing", suggest_issuer(table.name, kind)),
        Err(hint) => ("cannot be used", hint),
        Ok(_) if text.contains(['?', '#']) => ("cannot be used", "remove ? and #".into()),
        // with the rules of `oidc`, forged addresses would be trusted
        Ok(url) => match find_public_service(&url) {
            Some((name, its_kind)) if its_kind != kind => {
                ("needs another kind", format!("write kind = \"{name}\""))
            }
            _ => return text,
        },
    };
    table.refuse(Member::ProviderIssuer, why, hint);
    text
}

fn find_public_service(url: &Uri) -> Option<(&'static str, ProviderKind)> {
    ProviderKind::NAMES.into_iter().find(|(_, kind)| {
        let public = kind.public_issuer().and_then(|it| it.parse::<Uri>().ok());
        public.is_some_and(|public| public.host() == url.host())
    })
}

fn suggest_issuer(name: &str, kind: ProviderKind) -> String {
    let mut kinds = ProviderKind::NAMES.into_iter();
    let is_public_service = kinds.any(|it| it.0 == name && it.1.public_issuer().is_some());
    match kind {
        ProviderKind::Oidc if is_public_service => {
            format!("write kind = \"{name}\", or the URL of the issuer")
        }
        ProviderKind::Keycloak => {
            "write the URL of the realm: \"https://id.example.com/realms/NAME\"".into()
        }
        _ => "write the URL of the issuer: \"https://id.example.com\"".into(),
    }
}

fn read_scopes(table: &mut TableReader<'_, '_>) -> Vec<String> {
    let scopes = table.texts(Member::ProviderScopes);
    // RFC 6749, section 3.3
    let is_allowed = |b: u8| b.is_ascii_graphic() && b != b'"' && b != b'\\';
    if !scopes.iter().all(|scope| scope.bytes().all(is_allowed)) {
        let hint = "write each scope as a text of its own";
        table.refuse(Member::ProviderScopes, "is not a list of scopes", hint);
    }
    scopes
}

fn read_domains(table: &mut TableReader<'_, '_>) -> Vec<String> {
    let mut domains = table.texts(Member::ProviderDomains);
    domains.iter_mut().for_each(|it| it.make_ascii_lowercase());
    if !domains.iter().all(|domain| check_host_name(domain).is_ok()) {
        let hint = "write the part of the addresses after the @: [\"example.com\"]";
        table.refuse(Member::ProviderDomains, "is not a list of domains", hint);
    }
    domains
}

/// Anyone can get an account at a public provider, and some providers let strangers choose their
/// address. Returns what to do instead of `trust_email`.
fn find_reason_for_distrust(provider: &ProviderConfig) -> Option<&'static str> {
    let issuer = provider.issuer.as_str();
    let tenants = ["/common/", "/organizations/", "/consumers/"];
    match provider.kind {
        ProviderKind::Google if provider.allowed_domains.is_empty() => {
            Some("also set allowed_domains")
        }
        ProviderKind::Microsoft if tenants.iter().any(|all| issuer.contains(all)) => Some(
            "name the company's tenant: issuer = \"https://login.microsoftonline.com/TENANT/v2.0\"",
        ),
        ProviderKind::Gitlab | ProviderKind::Github
            if Some(issuer.trim_end_matches('/')) == provider.kind.public_issuer() =>
        {
            Some("remove it: people then sign in here once to connect their account")
        }
        _ => None,
    }
}

fn read_required(table: &mut TableReader<'_, '_>, member: Member) -> String {
    if table.get(member).is_none_or(|value| value == "") {
        let hint = format!(
            "register this site at the provider: the redirect URL is your public_url with /auth/{}/callback",
            table.name
        );
        table.refuse(member, "is missing", hint);
    }
    table.text(member)
}

#[cfg(any(test, feature = "test-helpers"))]
impl ProviderConfig {
    /// The provider `corp`, with only the settings that all need.
    pub fn for_tests(kind: ProviderKind, issuer: &str) -> Self {
        Self {
            name: "corp".into(),
            kind,
            issuer: issuer.into(),
            client_id: "sojourn".into(),
            client_secret: Secret::new("a secret: ä"),
            scopes: Vec::new(),
            label: "Corp".into(),
            allowed_domains: Vec::new(),
            groups_claim: "groups".into(),
            trust_email: false,
            keep_tokens: false,
        }
    }
}
