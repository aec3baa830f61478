//! Digests: the hash functions that other programs build their password hashes from.
//!
//! A stored hash names its function, so the choice is made at run time.

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Digest as _;

/// A hash function.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DigestKind {
    Md5,
    Sha1,
    Sha224,
    Sha256,
    Sha384,
    Sha512,
}

/// Evaluates `$body` with `$function` as the type that `$kind` names.
macro_rules! with_function {
    ($kind:expr, $function:ident => $body:expr) => {
        match $kind {
            DigestKind::Md5 => with_function!(@ md5::Md5, $function, $body),
            DigestKind::Sha1 => with_function!(@ sha1::Sha1, $function, $body),
            DigestKind::Sha224 => with_function!(@ sha2::Sha224, $function, $body),
            DigestKind::Sha256 => with_function!(@ sha2::Sha256, $function, $body),
            DigestKind::Sha384 => with_function!(@ sha2::Sha384, $function, $body),
            DigestKind::Sha512 => with_function!(@ sha2::Sha512, $function, $body),
        }
    };
    (@ $type:ty, $function:ident, $body:expr) => {{
        type $function = $type;
        $body
    }};
}

impl DigestKind {
    const ALL: [Self; 6] = [
        Self::Md5,
        Self::Sha1,
        Self::Sha224,
        Self::Sha256,
        Self::Sha384,
        Self::Sha512,
    ];

    /// The name in stored hashes. Most programs use the same.
    pub fn name(self) -> &'static str {
        match self {
            Self::Md5 => "md5",
            Self::Sha1 => "sha1",
            Self::Sha224 => "sha224",
            Self::Sha256 => "sha256",
            Self::Sha384 => "sha384",
            Self::Sha512 => "sha512",
        }
    }

    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    /// The bytes of a digest.
    pub fn length(self) -> usize {
        with_function!(self, Function => Function::output_size())
    }

    /// The digest of all parts, one after the other.
    pub fn digest(self, parts: &[&[u8]]) -> Vec<u8> {
        with_function!(self, Function => {
            let mut function = Function::new();
            for part in parts {
                function.update(part);
            }
            function.finalize().to_vec()
        })
    }

    /// RFC 2104.
    pub fn hmac(self, key: &[u8], message: &[u8]) -> Vec<u8> {
        with_function!(self, Function => {
            let hmac = Hmac::<Function>::new_from_slice(key).expect("HMAC takes keys of any length");
            hmac.chain_update(message).finalize().into_bytes().to_vec()
        })
    }

    /// RFC 8018.
    pub fn pbkdf2(self, password: &[u8], salt: &[u8], rounds: u32, length: usize) -> Vec<u8> {
        let mut out = vec![0; length];
        with_function!(self, Function => pbkdf2::pbkdf2_hmac::<Function>(password, salt, rounds, &mut out));
        out
    }
}
