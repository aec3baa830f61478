//! Claims: what an app learns about a user (OpenID Connect Core, 5.1 and 5.4).
//!
//! Apps treat an e-mail address as proof of identity. So an unverified one is left out, also as
//! `preferred_username`. Apps may store that claim, so each keeps getting the address until the
//! operator gives it user names.

use serde_json::{Map, Value, json};
use sojourn_base::config::{AttributeConfig, is_local_url, web_origin};
use sojourn_store::state::{AuthMethods, Authentication, OauthClient};

use super::grant::LiveGrant;
use super::token_format::{AccessToken, AccessTokenKind};
use super::{OAuth, OauthError, OauthScopes, refuse};
use crate::User;

/// The claims of `scopes` about a user, for an app.
fn user_claims(
    user: &User,
    scopes: OauthScopes,
    app: &OauthClient,
    attributes: &[AttributeConfig],
) -> Map<String, Value> {
    let email = if user.verified {
        user.email.as_str()
    } else {
        ""
    };
    let mut claims = Map::new();
    let mut add = |name: &str, value: Value| {
        if value != json!("") {
            claims.insert(name.to_owned(), value);
        }
    };
    add("sub", json!(user.id));
    if scopes.contains(OauthScopes::PROFILE) {
        let username = Some(&*user.username).filter(|name| app.gets_usernames && !name.is_empty());
        // some apps, such as Dex, refuse people without this claim
        let full_name = user.profile.name_for_apps();
        let names = [full_name.as_str(), username.unwrap_or(email)];
        let name = names.into_iter().find(|name| !name.is_empty());
        add("name", json!(name.unwrap_or_default()));
        add("given_name", json!(user.profile.first_name));
        add("family_name", json!(user.profile.last_name));
        add("preferred_username", json!(username.unwrap_or(email)));
        // an attribute with the same claim wins
        add("locale", json!(user.language));
        for attribute in attributes.iter().filter(|it| !it.claim.is_empty()) {
            // a text from before the attribute had its type may not fit it
            let text = user.attributes.get(&attribute.name);
            if let Some(value) = text.and_then(|text| attribute.claim_type.parse(text)) {
                add(&attribute.claim, value);
            }
        }
    }
    if scopes.contains(OauthScopes::EMAIL) {
        add("email", json!(email));
        add("email_verified", json!(user.verified));
    }
    if scopes.given_to(app).contains(OauthScopes::GROUPS) {
        add("groups", json!(user.groups));
    }
    claims
}

/// How strong the authentication is: `2` with two factors, otherwise `1`.
pub(super) fn acr(auth: &Authentication) -> &'static str {
    if auth.has_two_factors() { "2" } else { "1" }
}

/// The authentication methods by their names in RFC 8176. There are none for links and external
/// providers.
pub(super) fn amr(auth: &Authentication) -> Vec<&'static str> {
    let has = |method| auth.methods.contains(method);
    let names = [
        (has(AuthMethods::PASSWORD), "pwd"),
        (
            has(AuthMethods::TOTP) || has(AuthMethods::RECOVERY_CODE),
            "otp",
        ),
        (has(AuthMethods::PASSKEY), "pop"),
        (auth.has_two_factors(), "mfa"),
    ];
    names
        .into_iter()
        .filter(|(is_used, _)| *is_used)
        .map(|(_, name)| name)
        .collect()
}

/// Host and port of an http or https URL.
fn web_host(url: &str) -> Option<&str> {
    let (_, host) = web_origin(url)?.split_once("://")?;
    Some(host)
}

impl OAuth {
    /// The claims about the user of a grant. The ID token, userinfo and introspection all use these.
    pub(super) fn grant_claims(&self, live: &LiveGrant, scopes: OauthScopes) -> Map<String, Value> {
        let attributes = &self.config.load().users.attributes;
        let mut claims = user_claims(&live.user, scopes, &live.app.client, attributes);
        if let Some(groups) = claims.get_mut("groups")
            && let Some(chosen) = self.choose_app_groups(live)
        {
            *groups = json!(chosen);
        }
        claims
    }

