//! Providers: accounts elsewhere with which people sign in, such as Google or a company's own
//! issuer.
//!
//! Each has a table `[providers.NAME]`. Environment variables can set the same values:
//! `SOJOURN_PROVIDERS_NAME_CLIENT_SECRET`. The name is part of the URL `/auth/NAME`, and the groups
//! that the provider gives to users begin with it.

use figment::value::{Dict, Value};
use hyper::Uri;

use super::member::{Member, ValueKind, names_of};
use super::origin::{check_host_name, is_local_host};
use super::problem::{SettingsProblem, hide_unusual_names, hide_url_credentials};
use super::schema::{self, SettingKind};
use super::secret::Secret;
use super::value::{parse_text_value, value_to_toml};
use crate::limits;

/// The key of the client secret, which is never printed.
pub(super) const SECRET_KEY: &str = "client_secret";

/// The values of a provider. No name is the end of another one, so that variables are unambiguous.
pub(super) const MEMBERS: [Member; 10] = [
    Member::new(
        "kind",
        ValueKind::Choice(&[
            "oidc",
            "google",
            "microsoft",
            "gitlab",
            "keycloak",
            "github",
        ]),
        "what the provider speaks; oidc: any issuer of OpenID Connect",
    )
    .with_default(r#""oidc""#),
    Member::new(
        "issuer",
        ValueKind::Text,
        "URL of the issuer; empty: the public service of this kind",
    ),
    Member::new(
        "client_id",
        ValueKind::Text,
        "under which Sojourn is registered there",
    ),
    Member::new(
        SECRET_KEY,
        ValueKind::Secret,
        "the secret of that registration",
    ),
    Member::new(
        "scopes",
        ValueKind::List,
        "scopes besides those that a sign-in needs",
    ),
    Member::new("label", ValueKind::Text, "the name on buttons"),
    Member::new(
        "allowed_domains",
        ValueKind::List,
        "only addresses of these domains may sign in; empty: all",
    ),
    Member::new(
        "groups_claim",
        ValueKind::Text,
        "the claim that contains the user's groups; empty: none",
    ),
    Member::new(
        "trust_email",
        ValueKind::Flag,
        "whether this is the company's own issuer, whose addresses connect accounts without a sign-in",
    ),
    Member::new(
        "keep_tokens",
        ValueKind::Flag,
        "whether the provider's access token is kept for apps",
    ),
];
const KEYS: [&str; 10] = names_of(&MEMBERS);

const VARIABLE_PREFIX: &str = "SOJOURN_PROVIDERS_";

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

/// Checks the URL of another server: https, or http if the server is on this machine, for tests and
/// development.
///
/// # Errors
/// What to write instead.
pub fn parse_server_url(text: &str) -> Result<Uri, String> {
    if text.len() > limits::PROVIDER_URL_BYTES_MAX {
        return Err(format!(
            "use a URL of at most {} characters",
            limits::PROVIDER_URL_BYTES_MAX
        ));
    }
    let uri: Uri = text
        .parse()
        .map_err(|_| "write a URL such as \"https://id.example.com\"".to_owned())?;
    let authority = uri
        .authority()
        .filter(|authority| !authority.host().is_empty());
    match (uri.scheme_str(), authority) {
        (Some("https" | "http"), Some(authority)) if authority.as_str().contains('@') => {
            Err("remove the user name".into())
        }
        (Some("https"), Some(_)) => Ok(uri),
        (Some("http"), Some(authority)) if is_local_host(authority.host()) => Ok(uri),
        (Some("http"), Some(_)) => Err("use https: http is allowed only on this machine".into()),
        _ => Err("begin it with https://".into()),
    }
}

/// Whether a URL that [`parse_server_url`] accepted names this machine.
pub fn is_local_url(url: &Uri) -> bool {
    url.host().is_some_and(is_local_host)
}

/// The provider's key that an environment variable sets, if it sets one.
pub(super) fn find_variable_key(name: &str) -> Option<&'static str> {
    split_variable(name).map(|(_, key)| key)
}

