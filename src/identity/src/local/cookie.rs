//! Cookie: signs and verifies the session cookie exactly as `express-session` does.
//!
//! The format is `s:<sid>.<HMAC-SHA256 in base64 without padding>`, percent-encoded like
//! JavaScript's `encodeURIComponent`. The first secret signs, all verify. Signatures are compared
//! as *encoded* strings in constant time, because four different last characters decode to the same
//! bytes and only one of them is valid.

pub(crate) mod recent;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use recent::RecentCookies;
use sha2::Sha256;
use subtle::ConstantTimeEq as _;

/// The longest cookie value that is parsed, in bytes as sent. Our own have at most 171.
pub const COOKIE_MAX: usize = 256;

/// Length of a signature in unpadded base64.
const SIGNATURE_CHARS: usize = 43;

/// Characters that `encodeURIComponent` escapes.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'!')
    .remove(b'~')
    .remove(b'*')
    .remove(b'\'')
    .remove(b'(')
    .remove(b')');

/// The cookie secrets, each as an HMAC with its key set.
pub struct Signer {
    keys: Vec<Hmac<Sha256>>,
    recent: RecentCookies<VerifiedCookie>,
}

impl Signer {
    /// Creates a signer: the first secret signs, all verify.
    ///
    /// # Panics
    /// If `secrets` is empty. The configuration rules this out.
    pub fn new<S: AsRef<[u8]>>(secrets: &[S]) -> Self {
        assert!(
            !secrets.is_empty(),
            "at least one cookie secret is required"
        );
        let key = |s: &S| Hmac::new_from_slice(s.as_ref()).expect("HMAC takes keys of any length");
        Self {
            keys: secrets.iter().map(key).collect(),
            recent: RecentCookies::new(),
        }
    }

    /// The signed cookie value for `sid`, ready for `Set-Cookie`.
    pub fn sign(&self, sid: &str) -> String {
        let signature = signature(&self.keys[0], sid.as_bytes());
        let signature = std::str::from_utf8(&signature).expect("base64 is ASCII");
        let mut out = String::with_capacity(sid.len() + SIGNATURE_CHARS + 24);
        out.push_str("s%3A");
        out.extend(utf8_percent_encode(sid, ESCAPED));
        out.push('.');
        out.extend(utf8_percent_encode(signature, ESCAPED));
        out
    }

    /// The session id in a cookie value as sent, if one of the secrets signed it. `None` if the
    /// value is unsigned, badly encoded or longer than [`COOKIE_MAX`]. Decodes once.
    pub fn verify(&self, raw: &str) -> Option<VerifiedCookie> {
        self.recent
            .get_or_verify(raw, || self.verify_signature(raw))
    }

    fn verify_signature(&self, raw: &str) -> Option<VerifiedCookie> {
        let mut buffer = [0; COOKIE_MAX];
        let signed = percent_decode(raw, &mut buffer)?.strip_prefix(b"s:")?;
        let dot = signed.iter().rposition(|b| *b == b'.')?;
        let sid = &signed[..dot];
        let received = &signed[dot + 1..];
        let is_valid = |key: &Hmac<Sha256>| bool::from(signature(key, sid).ct_eq(received));
        if sid.is_empty() {
            return None;
        }
        let secret = self.keys.iter().position(is_valid)?;
        Some(VerifiedCookie {
            sid: std::str::from_utf8(sid).ok()?.to_owned(),
            is_outdated: secret > 0,
        })
    }
}

/// Whether a cookie value looks signed, whatever its signature.
pub fn has_signature(raw: &str) -> bool {
    let mut buffer = [0; COOKIE_MAX];
    let signed = percent_decode(raw, &mut buffer).and_then(|value| value.strip_prefix(b"s:"));
    signed.is_some_and(|signed| {
        signed
            .iter()
            .rposition(|b| *b == b'.')
            .is_some_and(|dot| signed.len() - dot > SIGNATURE_CHARS)
    })
}