    /// The groups that `send_groups` chooses for the host of the grant's callback; `None` for all.
    /// A callback on the user's device also follows the choice for the app's other hosts.
    fn choose_app_groups(&self, live: &LiveGrant) -> Option<Vec<String>> {
        let callback = &live.stored.grant.redirect_uri;
        let is_on_device =
            web_host(callback).is_none() || callback.parse().is_ok_and(|url| is_local_url(&url));
        let others = live.app.client.redirect_uris.iter();
        std::iter::once(callback)
            .chain(others.filter(|_| is_on_device))
            .find_map(|url| self.access.choose_groups(web_host(url)?, &live.user))
    }

    /// The claims that an access token permits.
    ///
    /// # Errors
    /// `invalid_token` if it is invalid or has expired, or if the user has signed out or may no
    /// longer enter the app; `insufficient_scope` without the scope `openid`.
    pub async fn userinfo(&self, access_token: &str) -> Result<Map<String, Value>, OauthError> {
        let invalid = || {
            refuse(
                "invalid_token",
                "The access token is invalid, or the user has signed out.",
            )
        };
        let kind = AccessTokenKind::of_app(access_token);
        let find = |id: String| async move { self.find_live_grant(&id).await };
        let (token, live) = AccessToken::read_with_grant(&self.sealer, kind, access_token, find)
            .await?
            .ok_or_else(invalid)?;
        if !token.scopes.contains(OauthScopes::OPENID) {
            return Err(refuse(
                "insufficient_scope",
                "The app did not request the scope openid.",
            ));
        }
        Ok(self.grant_claims(&live, token.scopes))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Profile;

    #[test]
    fn scopes_decide_which_claims_are_sent() {
        let groups = vec!["staff".to_owned()];
        let ada = User {
            profile: Profile::with_names("Ada", "Stout"),
            groups,
            ..User::for_tests()
        };
        let claims = |user: &User, scopes| {
            Value::Object(user_claims(
                user,
                OauthScopes::parse(scopes),
                &OauthClient::default(),
                &[],
            ))
        };
        assert_eq!(claims(&ada, "openid"), json!({"sub": "u1"}));
        assert_eq!(
            claims(&ada, "openid profile email groups"),
            json!({
                "sub": "u1", "name": "Ada Stout", "given_name": "Ada", "family_name": "Stout",
                "preferred_username": "ada@example.com", "email": "ada@example.com", "email_verified": true,
                "groups": ["staff"],
            })
        );
        let unverified = User {
            verified: false,
            profile: Profile::with_names("Ada", ""),
            ..ada
        };
        assert_eq!(
            claims(&unverified, "profile email"),
            json!({"sub": "u1", "name": "Ada", "given_name": "Ada", "email_verified": false})
        );
    }

    #[test]
    fn name_falls_back_to_username_then_email() {
        for (username, gets_usernames, verified, expected) in [
            ("ada", true, true, Some(json!("ada"))),
            ("ada", false, true, Some(json!("ada@example.com"))),
            ("ada", false, false, None),
            ("", true, true, Some(json!("ada@example.com"))),
            ("", true, false, None),
        ] {
            let user = User {
                profile: Profile::default(),
                username: username.into(),
                verified,
                ..User::for_tests()
            };
            let app = OauthClient {
                gets_usernames,
                ..OauthClient::default()
            };
            let claims = user_claims(&user, OauthScopes::PROFILE, &app, &[]);
            assert_eq!(claims.get("name"), expected.as_ref());
        }
    }

    #[test]
    fn proof_is_named_by_its_methods() {
        let names = |methods| amr(&Authentication { methods, at: 1 });
        assert_eq!(names(AuthMethods::PASSWORD), ["pwd"]);
        assert_eq!(
            names(AuthMethods::PASSWORD.with(AuthMethods::TOTP)),
            ["pwd", "otp", "mfa"]
        );
        assert_eq!(
            names(AuthMethods::LINK.with(AuthMethods::RECOVERY_CODE)),
            ["otp", "mfa"]
        );
        assert_eq!(names(AuthMethods::PASSKEY), ["pop", "mfa"]);
        assert!(names(AuthMethods::PROVIDER).is_empty());
        assert_eq!(
            acr(&Authentication {
                methods: AuthMethods::PASSKEY,
                at: 1
            }),
            "2"
        );
    }
}
