//! URL origin: finds the scheme, host and port of an absolute URL, as they are written.

/// Scheme, host and port of a web address; empty for anything else.
pub fn origin_of(link: &str) -> &str {
    split_origin(link).map_or("", |(scheme, authority)| {
        &link[..scheme.len() + "://".len() + authority.len()]
    })
}

/// Scheme and authority of an absolute http or https URL.
pub fn split_origin(url: &str) -> Option<(&str, &str)> {
    let (scheme, rest) = url.split_once("://")?;
    let authority = rest.split(['/', '?', '#']).next()?;
    let is_http = scheme.eq_ignore_ascii_case("https") || scheme.eq_ignore_ascii_case("http");
    (is_http && !authority.is_empty()).then_some((scheme, authority))
}
