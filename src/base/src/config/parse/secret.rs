//! Secret: text that signs cookies or protects the cluster. It is never printed, and rejected if it
//! is easy to guess.
//!
//! Examples from manuals end up in production: the one of express-session is "keyboard cat". Length
//! alone does not show that, so the check removes well-known words first, and enough other
//! characters must remain.

use std::fmt;

use sha2::{Digest as _, Sha256};

use crate::hex;
use crate::limits::{self, SECRET_BYTES_MIN};

/// A secret. Its debug output contains only its length.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Wraps a text without checking its strength.
    pub fn new(text: impl Into<String>) -> Self {
        Self(text.into())
    }

    /// The text, for example as the key of a MAC.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Secret({} bytes)", self.0.len())
    }
}

/// Shorter parts of a secret are also parts of common words.
const QUOTED_BYTES_MIN: usize = 6;

/// Hides every part of these secrets in a text of another server. Some servers repeat what they do
/// not understand.
pub fn hide_secrets(text: &str, secrets: &[&str]) -> String {
    let mut shown = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(next) = rest.chars().next() {
        let ends = || rest.char_indices().map(|(at, c)| at + c.len_utf8());
        let quoted = secrets.iter().filter_map(|secret| {
            ends()
                .take_while(|end| secret.contains(&rest[..*end]))
                .last()
        });
        let quoted = quoted.max().unwrap_or_default();
        if quoted >= QUOTED_BYTES_MIN || secrets.contains(&&rest[..quoted]) && quoted > 0 {
            shown += "(hidden)";
            rest = &rest[quoted..];
        } else {
            shown.push(next);
            rest = &rest[next.len_utf8()..];
        }
    }
    shown
}

/// Parts of example secrets from manuals, in lower case, without separators. If one contains
/// another, the longer one comes first.
const WELL_KNOWN: &str = "\
    thisisasecret keyboardcat shhhhh changethis changeme replaceme replacethis supersecret topsecret mysecret \
    yoursecret secretkey sessionsecret cookiesecret password insecure unsafe default development production example \
    testing sojourn session cookie secret generate random string please 0123456789 1234567890 123456789 12345678 \
    abcdefghijklmnopqrstuvwxyz abcdefgh abcdef fedcba qwertyuiop qwerty asdfgh deadbeef cafebabe";

/// Bytes that must remain after well-known parts were removed.
const UNKNOWN_BYTES_MIN: usize = 16;

/// Minimum number of different bytes. For comparison: 16 random bytes in hexadecimal have about 14.
const DISTINCT_BYTES_MIN: usize = 8;

/// Why a text is too weak as a secret; `None` if it is strong enough.
pub fn find_weakness(text: &str) -> Option<String> {
    if is_well_known(text) {
        return Some("is a well-known example, or repeats itself".into());
    }
    if text.len() < SECRET_BYTES_MIN {
        return Some(format!(
            "has only {} bytes instead of at least {SECRET_BYTES_MIN}",
            text.len()
        ));
    }
    None
}

fn is_well_known(text: &str) -> bool {
    let mut rest: String = text
        .to_lowercase()
        .chars()
        .filter(|c| c.is_alphanumeric())
        .collect();
    let original_len = rest.len();
    for part in WELL_KNOWN.split(' ') {
        rest = rest.replace(part, "");
    }
    let is_example = rest.len() < original_len && rest.len() < UNKNOWN_BYTES_MIN;
    is_example || (text.len() >= SECRET_BYTES_MIN && is_repetitive(text))
}

fn is_repetitive(text: &str) -> bool {
    let bytes = text.as_bytes();
    let mut distinct = bytes.to_vec();
    distinct.sort_unstable();
    distinct.dedup();
    let period = (1..=bytes.len())
        .find(|p| bytes[*p..] == bytes[..bytes.len() - p])
        .unwrap_or(bytes.len());
    distinct.len() < DISTINCT_BYTES_MIN || period <= bytes.len() / 2
}

/// Whether an operator may choose this secret for an app. Some apps encode their secret in the header
/// and others do not, so one with `%` or a blank would arrive in two forms.
pub fn is_valid_app_secret(secret: &str) -> bool {
    let lengths = limits::CHOSEN_SECRET_BYTES_MIN..=limits::PASSWORD_BYTES_MAX;
    lengths.contains(&secret.len()) && secret.bytes().all(|c| c.is_ascii_graphic() && c != b'%')
}

/// What the settings keep of an app's secret.
pub(crate) fn digest_secret(secret: &str) -> String {
    hex::encode(&Sha256::digest(secret))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn well_known_secrets_are_weak_at_any_length() {
        for text in [
            "keyboard cat",
            "secret",
            "changeme",
            "keyboard cat keyboard cat keyboard cat",
            "CHANGE_ME_change-me-CHANGE_ME_changeme",
            "your-super-secret-session-secret-please-change-this",
            "0123456789abcdef0123456789abcdef",
            "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa",
            "abababababababababababababababababab",
            "k3jfh2k3jfh2k3jfh2k3jfh2k3jfh2k3jfh2",
            "x9$Lq2!vRt7^mWz4x9$Lq2!vRt7^mWz4",
        ] {
            let why = find_weakness(text).unwrap_or_default();
            assert_eq!(why, "is a well-known example, or repeats itself", "{text}");
        }
    }

    #[test]
    fn only_long_random_secrets_are_strong() {
        for (short, bytes) in [("x9$Lq2!vRt7^mWz4kJ8#nB5&pD1*fG6", 31), ("", 0)] {
            assert_eq!(
                find_weakness(short),
                Some(format!("has only {bytes} bytes instead of at least 32"))
            );
        }
        assert_eq!(find_weakness("x9$Lq2!vRt7^mWz4kJ8#nB5&pD1*fG6y"), None);
        assert_eq!(
            find_weakness("9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"),
            None
        );
        assert!((0..1_000).all(|_| find_weakness(&crate::random::token::<33>()).is_none()));
    }

    #[test]
    fn answers_are_shown_without_parts_of_secrets() {
        let hide = |text: &str| hide_secrets(text, &["x9Lq2!vRt7", "AHgAeDlMcTIhdlJ0Nw=="]);
        assert_eq!(
            hide("unknown command AUTH, with args: 'x9Lq2!vRt7'"),
            "unknown command AUTH, with args: '(hidden)'"
        );
        assert_eq!(
            hide("500 what is AUTH PLAIN AHgAeDlMcTI…?"),
            "500 what is AUTH PLAIN (hidden)…?"
        );
        assert_eq!(hide("535 5.7.8 Ungültig: vRt"), "535 5.7.8 Ungültig: vRt");
        assert_eq!(
            hide_secrets("535 authentication failed", &[""]),
            "535 authentication failed"
        );
    }

    #[test]
    fn debug_output_hides_the_secret() {
        assert_eq!(format!("{:?}", Secret::new("x9$Lq2!v")), "Secret(8 bytes)");
    }
}