/// The content of a cookie with a valid signature.
#[derive(Clone, PartialEq, Eq)]
pub struct VerifiedCookie {
    /// The session id.
    pub sid: String,
    /// Whether an older secret signed it, so that the cookie should be set again.
    pub is_outdated: bool,
}

/// Never prints the secrets.
impl std::fmt::Debug for Signer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Signer({} secrets)", self.keys.len())
    }
}

fn signature(key: &Hmac<Sha256>, sid: &[u8]) -> [u8; SIGNATURE_CHARS] {
    let digest = key.clone().chain_update(sid).finalize().into_bytes();
    let mut out = [0; SIGNATURE_CHARS];
    STANDARD_NO_PAD
        .encode_slice(digest, &mut out)
        .expect("32 bytes take 43 characters");
    out
}

/// Percent-decodes `raw` once into `buffer`. `None` if it is too long or a `%` is not followed by
/// two hex digits.
fn percent_decode<'a>(raw: &str, buffer: &'a mut [u8; COOKIE_MAX]) -> Option<&'a [u8]> {
    if raw.len() > COOKIE_MAX {
        return None;
    }
    let mut bytes = raw.bytes();
    let mut length = 0;
    while let Some(byte) = bytes.next() {
        buffer[length] = if byte == b'%' {
            hex_value(bytes.next()?)? << 4 | hex_value(bytes.next()?)?
        } else {
            byte
        };
        length += 1;
    }
    Some(&buffer[..length])
}

