//! Person names: separates the name from the email address in `Ada <ada@example.com>`.

use super::record::trim;

/// The name, which may be empty, and the address.
pub fn split_mailbox(text: &str) -> (&str, &str) {
    let bracketed = text.strip_suffix('>').and_then(|text| text.split_once('<'));
    // in a list of several mailboxes, none is chosen
    let bracketed = bracketed.filter(|(name, address)| {
        !(address.contains('<') || name.contains('@') && name.contains([',', ';']))
    });
    let (name, address) = bracketed.unwrap_or(("", text));
    let address = match address.split_at_checked(7) {
        Some((scheme, address)) if scheme.eq_ignore_ascii_case("mailto:") => address,
        _ => address,
    };
    (trim(name).trim_matches('"'), trim(address))
}

/// Whether the text looks like one address and nothing else. The node checks it exactly.
pub fn is_address(text: &str) -> bool {
    let Some((local, domain)) = split_mailbox(text).1.split_once('@') else {
        return false;
    };
    let is_domain = domain
        .chars()
        .all(|c| c.is_alphanumeric() || c == '.' || c == '-');
    let is_local = !local.contains(|c: char| c.is_whitespace() || ",;:|".contains(c));
    is_domain && is_local && !local.is_empty() && !domain.is_empty()
}