/// The name and the key in a variable: `SOJOURN_PROVIDERS_MY_SSO_CLIENT_ID` sets `client_id` of
/// `my-sso`.
fn split_variable(name: &str) -> Option<(String, &'static str)> {
    let rest = name.strip_prefix(VARIABLE_PREFIX)?.to_ascii_lowercase();
    KEYS.into_iter().find_map(|key| {
        let provider = rest.strip_suffix(key)?.strip_suffix('_')?;
        (!provider.is_empty()).then(|| (provider.replace('_', "-"), key))
    })
}

/// The value of `providers` that contains only what this variable sets.
pub(super) fn parse_variable(name: &str, text: &str) -> Value {
    let Some((provider, key)) = split_variable(name) else {
        return Dict::new().into();
    };
    let kind = match key {
        "scopes" | "allowed_domains" => SettingKind::Hosts,
        "trust_email" | "keep_tokens" => SettingKind::Boolean,
        _ => SettingKind::Text,
    };
    let table = Dict::from([(key.to_owned(), parse_text_value(kind, text))]);
    Dict::from([(provider, table.into())]).into()
}

/// Parses the value of `providers`, and returns the valid ones and all problems. `source_of` names
/// the source of a value.
pub(super) fn parse_providers(
    value: &Value,
    source_of: &dyn Fn(&str) -> String,
) -> (Vec<ProviderConfig>, Vec<SettingsProblem>) {
    const HINT: &str = "write [providers.google] and, below it, kind = \"google\"";
    let mut providers = Vec::new();
    let mut problems = Vec::new();
    let Some(tables) = value.as_dict() else {
        let message = format!("providers (from {}) is not a table", source_of("providers"));
        return (providers, vec![SettingsProblem::new(message, HINT)]);
    };
    for (name, value) in tables {
        let Some(members) = value.as_dict() else {
            let path = format!("providers.{name}");
            problems.push(SettingsProblem::new(
                format!("{path} (from {}) is not a table", source_of(&path)),
                HINT,
            ));
            continue;
        };
        let mut table = ProviderTable {
            name,
            members,
            source_of,
            problems: Vec::new(),
        };
        let provider = table.read();
        if table.problems.is_empty() {
            providers.push(provider);
        }
        problems.append(&mut table.problems);
    }
    (providers, problems)
}

/// Reads the table of one provider and collects its problems.
struct ProviderTable<'a> {
    name: &'a str,
    members: &'a Dict,
    source_of: &'a dyn Fn(&str) -> String,
    problems: Vec<SettingsProblem>,
}

