//! Certificate: reads from an X.509 certificate what operators must know: how long it is valid, and
//! who issued it.
//!
//! The node presents certificates and does not verify them, so it needs only a few fields (RFC
//! 5280, section 4.1).

use jiff::Timestamp;
use tokio_rustls::rustls::pki_types::CertificateDer;

use crate::config::problem::SettingsProblem;

const SEQUENCE: u8 = 0x30;
/// The version, which old certificates lack.
const VERSION: u8 = 0xa0;
const OCTET_STRING: u8 = 0x04;
const EXTENSIONS: u8 = 0xa3;
/// How the extension with the authority's key identifier begins: its OID, 2.5.29.35.
const AUTHORITY_KEY: &[u8] = &[0x06, 0x03, 0x55, 0x1d, 0x23];
const KEY_IDENTIFIER: u8 = 0x80;
const UTC_TIME: u8 = 0x17;
const GENERALIZED_TIME: u8 = 0x18;

/// Some fields of a certificate.
struct CertificateFields<'a> {
    /// Encoded names.
    issuer: &'a [u8],
    subject: &'a [u8],
    not_before: Timestamp,
    not_after: Timestamp,
}

/// From when to when the first certificate of a chain is valid; `None` if it cannot be read.
pub fn read_validity(chain: &[CertificateDer<'_>]) -> Option<(Timestamp, Timestamp)> {
    let own = parse_certificate(chain.first()?)?;
    Some((own.not_before, own.not_after))
}

/// The key identifier of a certificate's issuer, and its serial number. Together they identify it.
pub fn read_authority_and_serial(der: &[u8]) -> Option<(&[u8], &[u8])> {
    let (certificate, _) = read_element(der, SEQUENCE)?;
    let (fields, _) = read_element(certificate, SEQUENCE)?;
    let (_, fields) = read_element(fields, VERSION)?;
    let (_, serial, fields) = split_element(fields)?;
    let (_, extensions) = list_elements(fields).find(|(tag, _)| *tag == EXTENSIONS)?;
    let (extensions, _) = read_element(extensions, SEQUENCE)?;
    let extension = list_elements(extensions).find_map(|(_, it)| it.strip_prefix(AUTHORITY_KEY))?;
    let (value, _) = read_element(extension, OCTET_STRING)?;
    let (value, _) = read_element(value, SEQUENCE)?;
    let (authority, _) = read_element(value, KEY_IDENTIFIER)?;
    Some((authority, serial))
}

/// The tag and the content of each element.
fn list_elements(der: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    let elements = std::iter::successors(split_element(der), |&(_, _, rest)| split_element(rest));
    elements.map(|(tag, content, _)| (tag, content))
}

/// What is wrong with a certificate chain now, as the end of a sentence. A node can present it, but
/// clients refuse it.
pub(crate) fn check_chain(chain: &[CertificateDer<'_>], now: Timestamp) -> Vec<SettingsProblem> {
    // browsers judge a certificate that we cannot read
    let fields: Vec<CertificateFields<'_>> = chain
        .iter()
        .filter_map(|der| parse_certificate(der))
        .collect();
    let mut problems = Vec::new();
    for (at, certificate) in fields.iter().enumerate() {
        let which = if at == 0 {
            String::new()
        } else {
            format!("certificate {} of the chain ", at + 1)
        };
        if certificate.not_after < now {
            let why = format!(
                "{which}expired on {:.10}",
                certificate.not_after.to_string()
            );
            problems.push(SettingsProblem::new(
                why,
                "renew it: browsers and apps refuse to connect",
            ));
        } else if certificate.not_before > now {
            let why = format!("{which}is not valid before {}", certificate.not_before);
            problems.push(SettingsProblem::new(why, "check the clock of this machine"));
        }
    }
    let is_issuer =
        |issued: &CertificateFields<'_>, by: &CertificateFields<'_>| issued.issuer == by.subject;
    let is_out_of_order = |at: usize| {
        let has_issuer = || fields.iter().any(|other| is_issuer(&fields[at], other));
        !is_issuer(&fields[at], &fields[at + 1]) && has_issuer()
    };
    if (0..fields.len().saturating_sub(1)).any(is_out_of_order) {
        let hint = "put the certificate of this host first, and after each one that of its issuer";
        problems.push(SettingsProblem::new("has a chain in the wrong order", hint));
    }
    problems
}

fn parse_certificate<'a>(der: &'a CertificateDer<'_>) -> Option<CertificateFields<'a>> {
    let (certificate, _) = read_element(der, SEQUENCE)?;
    let (fields, _) = read_element(certificate, SEQUENCE)?;
    let fields = read_element(fields, VERSION).map_or(fields, |(_, rest)| rest);
    let (_, _, fields) = split_element(fields)?; // serial number
    let (_, _, fields) = split_element(fields)?; // signature algorithm
    let (issuer, fields) = read_element(fields, SEQUENCE)?;
    let (validity, fields) = read_element(fields, SEQUENCE)?;
    let (subject, _) = read_element(fields, SEQUENCE)?;
    let (not_before, rest) = read_time(validity)?;
    let (not_after, _) = read_time(rest)?;
    Some(CertificateFields {
        issuer,
        subject,
        not_before,
        not_after,
    })
}

/// The content of the first element, if it has this tag, and what follows it.
fn read_element(der: &[u8], expected_tag: u8) -> Option<(&[u8], &[u8])> {
    let (tag, content, rest) = split_element(der)?;
    (tag == expected_tag).then_some((content, rest))
}

/// The tag and the content of the first element, and what follows it (X.690, section 8.1).
fn split_element(der: &[u8]) -> Option<(u8, &[u8], &[u8])> {
    let (tag, rest) = der.split_first()?;
    let (first, rest) = rest.split_first()?;
    let (length, rest) = match first {
        0..=0x7f => (usize::from(*first), rest),
        0x81..=0x84 => {
            let (bytes, rest) = rest.split_at_checked(usize::from(first & 0x7f))?;
            (
                bytes
                    .iter()
                    .fold(0, |length, byte| length << 8 | usize::from(*byte)),
                rest,
            )
        }
        _ => return None,
    };
    let (content, rest) = rest.split_at_checked(length)?;
    Some((*tag, content, rest))
}

/// Reads `240131120000Z` or `20240131120000Z`, always in UTC and with seconds (RFC 5280, section
/// 4.1.2.5).
fn read_time(der: &[u8]) -> Option<(Timestamp, &[u8])> {
    let (tag, text, rest) = split_element(der)?;
    let text = std::str::from_utf8(text).ok()?;
    let digits = match tag {
        UTC_TIME if text < "5" => format!("20{text}"),
        UTC_TIME => format!("19{text}"),
        GENERALIZED_TIME => text.to_owned(),
        _ => return None,
    };
    let (date, time) = digits.split_at_checked(8)?;
    Some((format!("{date}T{time}").parse().ok()?, rest))
}

#[cfg(test)]
mod tests {
    use jiff::ToSpan as _;
    use rcgen::{
        BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, date_time_ymd,
    };

    use super::*;

    /// A certificate for a host, the one that signed it, and that one's issuer, all valid in the
    /// year 2024.
    fn chain() -> Vec<CertificateDer<'static>> {
        let params = |name: &str| {
            let mut params = CertificateParams::new([name.to_owned()]).expect("name a certificate");
            params.distinguished_name.push(DnType::CommonName, name);
            (params.not_before, params.not_after) =
                (date_time_ymd(2024, 1, 1), date_time_ymd(2024, 12, 31));
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            params
        };
        let key = || KeyPair::generate().expect("create a key");
        let root_key = key();
        let middle_key = key();
        let host_key = key();
        let root = params("root")
            .self_signed(&root_key)
            .expect("create a certificate");
        let root_issuer = Issuer::new(params("root"), root_key);
        let middle = params("middle")
            .signed_by(&middle_key, &root_issuer)
            .expect("create a certificate");
        let middle_issuer = Issuer::new(params("middle"), middle_key);
        let host = params("host")
            .signed_by(&host_key, &middle_issuer)
            .expect("create a certificate");
        [host, middle, root]
            .into_iter()
            .map(|certificate| certificate.der().clone())
            .collect()
    }

    fn check(chain: &[CertificateDer<'_>], at: &str) -> Vec<String> {
        let at = at.parse().expect("parse a time");
        check_chain(chain, at)
            .into_iter()
            .map(|problem| problem.message)
            .collect()
    }

    #[test]
    fn expired_and_future_certificates_are_reported() {
        let chain = chain();
        assert_eq!(check(&chain, "2024-06-01T00:00:00Z"), [""; 0]);
        assert_eq!(
            check(&chain[..1], "2025-06-01T00:00:00Z"),
            ["expired on 2024-12-31"]
        );
        assert_eq!(
            check(&chain[..1], "2023-06-01T00:00:00Z"),
            ["is not valid before 2024-01-01T00:00:00Z"]
        );
        assert_eq!(
            check(&chain, "2025-06-01T00:00:00Z")[1],
            "certificate 2 of the chain expired on 2024-12-31"
        );
        let far = rcgen::generate_simple_self_signed(["localhost".to_owned()])
            .expect("create a certificate");
        let now = Timestamp::now();
        let is_valid =
            |at: Timestamp| check_chain(std::slice::from_ref(far.cert.der()), at).is_empty();
        assert!(
            is_valid(now) && is_valid(now + (24 * 365 * 100).hours()),
            "the year 4096 needs another format"
        );
    }

    #[test]
    fn only_chains_in_wrong_order_are_reported() {
        let chain = chain();
        let order = |order: &[usize]| {
            let sorted: Vec<_> = order.iter().map(|at| chain[*at].clone()).collect();
            check(&sorted, "2024-06-01T00:00:00Z")
        };
        for valid in [&[0][..], &[0, 1], &[0, 1, 2], &[0, 2]] {
            assert_eq!(order(valid), [""; 0], "{valid:?}");
        }
        for wrong in [&[0, 2, 1][..], &[1, 0, 2], &[2, 1, 0]] {
            assert_eq!(
                order(wrong),
                ["has a chain in the wrong order"],
                "{wrong:?}"
            );
        }
    }

    #[test]
    fn damaged_certificates_are_ignored() {
        let whole = chain().remove(0);
        for length in 0..whole.len() {
            let part = CertificateDer::from(whole[..length].to_vec());
            assert!(check_chain(&[part], Timestamp::now()).is_empty());
        }
    }
}
