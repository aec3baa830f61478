//! PEM: reads certificates and private keys from files, and names what is wrong with them.
//!
//! No message quotes a file. Byte-order marks, UTF-16 and indented lines, as in YAML, do no harm.

use std::path::Path;

use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::text_file::decode_text;
use crate::config::problem::SettingsProblem;

/// What a PEM file should contain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PemContent {
    Certificate,
    PrivateKey,
}

/// Reads the certificates of a PEM file, at least one.
///
/// # Errors
/// What is wrong with the file, as the end of a sentence.
pub fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, SettingsProblem> {
    let text = read_pem_text(path, PemContent::Certificate)?;
    match CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<Vec<_>, _>>() {
        Ok(certificates) if certificates.is_empty() => {
            Err(describe_missing(&text, PemContent::Certificate))
        }
        Ok(certificates) => Ok(certificates),
        Err(_) => Err(describe_damage(&text)),
    }
}

/// Reads the first private key of a PEM file.
///
/// # Errors
/// What is wrong with the file, as the end of a sentence.
pub fn read_private_key(path: &Path) -> Result<PrivateKeyDer<'static>, SettingsProblem> {
    let text = read_pem_text(path, PemContent::PrivateKey)?;
    if text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED") {
        let hint =
            "nobody can enter its password at the start; remove it: openssl pkey -in OLD -out NEW";
        return Err(SettingsProblem::new("is encrypted", hint));
    }
    match PrivateKeyDer::pem_slice_iter(text.as_bytes()).next() {
        Some(Ok(key)) => Ok(key),
        Some(Err(_)) => Err(describe_damage(&text)),
        None => Err(describe_missing(&text, PemContent::PrivateKey)),
    }
}

/// The text of a PEM file, without blanks around its lines.
fn read_pem_text(path: &Path, content: PemContent) -> Result<String, SettingsProblem> {
    let bytes = std::fs::read(path).map_err(|e| {
        SettingsProblem::new(
            format!("cannot be read: {e}"),
            "it must be a file that this user may read",
        )
    })?;
    if let Some(problem) = describe_binary(&bytes, content) {
        return Err(problem);
    }
    let text = decode_text(bytes).map_err(|_| not_pem("is not a PEM file", content))?;
    Ok(text.lines().map(str::trim).collect::<Vec<_>>().join("\n"))
}

fn not_pem(what: &str, content: PemContent) -> SettingsProblem {
    let label = match content {
        PemContent::Certificate => "CERTIFICATE",
        PemContent::PrivateKey => "PRIVATE KEY",
    };
    SettingsProblem::new(
        what,
        format!("it must be a PEM file, which has the line -----BEGIN {label}-----"),
    )
}

/// What a binary file is: all of them begin with a sequence (X.690), and its first member shows the
/// type.
fn describe_binary(bytes: &[u8], content: PemContent) -> Option<SettingsProblem> {
    let [0x30, length, rest @ ..] = bytes else {
        return None;
    };
    let length_bytes = if *length < 0x80 {
        0
    } else {
        usize::from(length & 0x7f)
    };
    let command = match (rest.get(length_bytes..)?, content) {
        // RFC 7292, section 4: the version of PKCS #12 is 3
        ([0x02, 0x01, 0x03, ..], PemContent::Certificate) => {
            "openssl pkcs12 -in OLD -nokeys -out NEW"
        }
        ([0x02, 0x01, 0x03, ..], PemContent::PrivateKey) => {
            "openssl pkcs12 -in OLD -nocerts -nodes -out NEW"
        }
        ([0x02, ..], _) => "openssl pkey -inform der -in OLD -out NEW",
        ([0x30, ..], _) => "openssl x509 -inform der -in OLD -out NEW",
        _ => return None,
    };
    Some(SettingsProblem::new(
        "is a binary file, not a PEM file",
        format!("convert it: {command}"),
    ))
}

/// Why a file without the wanted content cannot be used.
fn describe_missing(text: &str, content: PemContent) -> SettingsProblem {
    let has_certificate = text.contains("-----BEGIN CERTIFICATE-----");
    match content {
        _ if text.trim().is_empty() => not_pem("is empty", content),
        PemContent::Certificate if text.contains("PRIVATE KEY-----") => SettingsProblem::new(
            "holds no certificate, but a private key",
            "is it the file for tls_key?",
        ),
        PemContent::Certificate => not_pem("holds no certificate", content),
        PemContent::PrivateKey if text.contains("-----BEGIN OPENSSH PRIVATE KEY-----") => {
            SettingsProblem::new(
                "is a key for SSH",
                "create a key for TLS: openssl genpkey -algorithm EC -pkeyopt \
                                 ec_paramgen_curve:P-256 -out NEW",
            )
        }
        PemContent::PrivateKey if has_certificate => SettingsProblem::new(
            "holds no private key, but a certificate",
            "is it the file for tls_cert?",
        ),
        PemContent::PrivateKey => not_pem("holds no private key", content),
    }
}

