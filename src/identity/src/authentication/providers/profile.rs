//! Profile: who a user is at a provider, and whether the provider proves their address.
//!
//! Some providers let everyone enter any address. An address counts only if its provider has proved
//! it: see [`judge_address`].

use serde_json::Value;
use sojourn_base::config::{ProviderConfig, ProviderKind};
use sojourn_base::limits;
use sojourn_store::state::Profile;

use super::ProviderFailure;
use super::groups::{ClaimedGroups, read_groups};
use super::id_token::{Claims, is_true, text_claim};
use crate::users::email_address::normalize_email;
use crate::users::person_name;

/// How far the address of an account at a provider counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EmailVerification {
    /// It is the user's.
    Proved,
    /// The company's own issuer names it, but says that it is not verified.
    Named,
    /// There is none, or anyone could have entered it.
    Missing,
}

/// An account at a provider, as its verified claims describe it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderProfile {
    pub issuer: String,
    /// The provider's id of the account.
    pub subject: String,
    /// A subject that does not depend on the client id, if the provider has another one.
    pub object_id: Option<String>,
    /// Normalized; empty without a valid address.
    pub email: String,
    pub verification: EmailVerification,
    /// The name by which the user knows the account: its address or user name.
    pub account: String,
    /// What the provider says about the user.
    pub person: Profile,
    pub groups: ClaimedGroups,
    /// When the user signed in at the provider, in seconds of its clock, if it tells.
    pub authenticated_at_secs: Option<i64>,
}

impl ProviderProfile {
    /// Reads verified claims.
    pub fn read(config: &ProviderConfig, claims: &Claims) -> Result<Self, ProviderFailure> {
        let subject = text_claim(claims, "sub");
        if subject.is_empty()
            || subject.len() > limits::openid::PROVIDER_SUBJECT_BYTES_MAX
            || !is_printable(subject)
        {
            return Err(ProviderFailure::Refused(
                "the provider names no valid subject",
            ));
        }
        let issuer = text_claim(claims, "iss");
        if issuer.len() > limits::openid::PROVIDER_URL_BYTES_MAX {
            return Err(ProviderFailure::Refused("the issuer is too long"));
        }
        let email = normalize_email(text_claim(claims, "email")).unwrap_or_default();
        let verification = judge_address(config, claims, &email);
        check_domain(config, claims, &email, verification)?;
        // what is no valid name is left out
        let name = |claim: &str| {
            person_name::normalize("name", text_claim(claims, claim)).unwrap_or_default()
        };
        let names = [
            email.clone(),
            name("preferred_username"),
            name("name"),
            subject.to_owned(),
        ];
        Ok(Self {
            issuer: issuer.to_owned(),
            subject: subject.to_owned(),
            object_id: read_object_id(config, claims),
            verification,
            account: names
                .into_iter()
                .find(|name| !name.is_empty())
                .unwrap_or_default(),
            email,
            person: Profile {
                first_name: Some(name("given_name"))
                    .filter(|name| !name.is_empty())
                    .unwrap_or_else(|| name("name")),
                last_name: name("family_name"),
            },
            groups: read_groups(config, claims),
            authenticated_at_secs: claims
                .get("auth_time")
                .and_then(Value::as_i64)
                .filter(|at| *at > 0),
        })
    }
}

/// Whether the provider proves that the address is the user's.
fn judge_address(config: &ProviderConfig, claims: &Claims, email: &str) -> EmailVerification {
    if email.is_empty() {
        return EmailVerification::Missing;
    }
    let is_verified = is_true(claims, "email_verified");
    let is_proved = match config.kind {
        // others may have changed hands since the user registered with them ("Google ID token",
        // "email_verified")
        ProviderKind::Google => {
            let is_gmail = matches!(domain_of(email), "gmail.com" | "googlemail.com");
            is_verified && (is_gmail || claims.contains_key("hd"))
        }
        // every tenant can enter any address for its users; this claim means that it owns the
        // domain
        ProviderKind::Microsoft => is_true(claims, "xms_edov"),
        _ => is_verified,
    };
    // many issuers of companies leave these claims out
    let is_denied = ["email_verified", "xms_edov"]
        .iter()
        .any(|claim| claims.contains_key(*claim) && !is_true(claims, claim));
    if is_proved || config.trust_email && !is_denied {
        EmailVerification::Proved
    } else if config.trust_email {
        // authentik and Keycloak say so of people whom an admin created. But people may change
        // their own address there. So every user of the issuer can pass `allowed_domains`, learn
        // whether an address has an account here, and take a free one. That account is unverified:
        // apps do not get the address, and its owner takes the account over by a recovery.
        EmailVerification::Named
    } else {
        EmailVerification::Missing
    }
}

/// Checks that `allowed_domains` admits the account.
fn check_domain(
    config: &ProviderConfig,
    claims: &Claims,
    email: &str,
    verification: EmailVerification,
) -> Result<(), ProviderFailure> {
    if config.allowed_domains.is_empty() {
        return Ok(());
    }
    let domain = match config.kind {
        // an address proves only that its owner once received mail there; `hd` ends with the
        // account at the company
        ProviderKind::Google => text_claim(claims, "hd"),
        _ if verification == EmailVerification::Missing => {
            return Err(ProviderFailure::AddressNotProved);
        }
        _ => domain_of(email),
    };
    if is_allowed_domain(config, domain) {
        Ok(())
    } else {
        Err(ProviderFailure::NotAllowed)
    }
}