fn hex_value(digit: u8) -> Option<u8> {
    char::from(digit)
        .to_digit(16)
        .and_then(|d| u8::try_from(d).ok())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde::Deserialize;

    use super::*;

    #[derive(Deserialize)]
    struct Vectors {
        secrets: Vec<String>,
        /// Index of the secret, session id, cookie value.
        cookies: Vec<(usize, String, String)>,
    }

    /// 200 cookies created by the npm packages.
    fn vectors() -> Vectors {
        serde_json::from_str(include_str!("../../../../tests/data/cookies.json"))
            .expect("parse cookies.json")
    }

    fn signer() -> Signer {
        Signer::new(&["keyboard cat"])
    }

    fn verified(signer: &Signer, raw: &str) -> Option<String> {
        signer.verify(raw).map(|verified| verified.sid)
    }

    const SID: &str = "AbCdEfGhIjKlMnOpQrStUvWxYz012345";

    #[test]
    fn cookies_match_those_of_express_byte_for_byte() {
        let Vectors { secrets, cookies } = vectors();
        assert_eq!(cookies.len(), 200);
        for (secret, sid, cookie) in &cookies {
            let signer = Signer::new(&[&secrets[*secret]]);
            assert_eq!(&signer.sign(sid), cookie);
            assert_eq!(verified(&signer, cookie).as_ref(), Some(sid));
            assert!(
                cookie.len() < 171,
                "the longest cookie fits the limit: {cookie}"
            );
        }
    }

    #[test]
    fn first_secret_signs_and_all_verify() {
        let Vectors { secrets, cookies } = vectors();
        let signer = Signer::new(&secrets);
        for (_, sid, cookie) in &cookies {
            assert_eq!(verified(&signer, cookie).as_ref(), Some(sid));
        }
        assert_eq!(signer.sign(SID), Signer::new(&secrets[..1]).sign(SID));
        assert_eq!(
            verified(&Signer::new(&secrets[1..]), &signer.sign(SID)),
            None
        );
        let outdated = |cookie: &str| signer.verify(cookie).map(|verified| verified.is_outdated);
        assert_eq!(outdated(&signer.sign(SID)), Some(false));
        assert_eq!(outdated(&Signer::new(&secrets[1..]).sign(SID)), Some(true));
    }

    #[test]
    fn recent_cookies_never_vouch_for_other_ones() {
        let signer = signer();
        // more cookies than slots, so that most meet another cookie in their slot
        for number in 0..2 * recent::SLOTS {
            let sid = format!("{number:032}");
            let cookie = signer.sign(&sid);
            for _ in 0..2 {
                assert_eq!(verified(&signer, &cookie).as_ref(), Some(&sid));
            }
            assert_eq!(verified(&signer, &cookie.replacen('0', "1", 1)), None);
            assert_eq!(verified(&signer, &cookie[..number % cookie.len()]), None);
        }
    }

    #[test]
    fn unescaped_cookie_is_accepted() {
        let cookie = signer().sign(SID);
        let plain = percent_encoding::percent_decode_str(&cookie)
            .decode_utf8()
            .expect("decode the cookie");
        assert!(plain.starts_with("s:"));
        assert_eq!(verified(&signer(), &plain).as_deref(), Some(SID));
        assert_eq!(
            verified(&signer(), &cookie.replace("%3A", "%3a")).as_deref(),
            Some(SID)
        );
        assert_eq!(
            verified(&signer(), &cookie.replace('%', "%25")),
            None,
            "cookies are decoded once"
        );
    }

    #[test]
    fn signature_has_one_valid_encoding() {
        let plain = |signature: &str| verified(&signer(), &format!("s:{SID}.{signature}"));
        let signature = signature(&signer().keys[0], SID.as_bytes());
        let signature = std::str::from_utf8(&signature).expect("base64 is ASCII");
        assert_eq!(plain(signature).as_deref(), Some(SID));
        let alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
        let (head, last) = signature.split_at(42);
        for other in alphabet.chars().filter(|c| !last.contains(*c)) {
            assert_eq!(plain(&format!("{head}{other}")), None, "{other}");
        }
        for tampered in [
            format!("{signature}="),
            format!("{signature}A"),
            format!("{signature} "),
            head.to_owned(),
            String::new(),
            signature.replace('+', "-").replace('/', "_") + "~",
        ] {
            assert_eq!(plain(&tampered), None, "{tampered}");
        }
    }

    #[test]
    fn malformed_cookies_are_refused() {
        let cookie = signer().sign(SID);
        let unsigned = cookie
            .strip_prefix("s%3A")
            .expect("strip the prefix")
            .to_owned();
        let long = signer().sign(&"x".repeat(COOKIE_MAX));
        for bad in [
            "", "s:", "s%3A", "s:.", "s:x", "s:x.", ".", "%", "%s", "s%3", "s:%zz.x", "s:%+1.x",
            SID, &unsigned, &long,
        ] {
            assert_eq!(verified(&signer(), bad), None, "{bad}");
        }
        assert_eq!(
            verified(&signer(), &signer().sign("")),
            None,
            "empty session id"
        );
        for end in 0..cookie.len() {
            assert_eq!(verified(&signer(), &cookie[..end]), None, "cut at {end}");
        }
        assert_eq!(verified(&signer(), &format!("{cookie}%")), None);
        assert_eq!(verified(&signer(), &format!("{cookie}%00")), None);
        let signature = signature(&signer().keys[0], b"\xff\xfe");
        let signature = std::str::from_utf8(&signature)
            .expect("base64 is ASCII")
            .replace('+', "%2B");
        assert_eq!(
            verified(&signer(), &format!("s%3A%ff%fe.{signature}")),
            None,
            "session id not in UTF-8"
        );
    }

    proptest! {
        #[test]
        fn signed_ids_are_verified(sid in "\\PC{1,20}") {
            prop_assert_eq!(verified(&signer(), &signer().sign(&sid)), Some(sid));
        }

        #[test]
        fn flipped_bit_invalidates_the_cookie(at in 0usize..83, bit in 0u8..8) {
            let cookie = signer().sign(SID);
            let mut bytes = cookie.clone().into_bytes();
            let at = at % bytes.len();
            bytes[at] ^= 1 << bit;
            if let Ok(flipped) = String::from_utf8(bytes) {
                let same = percent_encoding::percent_decode_str(&flipped).eq(percent_encoding::percent_decode_str(&cookie));
                prop_assert_eq!(verified(&signer(), &flipped).is_some(), same);
            }
        }

        #[test]
        fn arbitrary_values_are_refused_without_panic(raw in "(s:|s%3A)?[\\PC%.]{0,300}") {
            prop_assert_eq!(verified(&signer(), &raw), None);
        }
    }
}
