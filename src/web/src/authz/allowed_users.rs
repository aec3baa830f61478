//! Allowed users: the query parameters with which a proxy restricts `/oauth2/auth`.
//!
//! They work as in oauth2-proxy (`authOnlyAuthorize` in `oauthproxy.go`). Each is a list with commas
//! and may be repeated. A user must match one entry of every list that is not empty. The lists apply
//! after the access rules, so they never let anyone in whom a rule refuses.

use percent_encoding::percent_decode_str;
use sojourn_identity::User;

/// Whether the query of a request to `/oauth2/auth` lets this user pass.
pub(super) fn allows(query: &str, user: &User) -> bool {
    if query.is_empty() {
        return true;
    }
    // anyone can enter any email address at sign-up
    let email = if user.verified { &user.email } else { "" };
    let domain = email.rsplit_once('@').map(|(_, domain)| domain);
    list_allows(query, "allowed_groups", |entry| {
        user.groups.iter().any(|group| group == entry)
    }) && list_allows(query, "allowed_emails", |entry| {
        entry.eq_ignore_ascii_case(email)
    }) && list_allows(query, "allowed_email_domains", |entry| {
        domain.is_some_and(|domain| matches_domain(&entry.to_ascii_lowercase(), domain))
    })
}

/// A machine has no groups and no email address, so any list refuses it.
pub(super) fn allows_machines(query: &str) -> bool {
    let lists = ["allowed_groups", "allowed_emails", "allowed_email_domains"];
    lists.iter().all(|name| list_allows(query, name, |_| false))
}

/// Whether the list with this name is empty or has an entry that matches.
///
/// Unlike our own forms, the query may repeat a name. Some proxies also pass on the query of the
/// original request, so other parameters can be anything.
fn list_allows(query: &str, name: &str, matches: impl Fn(&str) -> bool) -> bool {
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let values: Vec<String> = pairs
        .filter(|(key, _)| decode(key) == name)
        .map(|(_, value)| decode(value))
        .collect();
    let entries = values.iter().flat_map(|value| value.split(','));
    let mut entries = entries.filter(|entry| !entry.is_empty()).peekable();
    entries.peek().is_none() || entries.any(matches)
}

fn decode(text: &str) -> String {
    percent_decode_str(&text.replace('+', " "))
        .decode_utf8_lossy()
        .into_owned()
}

/// `.example.com` and `*.example.com` match `example.com` and all of its subdomains.
fn matches_domain(entry: &str, domain: &str) -> bool {
    let Some(parent) = entry.strip_prefix("*.").or(entry.strip_prefix('.')) else {
        return entry == domain;
    };
    let subdomain = domain.strip_suffix(parent);
    subdomain.is_some_and(|subdomain| subdomain.is_empty() || subdomain.ends_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn user_must_match_every_list() {
        let mut user = User {
            email: "ada@lab.example.com".into(),
            groups: vec!["staff".into(), "corp:dev ops".into()],
            ..User::for_tests()
        };
        for (query, expected) in [
            ("allowed_groups=&allowed_emails=,&other=%zz", true),
            ("allowed_groups=admins,staff", true),
            ("allowed_groups=admins&allowed_groups=staff", true),
            ("allowed_groups=admins%2Ccorp%3Adev+ops", true),
            ("allowed_groups=Staff", false),
            ("allowed%5Fgroups=admins&allowed_groups=", false),
            ("allowed_groups=%ff", false),
            ("allowed_emails=Ada@lab.example.com", true),
            ("allowed_groups=staff&allowed_emails=bob@example.com", false),
            ("allowed_email_domains=Lab.example.com", true),
            ("allowed_email_domains=example.com", false),
            ("allowed_email_domains=.example.com", true),
            ("allowed_email_domains=*.lab.example.com", true),
            ("allowed_email_domains=.ample.com,*,.,*.", false),
        ] {
            assert_eq!(allows(query, &user), expected, "{query}");
        }
        user.verified = false;
        assert!(!allows("allowed_emails=ada@lab.example.com", &user));
        assert!(!allows("allowed_email_domains=.example.com", &user));
    }
}