/// Whether `allowed_domains` names this domain.
pub(super) fn is_allowed_domain(config: &ProviderConfig, domain: &str) -> bool {
    let mut domains = config.allowed_domains.iter();
    domains.any(|allowed| domain.eq_ignore_ascii_case(allowed))
}

pub(super) fn domain_of(email: &str) -> &str {
    email.rsplit('@').next().unwrap_or_default()
}

fn is_printable(text: &str) -> bool {
    text.chars().all(|c| !c.is_control())
}

/// Characters of a UUID.
const OBJECT_ID_CHARS: usize = 36;

/// The subject that stands for the object id. Microsoft's own subjects contain no colon.
fn read_object_id(config: &ProviderConfig, claims: &Claims) -> Option<String> {
    let id = text_claim(claims, "oid");
    let is_uuid =
        id.len() == OBJECT_ID_CHARS && id.bytes().all(|b| b.is_ascii_hexdigit() || b == b'-');
    (config.kind == ProviderKind::Microsoft && is_uuid).then(|| format!("oid:{id}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn config(kind: ProviderKind) -> ProviderConfig {
        ProviderConfig::for_tests(kind, "https://id.example.com")
    }

    /// Reads the profile of an account with these claims.
    fn read(config: &ProviderConfig, more: Value) -> Result<ProviderProfile, ProviderFailure> {
        let Value::Object(mut claims) = json!({"iss": "https://id.example.com", "sub": "7"}) else {
            unreachable!()
        };
        claims.extend(more.as_object().cloned().expect("get the claims"));
        ProviderProfile::read(config, &claims)
    }

    fn is_proved(config: &ProviderConfig, claims: Value) -> bool {
        read(config, claims).expect("read the profile").verification == EmailVerification::Proved
    }

    #[test]
    fn each_preset_proves_its_own_addresses() {
        use ProviderKind::{Github, Google, Microsoft, Oidc};
        let gmail = "ada@gmail.com";
        let other = "ada@example.com";
        for (kind, claims, expected) in [
            (
                Google,
                json!({"email": gmail, "email_verified": true}),
                true,
            ),
            (
                Google,
                json!({"email": "ada@googlemail.com", "email_verified": true}),
                true,
            ),
            (
                Google,
                json!({"email": other, "email_verified": true}),
                false,
            ),
            (
                Google,
                json!({"email": other, "email_verified": true, "hd": "example.com"}),
                true,
            ),
            (
                Google,
                json!({"email": "ada@evilgmail.com", "email_verified": true}),
                false,
            ),
            (
                Microsoft,
                json!({"email": other, "email_verified": true}),
                false,
            ),
            (Microsoft, json!({"email": other, "xms_edov": false}), false),
            (Microsoft, json!({"email": other, "xms_edov": "1"}), true),
            (Oidc, json!({"email": other}), false),
            (
                Oidc,
                json!({"email": other, "email_verified": "false"}),
                false,
            ),
            (Oidc, json!({"email": other, "email_verified": true}), true),
            (
                Github,
                json!({"email": "not an address", "email_verified": true}),
                false,
            ),
        ] {
            assert_eq!(
                is_proved(&config(kind), claims.clone()),
                expected,
                "{kind:?} {claims}"
            );
        }
        let own = ProviderConfig {
            trust_email: true,
            ..config(Microsoft)
        };
        assert!(is_proved(&own, json!({"email": other})));
        assert!(!is_proved(
            &own,
            json!({"email": other, "email_verified": false})
        ));
    }

    #[test]
    fn allowed_domains_need_proved_addresses() {
        let with_domains = |kind| ProviderConfig {
            allowed_domains: vec!["example.com".into()],
            ..config(kind)
        };
        for (kind, claims, expected) in [
            (
                ProviderKind::Oidc,
                json!({"email": "ada@example.com", "email_verified": true}),
                true,
            ),
            (
                ProviderKind::Oidc,
                json!({"email": "ada@example.com"}),
                false,
            ),
            (
                ProviderKind::Oidc,
                json!({"email": "ada@x.example.com", "email_verified": true}),
                false,
            ),
            (ProviderKind::Oidc, json!({}), false),
            (
                ProviderKind::Google,
                json!({"email": "ada@example.com", "email_verified": true}),
                false,
            ),
            (
                ProviderKind::Google,
                json!({"email": "ada@example.net", "hd": "Example.com"}),
                true,
            ),
        ] {
            let profile = read(&with_domains(kind), claims.clone());
            assert_eq!(profile.is_ok(), expected, "{kind:?} {claims}");
        }
    }

    #[test]
    fn account_has_a_readable_name() {
        let profile = |claims| read(&config(ProviderKind::Oidc), claims).expect("read the profile");
        assert_eq!(
            profile(json!({"email": "Ada@Example.com", "name": "Ada"})).account,
            "ada@example.com"
        );
        assert_eq!(
            profile(json!({"preferred_username": "ada", "name": "Ada\r\nx"})).account,
            "ada"
        );
        assert_eq!(profile(json!({"name": 7})).account, "7");
        let ada = profile(json!({"given_name": "Ada", "family_name": "Lovelace", "name": "x"}));
        assert_eq!(
            (
                ada.person.first_name.as_str(),
                ada.person.last_name.as_str()
            ),
            ("Ada", "Lovelace")
        );
        for subject in [json!(""), json!("a\nb"), json!("x".repeat(256)), json!(7)] {
            assert!(read(&config(ProviderKind::Oidc), json!({ "sub": subject })).is_err());
        }
    }
}
