//! Identity headers: tell a service behind a proxy who the user is.
//!
//! All headers are always present. Values are visible ASCII and spaces; other characters and `%`
//! are percent-encoded as UTF-8 (`J%C3%BCrgen`). The reason: WSGI reads headers as Latin-1, PHP and
//! Node as bytes, some proxies refuse or drop anything but ASCII, and few programs know the
//! encoding of RFC 8187.
//!
//! An e-mail address is sent only if it is verified, since services treat it as proof of identity.
//! The values are rendered once per cached user, because every request to every service needs them.

use std::sync::Arc;

use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use sojourn_base::config::{AttributeConfig, RemoteUser};
use sojourn_identity::User;

use super::header_template::HeaderTemplate;
use crate::rendered_user::{RenderedUser, SettingsVersion};
use crate::server::response;

/// The headers that every service gets, in the order of their rendered values.
static HEADER_NAMES: [HeaderName; 4] = [
    USER,
    HeaderName::from_static("remote-email"),
    HeaderName::from_static("remote-name"),
    GROUPS,
];
pub(super) const USER: HeaderName = HeaderName::from_static("remote-user");
pub(super) const GROUPS: HeaderName = HeaderName::from_static("remote-groups");

/// The equivalent headers of oauth2-proxy. It has none for the person's name.
static OAUTH2_HEADER_NAMES: [HeaderName; 4] = [
    HeaderName::from_static("x-auth-request-user"),
    HeaderName::from_static("x-auth-request-email"),
    OAUTH2_USERNAME,
    HeaderName::from_static("x-auth-request-groups"),
];
const OAUTH2_USERNAME: HeaderName = HeaderName::from_static("x-auth-request-preferred-username");

/// The signed identity; empty unless the rule for the host has `sign`.
pub(super) const JWT: HeaderName = HeaderName::from_static("remote-jwt");

const EMPTY: HeaderValue = HeaderValue::from_static("");

/// Characters that must be percent-encoded.
const ENCODED: &AsciiSet = &CONTROLS.add(b'%');

/// Who reads the identity headers.
#[derive(Debug, Clone, Copy)]
pub(super) enum Recipient {
    /// An upstream of the built-in proxy, in a request.
    Upstream,
    /// A reverse proxy, in a response.
    Proxy,
    /// The same, and it expects the headers of oauth2-proxy.
    OAuth2Proxy,
}

/// The headers of this installation.
#[derive(Debug, Clone)]
pub struct IdentityHeaders {
    remote_user: RemoteUser,
    /// The names of the attributes that have a header.
    attributes: Vec<String>,
    version: SettingsVersion,
    for_upstream: HeaderTemplate,
    for_proxy: HeaderTemplate,
    for_oauth2_proxy: HeaderTemplate,
}

impl IdentityHeaders {
    pub fn new(
        remote_user: RemoteUser,
        attributes: &[AttributeConfig],
        content_security_policy: &HeaderValue,
    ) -> Self {
        let with_header = |it: &AttributeConfig| Some((it.name.clone(), it.header.parse().ok()?));
        let attributes: Vec<(String, HeaderName)> =
            attributes.iter().filter_map(with_header).collect();
        let names = HEADER_NAMES
            .iter()
            .chain(attributes.iter().map(|(_, name)| name));
        let mut variable: Vec<_> = names.zip(0..).collect();
        let mut fixed = HeaderMap::from_iter([(JWT, EMPTY)]);
        let for_upstream = HeaderTemplate::new(&variable, &fixed);
        response::add_content_headers(&mut fixed, content_security_policy);
        let for_proxy = HeaderTemplate::new(&variable, &fixed);
        variable.extend(OAUTH2_HEADER_NAMES.iter().zip(0..));
        Self {
            for_upstream,
            for_proxy,
            for_oauth2_proxy: HeaderTemplate::new(&variable, &fixed),
            remote_user,
            attributes: attributes.into_iter().map(|(name, _)| name).collect(),
            version: SettingsVersion::unique(),
        }
    }

