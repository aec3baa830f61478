//! Codes: the short one that a user types, and the long one with which the device polls.
//!
//! A device code is the user code, a dot and a secret. So both name the same request.

use sha2::{Digest as _, Sha256};
use sojourn_base::random;

/// Without vowels, a code spells no word, and has no letter that looks like a digit (RFC 8628, 6.1).
const LETTERS: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";
const USER_CODE_CHARS: usize = 8;

/// Eight of [`LETTERS`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct UserCode(String);

impl UserCode {
    pub fn generate() -> Self {
        // 128 bits leave no measurable bias
        let mut number = u128::from_le_bytes(random::bytes());
        let mut code = String::new();
        for _ in 0..USER_CODE_CHARS {
            code.push(LETTERS[(number % LETTERS.len() as u128) as usize].into());
            number /= LETTERS.len() as u128;
        }
        Self(code)
    }

    /// Ignores case, spaces and punctuation.
    pub fn parse(typed: &str) -> Option<Self> {
        let letters = typed.chars().filter(|it| it.is_alphanumeric());
        let code: String = letters
            .take(USER_CODE_CHARS + 1)
            .map(|it| it.to_ascii_uppercase())
            .collect();
        let is_valid =
            code.len() == USER_CODE_CHARS && code.bytes().all(|it| LETTERS.contains(&it));
        is_valid.then_some(Self(code))
    }

    pub fn of_device_code(device_code: &str) -> Option<Self> {
        Self::parse(device_code.split_once('.')?.0)
    }

    pub fn new_device_code(&self) -> String {
        format!("{}.{}", self.0, random::token::<32>())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// As people read it: `BCDF-GHJK`.
    pub fn to_display(&self) -> String {
        let (first, second) = self.0.split_at(USER_CODE_CHARS / 2);
        format!("{first}-{second}")
    }
}

pub(super) fn digest_device_code(device_code: &str) -> [u8; 32] {
    Sha256::digest(device_code).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn case_spaces_and_dashes_do_not_matter() {
        let code = UserCode::generate();
        let shown = code.to_display();
        for typed in [
            shown.to_lowercase(),
            format!(" {} ", shown.replace('-', " – ")),
            shown,
        ] {
            assert_eq!(UserCode::parse(&typed).as_ref(), Some(&code), "{typed}");
        }
        assert_eq!(
            UserCode::of_device_code(&code.new_device_code()),
            Some(code)
        );
        for wrong in [
            "",
            "BCDF-GHJ",
            "BCDF-GHJKL",
            "ABCD-EFGH",
            "BCDF-GHJ1",
            "BCDF-GHß",
        ] {
            assert_eq!(UserCode::parse(wrong), None, "{wrong}");
        }
    }
}
