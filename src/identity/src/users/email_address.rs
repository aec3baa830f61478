//! E-mail address: one spelling for each, so that an account is found however its owner types it.

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::{Text, text};
use unicode_normalization::UnicodeNormalization as _;

/// Normalizes an e-mail address, so that each one is stored, compared and used in a single
/// spelling.
///
/// Trims, applies NFKC, lower-cases both parts, and *then* validates. Case mapping and NFKC can
/// turn two addresses into one (`ſ`, `ﬀ`, the Kelvin sign), so that the owner of one could claim
/// the other. So before the `@`, characters outside ASCII are refused, except full-width letters
/// and digits, which Japanese and Chinese keyboards produce for the same keys. A full-width `＠` is
/// refused, too. A domain in another script gets its ASCII form (`xn--…`). Deliberately absent:
/// quoted local parts, address literals.
///
/// # Errors
/// `Invalid` for `email`, with one sentence that says why.
pub fn normalize_email(text: &str) -> Result<String> {
    // RFC 5321, section 4.5.3.1.1
    const LOCAL_PART_BYTES_MAX: usize = 64;
    let text = text.trim();
    // each accepted character takes at most three bytes and becomes at least one
    if text.len() > 3 * limits::EMAIL_BYTES_MAX {
        return refuse_email(text!("refusal-email-too-long"));
    }
    let converted = to_ascii_domain(text);
    let text = converted.as_deref().unwrap_or(text);
    if !text.chars().all(is_plain) {
        return refuse_email(text!("refusal-email-characters"));
    }
    let address = text.nfkc().collect::<String>().to_lowercase();
    let mut parts = address.split('@');
    let (Some(local), Some(domain), None) = (parts.next(), parts.next(), parts.next()) else {
        return refuse_email(text!("refusal-email-at"));
    };
    if address.len() > limits::EMAIL_BYTES_MAX || local.len() > LOCAL_PART_BYTES_MAX {
        return refuse_email(text!("refusal-email-too-long"));
    }
    if !is_local_part(local) {
        return refuse_email(text!("refusal-email-local-part"));
    }
    if !is_domain(domain) {
        return refuse_email(text!("refusal-email-domain"));
    }
    Ok(address)
}

/// The address with the ASCII form of its domain (IDNA). `None` if the domain is plain, or if the
/// conversion would drop a character or replace it by anything but its small letter.
fn to_ascii_domain(address: &str) -> Option<String> {
    let (local, domain) = address.split_once('@')?;
    let is_disguised = |c: char| !c.is_ascii() && c.to_lowercase().any(|lower| lower.is_ascii());
    if domain.chars().all(is_plain) || domain.chars().any(is_disguised) {
        return None;
    }
    let typed: String = domain.to_lowercase().nfc().collect();
    let ascii = idna::domain_to_ascii_strict(&typed).ok()?;
    let (unicode, _) = idna::domain_to_unicode(&ascii);
    (unicode == typed).then(|| format!("{local}@{ascii}"))
}

fn refuse_email(message: Text) -> Result<String> {
    Err(Error::Invalid {
        field: "email",
        message,
    })
}

/// Visible ASCII, and the full-width forms that NFKC maps to it one to one, except the full-width
/// `@`.
fn is_plain(c: char) -> bool {
    c.is_ascii_graphic() || matches!(c, '\u{ff01}'..='\u{ff5e}') && c != '\u{ff20}'
}

/// RFC 5321's Dot-string.
fn is_local_part(local: &str) -> bool {
    let is_atext = |b: u8| b.is_ascii_alphanumeric() || b"!#$%&'*+-/=?^_`{|}~".contains(&b);
    local
        .split('.')
        .all(|atom| !atom.is_empty() && atom.bytes().all(is_atext))
}

