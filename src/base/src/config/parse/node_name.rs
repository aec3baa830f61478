//! Node name: how operators call a node, in commands, on pages and in the log.

use std::net::IpAddr;

/// Most characters of a name. Linux allows as many in a host name.
const NAME_CHARS_MAX: usize = 64;

/// Parses `cluster.name`. A name is never a number, because commands would take it for an id.
///
/// # Errors
/// What to write instead; may be empty.
pub(crate) fn parse_node_name(text: &str) -> Result<String, String> {
    if text.chars().all(|c| c.is_ascii_digit()) {
        return Err("add a letter: a number would be the id of a node".into());
    }
    let is_allowed = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.');
    if !text.chars().all(is_allowed)
        || text.starts_with('-')
        || text.chars().count() > NAME_CHARS_MAX
    {
        return Err(String::new());
    }
    Ok(text.to_owned())
}

/// The name of a node whose settings contain none: the host at which other nodes reach it, or the
/// name of this machine.
///
/// The advertised host comes first, because containers have a random host name.
pub(crate) fn default_node_name(advertised: Option<&str>) -> String {
    let host = advertised
        .and_then(|address| address.rsplit_once(':'))
        .map(|(host, _)| host);
    let is_name = |host: &&str| host.trim_matches(['[', ']']).parse::<IpAddr>().is_err();
    match host.filter(is_name) {
        Some(host) => host.to_owned(),
        None => host_name(),
    }
}

/// The name of this machine, or of this container. Empty if the system does not tell.
fn host_name() -> String {
    let name = hostname::get().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advertised_host_precedes_host_name() {
        assert_eq!(
            default_node_name(Some("one.example.com:3001")),
            "one.example.com"
        );
        let machine = default_node_name(None);
        assert!(!machine.is_empty());
        for address in ["10.0.0.7:3001", "[2001:db8::7]:3001"] {
            assert_eq!(default_node_name(Some(address)), machine, "{address}");
        }
    }

    #[test]
    fn names_are_no_numbers_and_no_flags() {
        for valid in ["one", "sojourn-0.sojourn", "köln_2", "3rd"] {
            assert_eq!(parse_node_name(valid).as_deref(), Ok(valid));
        }
        for invalid in ["12", "-x", "a b", "a\nb", "a/b", &"x".repeat(65)] {
            assert!(parse_node_name(invalid).is_err(), "{invalid:?}");
        }
    }
}
