//! Token format: the text of a personal access token.
//!
//! `sjt_`, thirty random characters of base62, and their CRC-32 in six more, like GitHub's tokens.
//! Keys begin with `sjk_` instead, and guest links with `sjp_`. Secret scanners find a token by its
//! prefix and confirm it by its checksum.

use sojourn_base::random;
use sojourn_store::state::TokenKind;

/// The prefix of every personal access token. Those of the other kinds have the same length.
pub const PREFIX: &str = prefix_of(TokenKind::Token);
/// The number of random characters, and of checksum characters after them.
const RANDOM_CHARS: usize = 30;
const CHECKSUM_CHARS: usize = 6;

const BASE62: &[u8; 62] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

pub const fn prefix_of(kind: TokenKind) -> &'static str {
    match kind {
        TokenKind::Token => "sjt_",
        TokenKind::Key => "sjk_",
        TokenKind::GuestLink => "sjp_",
    }
}

/// Generates a new token.
pub fn generate_token(kind: TokenKind) -> String {
    let mut text = String::with_capacity(PREFIX.len() + RANDOM_CHARS + CHECKSUM_CHARS);
    text.push_str(prefix_of(kind));
    while text.len() < PREFIX.len() + RANDOM_CHARS {
        for byte in random::bytes::<RANDOM_CHARS>() {
            // 248 is 4 × 62: higher bytes would make some characters more likely
            if byte < 248 && text.len() < PREFIX.len() + RANDOM_CHARS {
                text.push(char::from(BASE62[usize::from(byte) % 62]));
            }
        }
    }
    let sum = checksum(&text[PREFIX.len()..]);
    text.push_str(&sum);
    text
}

/// The CRC-32 of a text as six base62 digits.
fn checksum(text: &str) -> String {
    let mut rest = crc32fast::hash(text.as_bytes());
    let mut digits = [b'0'; CHECKSUM_CHARS];
    for digit in digits.iter_mut().rev() {
        *digit = BASE62[(rest % 62) as usize];
        rest /= 62;
    }
    digits.iter().map(|digit| char::from(*digit)).collect()
}

/// Whether a text has the form of a token, so that mistyped and invented ones need no lookup.
pub fn is_well_formed(text: &str, kind: TokenKind) -> bool {
    let Some(rest) = text.strip_prefix(prefix_of(kind)) else {
        return false;
    };
    rest.len() == RANDOM_CHARS + CHECKSUM_CHARS
        && rest.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && checksum(&rest[..RANDOM_CHARS]) == rest[RANDOM_CHARS..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_has_the_format_that_scanners_expect() {
        let is_well_formed = |text: &str| is_well_formed(text, TokenKind::Token);
        let token = generate_token(TokenKind::Token);
        assert!(
            token.starts_with("sjt_") && token.len() == 40 && is_well_formed(&token),
            "{token}"
        );
        assert_ne!(token, generate_token(TokenKind::Token));
        // the CRC-32 of 30 zeros according to zlib
        assert_eq!(checksum(&"0".repeat(30)), in_base62(0x77e5_db82));
        for at in 4..token.len() {
            let other = if token.as_bytes()[at] == b'a' {
                "b"
            } else {
                "a"
            };
            let changed = format!("{}{other}{}", &token[..at], &token[at + 1..]);
            assert!(!is_well_formed(&changed), "{changed}");
        }
        for invalid in [
            "",
            "sjt_",
            "sjt",
            &token[..39],
            &format!("{token}0"),
            &token.replace("sjt_", "ghp_"),
            &generate_token(TokenKind::Key),
        ] {
            assert!(!is_well_formed(invalid), "{invalid}");
        }
        assert!(!is_well_formed(&format!("sjt_{}", "ä".repeat(18))));
    }

    fn in_base62(mut number: u32) -> String {
        let mut digits = Vec::new();
        for _ in 0..6 {
            digits.insert(0, char::from(BASE62[(number % 62) as usize]));
            number /= 62;
        }
        digits.into_iter().collect()
    }
}