/// Letters, digits and inner hyphens. A last label of digits only would be an IP address.
fn is_domain(domain: &str) -> bool {
    // RFC 1035, section 2.3.4
    const LABEL_BYTES_MAX: usize = 63;
    let is_label = |label: &str| {
        (1..=LABEL_BYTES_MAX).contains(&label.len())
            && label
                .bytes()
                .all(|b| b.is_ascii_alphanumeric() || b == b'-')
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    let is_numeric = |label: &str| label.bytes().all(|b| b.is_ascii_digit());
    domain.split('.').all(is_label) && !domain.rsplit('.').next().is_some_and(is_numeric)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn spellings_of_one_address_become_one() {
        for spelling in [
            "test@example.com",
            " Test@Example.COM\n",
            "\u{a0}TEST@EXAMPLE.COM\u{3000}",
            "ｔｅｓｔ@ｅｘａｍｐｌｅ．ｃｏｍ",
        ] {
            assert_eq!(
                normalize_email(spelling).expect(spelling),
                "test@example.com"
            );
        }
    }

    #[test]
    fn unusual_valid_addresses_pass() {
        let addresses = "a@b user@localhost a.b+c_d-e@sub.example.co.uk !#$%&'*+-/=?^_`{|}~@example.com \
            x@xn--mnchen-3ya.example 1@2.example";
        for address in addresses.split(' ') {
            assert_eq!(normalize_email(address).expect(address), address);
        }
        let longest = format!(
            "{}@{}.example",
            "a".repeat(64),
            [&"b".repeat(59); 3].map(String::as_str).join(".")
        );
        assert_eq!(longest.len(), 252);
        assert!(normalize_email(&longest).is_ok());
    }

    #[test]
    fn characters_that_normalizing_would_merge_are_refused() {
        for merged in [
            "İ", "ſ", "ﬀ", "\u{212a}", "\u{200b}", "\u{ad}", "\u{feff}", "①", "™",
        ] {
            for address in [
                format!("mi{merged}ke@example.com"),
                format!("mike@gi{merged}thub.com"),
            ] {
                assert!(normalize_email(&address).is_err(), "{address}");
            }
        }
    }

    #[test]
    fn domains_in_other_scripts_get_their_ascii_form() {
        for spelling in ["müller", "MÜLLER", "mu\u{308}ller", "xn--mller-kva"] {
            let address = normalize_email(&format!("zoe@{spelling}.example"));
            assert_eq!(address.expect(spelling), "zoe@xn--mller-kva.example");
        }
        for letter in ["ß", "ı", "é", "а"] {
            let other = normalize_email(&format!("mike@g{letter}thub.com")).expect(letter);
            assert!(other.starts_with("mike@xn--"), "{other}");
            assert!(normalize_email(&format!("m{letter}ke@example.com")).is_err());
        }
    }

    #[test]
    fn invalid_addresses_are_refused() {
        let invalid = "@ a a@ @b.example a@b@c a@evil@company a\0@example.com .a@example.com a.@example.com \
            a..b@example.com a@[127.0.0.1] a@127.0.0.1 a@example..com a@.example a@example. a@-b.example a@b-.example \
            a@under_score.example a,b@example.com <a@example.com> ä@münchen.de a(c)@example.com a\u{7f}@example.com";
        let with_spaces = [
            "a b@example.com",
            "a\r\nbcc: x@example.com",
            "a@exa mple.com",
            "\"a b\"@example.com",
        ];
        let full_width_at = [
            "a＠example.com",
            "a@evil.com＠example.com",
            "a＠evil.com@example.com",
        ];
        for bad in invalid
            .split(' ')
            .chain(with_spaces)
            .chain(full_width_at)
            .chain([""])
        {
            assert!(normalize_email(bad).is_err(), "{bad:?}");
        }
        let error = normalize_email("nobody").expect_err("no @");
        assert!(
            matches!(&error, Error::Invalid { field: "email", message } if message.to_string().contains('@')),
            "{error:?}"
        );
        assert!(normalize_email(&format!("{}@example.com", "a".repeat(65))).is_err());
        assert!(normalize_email(&format!("a@{}.example", "b".repeat(64))).is_err());
        assert!(normalize_email(&format!("a@{}example", "b.".repeat(130))).is_err());
        assert!(normalize_email(&"a".repeat(10_000_000)).is_err());
    }

    proptest! {
        #[test]
        fn normalizing_twice_changes_nothing(text in "[ \\t]?[A-Za-zａ-ｚＡ-Ｚ0-9.+ıſ\u{212a}-]{1,12}[@＠][A-Za-z0-9．.-]{1,12}") {
            if let Ok(once) = normalize_email(&text) {
                prop_assert!(once.is_ascii());
                prop_assert_eq!(normalize_email(&once).expect("normalize again"), once);
            }
        }

        #[test]
        fn normalizing_never_panics(text in "\\PC{0,40}@?\\PC{0,40}") {
            let _ = normalize_email(&text);
        }
    }
}