    /// The identity headers of a user, or empty ones if there is none.
    pub(super) fn of_user(&self, user: Option<&Arc<User>>, recipient: Recipient) -> HeaderMap {
        let values = user
            .map(|user| RenderedUser::identity_headers(user, self.version, || self.encode(user)));
        let mut headers = self
            .template(recipient)
            .fill(values.as_deref().unwrap_or_default());
        // people choose their names freely, so a name could be another person's username
        if matches!(recipient, Recipient::OAuth2Proxy) {
            let username = self.uses_usernames().then(|| headers[USER].clone());
            headers.insert(OAUTH2_USERNAME, username.unwrap_or(EMPTY));
        }
        headers
    }

    /// The identity headers of a machine: its subject, and empty ones for the rest.
    pub(super) fn of_machine(&self, subject: &str, recipient: Recipient) -> HeaderMap {
        let subject = HeaderValue::from_bytes(subject.as_bytes()).unwrap_or(EMPTY);
        self.template(recipient).fill(&[subject])
    }

    fn template(&self, recipient: Recipient) -> &HeaderTemplate {
        match recipient {
            Recipient::Upstream => &self.for_upstream,
            Recipient::Proxy => &self.for_proxy,
            Recipient::OAuth2Proxy => &self.for_oauth2_proxy,
        }
    }

    /// Whether services know people by their user names.
    pub fn uses_usernames(&self) -> bool {
        self.remote_user == RemoteUser::Username
    }

    /// What services know a user by.
    pub fn remote_user<'u>(&self, user: &'u User) -> &'u str {
        if self.uses_usernames() && !user.username.is_empty() {
            &user.username
        } else {
            &user.id
        }
    }

    /// All header values.
    fn encode(&self, user: &User) -> Arc<[HeaderValue]> {
        let name = user.profile.name_for_apps();
        let groups = user.groups.join(",");
        let mut values: Vec<&str> = vec![
            self.remote_user(user),
            if user.verified { &user.email } else { "" },
            &name,
            &groups,
        ];
        for name in &self.attributes {
            values.push(user.attributes.get(name).map_or("", String::as_str));
        }
        values.into_iter().map(encode_value).collect()
    }
}

/// Replaces the groups in the identity headers by those that were chosen for a service.
pub fn replace_groups(headers: &mut HeaderMap, groups: &[String]) {
    let value = encode_value(&groups.join(","));
    for [.., name] in [&HEADER_NAMES, &OAUTH2_HEADER_NAMES] {
        if let Some(all_groups) = headers.get_mut(name) {
            *all_groups = value.clone();
        }
    }
}

fn encode_value(text: &str) -> HeaderValue {
    HeaderValue::try_from(utf8_percent_encode(text, ENCODED).to_string()).unwrap_or(EMPTY)
}

#[cfg(test)]
mod tests {
    use sojourn_identity::Profile;

    use super::*;

    fn user(first_name: &str) -> User {
        let groups = vec!["admins".into(), "staff".into()];
        User {
            profile: Profile::with_names(first_name, "Stout"),
            groups,
            ..User::for_tests()
        }
    }

    fn headers_for(user: Option<User>) -> Vec<String> {
        let headers = IdentityHeaders::new(RemoteUser::Id, &[], &EMPTY)
            .of_user(user.map(Arc::new).as_ref(), Recipient::Upstream);
        assert_eq!(headers["remote-jwt"], "");
        assert_eq!(headers.len(), 5);
        HEADER_NAMES
            .iter()
            .map(|name| headers[name].to_str().expect("read the header").to_owned())
            .collect()
    }

    #[test]
    fn all_headers_are_present_or_empty() {
        assert_eq!(
            headers_for(Some(user("Ada"))),
            ["u1", "ada@example.com", "Ada Stout", "admins,staff"]
        );
        assert_eq!(headers_for(None), ["", "", "", ""]);
        let unverified = User {
            verified: false,
            groups: Vec::new(),
            profile: Profile::default(),
            ..user("")
        };
        assert_eq!(headers_for(Some(unverified)), ["u1", "", "", ""]);
    }

    #[test]
    fn values_are_ascii_and_one_line() {
        assert_eq!(
            headers_for(Some(user("Jürgen 100%")))[2],
            "J%C3%BCrgen 100%25 Stout"
        );
        assert_eq!(
            headers_for(Some(user("a\r\nRemote-User: root\0")))[2],
            "a%0D%0ARemote-User: root%00 Stout"
        );
        assert_eq!(
            headers_for(Some(User {
                id: "a\nb".into(),
                ..user("x")
            }))[..2],
            ["a%0Ab", "ada@example.com"]
        );
    }
}