/// Why the sections of a file cannot be decoded.
fn describe_damage(text: &str) -> SettingsProblem {
    let is_alone = |marker: &str| marker.ends_with("-----") && marker.matches("-----").count() == 2;
    let mut markers = text.lines().filter(|line| line.starts_with("-----"));
    if text.contains("\\n") || !markers.all(is_alone) {
        let hint =
            "copy the file again with its lines; variables and secret stores often join them";
        return SettingsProblem::new("has lost its line ends", hint);
    }
    SettingsProblem::new("is damaged or incomplete", "copy the file again")
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const NAME: &str = "localhost";

    /// A certificate and its key as PEM.
    fn pair() -> [String; 2] {
        let pair =
            rcgen::generate_simple_self_signed([NAME.to_owned()]).expect("create a certificate");
        [pair.cert.pem(), pair.signing_key.serialize_pem()]
    }

    /// What is wrong with a file that has this content.
    fn read(content: &[u8]) -> [Option<SettingsProblem>; 2] {
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join("file.pem");
        fs::write(&path, content).expect("write the file");
        [
            read_certificates(&path).err(),
            read_private_key(&path).err(),
        ]
    }

    #[test]
    fn files_of_all_editors_are_read() {
        let [cert, key] = pair();
        let both = format!("subject=CN = {NAME}\n{cert}{key}");
        let utf16: Vec<u8> = format!("\u{feff}{both}")
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        let indented = both
            .lines()
            .map(|line| format!("    {line} \r\n"))
            .collect::<String>();
        for content in [
            both.as_bytes(),
            format!("\u{feff}{both}").as_bytes(),
            &utf16,
            indented.as_bytes(),
        ] {
            assert_eq!(read(content), [None, None]);
        }
    }

    #[test]
    fn unusable_files_are_described_without_their_content() {
        let [cert, key] = pair();
        let cert_der = decode(&cert);
        let key_der = decode(&key);
        let encrypted = key.replace("PRIVATE", "ENCRYPTED PRIVATE");
        let half = &key[..key.len() / 2];
        for (content, at, cause, hint) in [
            (cert_der.as_slice(), 0, "binary file", "x509 -inform der"),
            (&key_der, 1, "binary file", "pkey -inform der"),
            (
                b"\x30\x82\x09\x00\x02\x01\x03\x30",
                1,
                "binary file",
                "pkcs12 -in OLD -nocerts",
            ),
            (
                key.replace('\n', "").as_bytes(),
                1,
                "line ends",
                "copy the file again",
            ),
            (
                key.replace('\n', " ").as_bytes(),
                1,
                "line ends",
                "copy the file again",
            ),
            (
                key.replace('\n', "\\n").as_bytes(),
                1,
                "line ends",
                "copy the file again",
            ),
            (
                cert.replace('\n', "").as_bytes(),
                0,
                "line ends",
                "copy the file again",
            ),
            (encrypted.as_bytes(), 1, "encrypted", "openssl pkey"),
            (half.as_bytes(), 1, "damaged", "copy the file again"),
            (
                key.as_bytes(),
                0,
                "holds no certificate, but a private key",
                "tls_key",
            ),
            (
                cert.as_bytes(),
                1,
                "holds no private key, but a certificate",
                "tls_cert",
            ),
            (b"", 1, "empty", "-----BEGIN PRIVATE KEY-----"),
            (
                b"hunter2",
                0,
                "holds no certificate",
                "-----BEGIN CERTIFICATE-----",
            ),
            (
                b"\x00\xff",
                0,
                "not a PEM file",
                "-----BEGIN CERTIFICATE-----",
            ),
            (
                key.replace(" PRIVATE", " OPENSSH PRIVATE").as_bytes(),
                1,
                "a key for SSH",
                "openssl genpkey",
            ),
        ] {
            let problem = read(content)[at].clone().expect("find a problem");
            assert!(
                problem.message.contains(cause) && problem.hint.contains(hint),
                "{cause}: {problem}"
            );
            let secret = key.lines().nth(1).expect("find the key");
            let is_quoted =
                (0..secret.len() - 6).any(|at| problem.to_string().contains(&secret[at..at + 6]));
            assert!(!is_quoted, "{problem}");
        }
    }

    fn decode(pem: &str) -> Vec<u8> {
        use base64::Engine as _;
        let lines: String = pem.lines().filter(|line| !line.starts_with('-')).collect();
        base64::engine::general_purpose::STANDARD
            .decode(lines)
            .expect("decode the file")
    }
}