impl ProviderTable<'_> {
    fn read(&mut self) -> ProviderConfig {
        self.check_name();
        self.check_keys();
        let kind = self.read_kind();
        let provider = ProviderConfig {
            name: self.name.to_owned(),
            kind,
            issuer: self.read_issuer(kind),
            client_id: self.read_required("client_id"),
            client_secret: Secret::new(self.read_required(SECRET_KEY)),
            scopes: self.read_scopes(),
            label: self.read_label(kind),
            allowed_domains: self.read_domains(),
            groups_claim: self.read_text("groups_claim"),
            trust_email: self.read_flag("trust_email"),
            keep_tokens: self.read_flag("keep_tokens"),
        };
        if kind == ProviderKind::Github && !provider.groups_claim.is_empty() {
            self.refuse(
                "groups_claim",
                "has no effect",
                "remove it: GitHub does not name a user's groups",
            );
        }
        self.check_trust(&provider);
        provider
    }

    /// Reports a value, or that it is missing.
    fn refuse(&mut self, key: &str, why: &str, hint: impl Into<String>) {
        let path = format!("providers.{}.{key}", self.name);
        let value = match self.members.get(key) {
            None => String::new(),
            Some(_) if key == SECRET_KEY => format!(" (from {})", (self.source_of)(&path)),
            Some(value) => {
                format!(
                    " = {} (from {})",
                    hide_url_credentials(&value_to_toml(value)),
                    (self.source_of)(&path)
                )
            }
        };
        self.problems
            .push(SettingsProblem::new(format!("{path}{value} {why}"), hint));
    }

    fn check_name(&mut self) {
        let name = self.name;
        let is_valid = name
            .bytes()
            .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-')
            && name.len() <= NAME_CHARS_MAX
            && check_host_name(name).is_ok();
        if !is_valid || RESERVED_NAMES.contains(&name) {
            let hint = format!(
                "use up to {NAME_CHARS_MAX} lower-case letters, digits and -, for the URL /auth/NAME"
            );
            self.problems.push(SettingsProblem::new(
                format!("providers.{name}: the name cannot be used"),
                hint,
            ));
        }
    }

    fn check_keys(&mut self) {
        for key in self
            .members
            .keys()
            .filter(|key| !KEYS.contains(&key.as_str()))
        {
            let known = format!("the settings of a provider are {}", KEYS.join(", "));
            let hint = match schema::closest_match(key, KEYS.into_iter()) {
                Some(similar) => format!("did you mean {similar}? {known}"),
                None => known,
            };
            // without the value, which may be a secret
            let path = format!("providers.{}.{key}", self.name);
            let shown = hide_unusual_names(key);
            let message = format!(
                "unknown setting providers.{}.{shown} (from {})",
                self.name,
                (self.source_of)(&path)
            );
            self.problems.push(SettingsProblem::new(message, hint));
        }
    }

    fn read_kind(&mut self) -> ProviderKind {
        let names = || ProviderKind::NAMES.into_iter().map(|(name, _)| name);
        let text = self.read_text("kind");
        if text.is_empty() {
            return ProviderKind::Oidc;
        }
        if let Some((_, kind)) = ProviderKind::NAMES
            .into_iter()
            .find(|(name, _)| *name == text)
        {
            return kind;
        }
        let known: Vec<&str> = names().collect();
        let hint = match schema::closest_match(&text, names()) {
            Some(similar) => format!("did you mean \"{similar}\"?"),
            None => format!("use one of {}", known.join(", ")),
        };
        self.refuse("kind", "is not a known kind", hint);
        ProviderKind::Oidc
    }

    fn read_issuer(&mut self, kind: ProviderKind) -> String {
        let text = self.read_text("issuer");
        if text.is_empty() {
            return kind
                .public_issuer()
                .map(str::to_owned)
                .unwrap_or_else(|| self.report_missing_issuer(kind));
        }
        match parse_server_url(&text) {
            Err(hint) => self.refuse("issuer", "cannot be used", hint),
            Ok(_) if text.contains(['?', '#']) => {
                self.refuse("issuer", "cannot be used", "remove ? and #")
            }
            Ok(url) => {
                // with the rules of `oidc`, forged addresses would be trusted
                let preset = ProviderKind::NAMES.into_iter().find(|(_, preset)| {
                    let public = preset
                        .public_issuer()
                        .and_then(|issuer| issuer.parse::<Uri>().ok());
                    public.is_some_and(|public| public.host() == url.host())
                });
                if let Some((name, _)) = preset.filter(|(_, preset)| *preset != kind) {
                    self.refuse(
                        "issuer",
                        "needs another kind",
                        format!("write kind = \"{name}\""),
                    );
                }
            }
        }
        text
    }

    fn report_missing_issuer(&mut self, kind: ProviderKind) -> String {
        let is_preset =
            |name: &str, kind: ProviderKind| name == self.name && kind.public_issuer().is_some();
        let hint = match (
            ProviderKind::NAMES
                .into_iter()
                .find(|(name, kind)| is_preset(name, *kind)),
            kind,
        ) {
            (Some((name, _)), ProviderKind::Oidc) => {
                format!("write kind = \"{name}\", or the URL of the issuer")
            }
            (_, ProviderKind::Keycloak) => {
                "write the URL of the realm: \"https://id.example.com/realms/NAME\"".into()
            }
            _ => "write the URL of the issuer: \"https://id.example.com\"".into(),
        };
        self.refuse("issuer", "is missing", hint);
        String::new()
    }

    fn read_scopes(&mut self) -> Vec<String> {
        let scopes = self.read_texts("scopes");
        // RFC 6749, section 3.3
        let is_valid = |scope: &String| {
            !scope.is_empty()
                && scope
                    .bytes()
                    .all(|b| b.is_ascii_graphic() && b != b'"' && b != b'\\')
        };
        if !scopes.iter().all(is_valid) {
            self.refuse(
                "scopes",
                "is not a list of scopes",
                "write each scope as a text of its own",
            );
        }
        scopes
    }

    fn read_label(&mut self, kind: ProviderKind) -> String {
        let label = self.read_text("label");
        if label.chars().count() > LABEL_CHARS_MAX || label.chars().any(char::is_control) {
            let hint = format!("use at most {LABEL_CHARS_MAX} characters, without line breaks");
            self.refuse("label", "is not a name for a button", hint);
        }
        if label.is_empty() {
            kind.default_label().unwrap_or(self.name).to_owned()
        } else {
            label
        }
    }

    fn read_domains(&mut self) -> Vec<String> {
        let domains: Vec<String> = self
            .read_texts("allowed_domains")
            .iter()
            .map(|domain| domain.to_ascii_lowercase())
            .collect();
        if !domains.iter().all(|domain| check_host_name(domain).is_ok()) {
            let hint = "write the part of the addresses after the @: [\"example.com\"]";
            self.refuse("allowed_domains", "is not a list of domains", hint);
        }
        domains
    }

    /// Anyone can get an account at a public provider, and some providers let strangers choose
    /// their address.
    fn check_trust(&mut self, provider: &ProviderConfig) {
        let issuer = provider.issuer.as_str();
        let hint = match provider.kind {
            ProviderKind::Google if provider.allowed_domains.is_empty() => {
                "also set allowed_domains"
            }
            ProviderKind::Microsoft
                if ["/common/", "/organizations/", "/consumers/"]
                    .iter()
                    .any(|all| issuer.contains(all)) =>
            {
                "name the company's tenant: issuer = \"https://login.microsoftonline.com/TENANT/v2.0\""
            }
            ProviderKind::Gitlab | ProviderKind::Github
                if Some(issuer.trim_end_matches('/')) == provider.kind.public_issuer() =>
            {
                "remove it: people then sign in here once to connect their account"
            }
            _ => return,
        };
        if provider.trust_email {
            self.refuse("trust_email", "is only for a company's own issuer", hint);
        }
    }

    fn read_required(&mut self, key: &str) -> String {
        if self
            .members
            .get(key)
            .is_none_or(|value| value.as_str() == Some(""))
        {
            let path = format!("/auth/{}/callback", self.name);
            let hint = format!(
                "register this site at the provider: the redirect URL is your public_url with {path}"
            );
            self.refuse(key, "is missing", hint);
        }
        self.read_text(key)
    }

    fn read_text(&mut self, key: &str) -> String {
        match self.members.get(key).map(Value::as_str) {
            None => String::new(),
            Some(Some(text)) => text.to_owned(),
            Some(None) => {
                self.refuse(key, "is not text", "put it in quotes");
                String::new()
            }
        }
    }

    fn read_texts(&mut self, key: &str) -> Vec<String> {
        let Some(value) = self.members.get(key) else {
            return Vec::new();
        };
        let items = value
            .as_array()
            .map(|items| items.iter().map(|item| item.as_str().map(str::to_owned)));
        items
            .and_then(Iterator::collect::<Option<Vec<String>>>)
            .unwrap_or_else(|| {
                self.refuse(
                    key,
                    "is not a list of texts",
                    format!("put brackets around it: {key} = [\"…\"]"),
                );
                Vec::new()
            })
    }

    fn read_flag(&mut self, key: &str) -> bool {
        let Some(value) = self.members.get(key) else {
            return false;
        };
        value.to_bool().unwrap_or_else(|| {
            self.refuse(key, "is not true or false", "write it without quotes");
            false
        })
    }
}

#[cfg(test)]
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
