//! TLS: the certificates of the HTTP port and of the Redis port, for TLS 1.2 and 1.3.
//!
//! Programs such as certbot and cert-manager renew a certificate while the node runs. They replace
//! its files, or a symbolic link on the way to them. So the node reads the files again every few
//! seconds and compares the certificates. This also works on network file systems, and where
//! modification times do not change.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use arc_swap::ArcSwap;
use jiff::Timestamp;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert};
use tokio_rustls::rustls::sign::{CertifiedKey, SigningKey};
use tokio_rustls::rustls::{ServerConfig, version};

use crate::config::{SettingsProblem, read_certificates, read_private_key, read_validity};
use crate::error::{Error, Result};
use crate::tls_provider::tls_provider;

/// How often the files are read again.
const RELOAD_INTERVAL: Duration = Duration::from_secs(2);

/// TLS of one port.
pub struct PortTls {
    pub acceptor: TlsAcceptor,
    pub certificate: Arc<PortCertificate>,
}

/// The certificate chain that a port presents, its key, and the PEM files of both.
#[derive(Debug)]
pub struct PortCertificate {
    cert: PathBuf,
    key: PathBuf,
    current: ArcSwap<CertifiedKey>,
}

/// Loads TLS from a certificate chain and its key, both PEM files. `protocols` are offered by ALPN.
///
/// # Errors
/// `Internal`, with a hint, if a file cannot be used or the key does not match the certificate.
pub fn load_tls(cert: &Path, key: &Path, protocols: &[&[u8]]) -> Result<PortTls> {
    let pair = read_pair(cert, key).map_err(|SettingsProblem { message, hint }| {
        Error::Internal(format!("{message}\nhint: {hint}"))
    })?;
    let certificate = Arc::new(PortCertificate {
        cert: cert.to_owned(),
        key: key.to_owned(),
        current: ArcSwap::from_pointee(pair),
    });
    let config = server_config(certificate.clone(), protocols)?;
    Ok(PortTls {
        acceptor: TlsAcceptor::from(Arc::new(config)),
        certificate,
    })
}

pub(super) fn server_config(
    certificates: Arc<dyn ResolvesServerCert>,
    protocols: &[&[u8]],
) -> Result<ServerConfig> {
    let mut config = ServerConfig::builder_with_provider(tls_provider())
        .with_protocol_versions(&[&version::TLS13, &version::TLS12])
        .map_err(|e| Error::internal("cannot set up TLS", e))?
        .with_no_client_auth()
        .with_cert_resolver(certificates);
    config.alpn_protocols = protocols.iter().map(|protocol| protocol.to_vec()).collect();
    Ok(config)
}

/// Object identifiers in keys that `ring` cannot use, as DER (X.690, section 8.19).
const UNSUPPORTED_KEYS: [(&[u8], &str); 5] = [
    (b"\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0a", "RSA-PSS"),
    (b"\x06\x05\x2b\x81\x04\x00\x23", "P-521"),
    (b"\x06\x05\x2b\x81\x04\x00\x0a", "secp256k1"),
    (b"\x06\x07\x2a\x86\x48\xce\x38\x04\x01", "DSA"),
    (b"\x06\x03\x2b\x65\x71", "Ed448"),
];

/// Reads a certificate chain and the key that matches it. The problem names the file at fault.
fn read_pair(cert: &Path, key: &Path) -> Result<CertifiedKey, SettingsProblem> {
    let at_fault = |setting: &str, file: &Path, SettingsProblem { message, hint }| {
        SettingsProblem::new(format!("{setting} {} {message}", file.display()), hint)
    };
    let chain = match read_certificates(cert) {
        Err(_) if read_private_key(cert).is_ok() && read_certificates(key).is_ok() => {
            let message = format!(
                "tls_cert {} holds the key, and tls_key the certificate",
                cert.display()
            );
            return Err(SettingsProblem::new(message, "swap tls_cert and tls_key"));
        }
        chain => chain.map_err(|problem| at_fault("tls_cert", cert, problem))?,
    };
    let private = read_private_key(key).map_err(|problem| at_fault("tls_key", key, problem))?;
    let signer = load_signer(private).map_err(|problem| at_fault("tls_key", key, problem))?;
    find_pair(chain, signer, key).map_err(|problem| at_fault("tls_cert", cert, problem))
}

fn load_signer(key: PrivateKeyDer<'static>) -> Result<Arc<dyn SigningKey>, SettingsProblem> {
    let has = |identifier: &[u8]| {
        key.secret_der()
            .windows(identifier.len())
            .any(|part| part == identifier)
    };
    let kind = UNSUPPORTED_KEYS
        .into_iter()
        .find(|(identifier, _)| has(identifier))
        .map(|(_, kind)| kind);
    tls_provider()
        .key_provider
        .load_private_key(key)
        .map_err(|_| {
            let what = match kind {
                Some(kind) => format!("is a {kind} key, which is not supported"),
                None => "is damaged, or of a kind that is not supported".to_owned(),
            };
            SettingsProblem::new(
                what,
                "use a key for P-256, P-384, Ed25519, or RSA with 2048 to 4096 bits",
            )
        })
}

/// Joins a chain with the key of its first certificate.
fn find_pair(
    chain: Vec<CertificateDer<'static>>,
    signer: Arc<dyn SigningKey>,
    key: &Path,
) -> Result<CertifiedKey, SettingsProblem> {
    use tokio_rustls::rustls::{Error as TlsError, InconsistentKeys};
    let pair = CertifiedKey::new(chain, signer);
    match pair.keys_match() {
        // not an error: the library cannot compare all keys
        Ok(()) | Err(TlsError::InconsistentKeys(InconsistentKeys::Unknown)) => Ok(pair),
        Err(TlsError::InconsistentKeys(_)) => {
            let fits = |other: &CertificateDer<'static>| {
                CertifiedKey::new(vec![other.clone()], pair.key.clone())
                    .keys_match()
                    .is_ok()
            };
            if pair.cert.iter().any(fits) {
                let hint =
                    "put the certificate of this host first, and after each one that of its issuer";
                return Err(SettingsProblem::new("has a chain in the wrong order", hint));
            }
            let hint = "use the key with which the certificate was requested";
            Err(SettingsProblem::new(
                format!("does not fit {}", key.display()),
                hint,
            ))
        }
        Err(_) => Err(SettingsProblem::new(
            "holds a damaged certificate",
            "copy the file again",
        )),
    }
}

impl PortCertificate {
    /// From when to when the certificate is valid that the port presents now; `None` if the
    /// certificate cannot be read.
    pub fn validity(&self) -> Option<(Timestamp, Timestamp)> {
        read_validity(&self.current.load().cert)
    }

    /// What the port presents now.
    pub fn current(&self) -> Arc<CertifiedKey> {
        self.current.load_full()
    }

    /// Presents a renewed certificate to new connections as soon as its key matches, until `stop`
    /// is ready. `port` is the name of the port in log lines.
    pub async fn reload_after_renewals(
        self: Arc<Self>,
        port: &'static str,
        stop: impl Future<Output = ()>,
    ) {
        tokio::select! {
            () = stop => {}
            () = self.reload_repeatedly(port) => {}
        }
    }

    async fn reload_repeatedly(self: &Arc<Self>, port: &'static str) {
        let mut last_failure: Option<SettingsProblem> = None;
        let mut is_logged = false;
        loop {
            tokio::time::sleep(RELOAD_INTERVAL).await;
            let files = self.clone();
            let read =
                tokio::task::spawn_blocking(move || read_pair(&files.cert, &files.key)).await;
            match read.unwrap_or_else(|e| Err(SettingsProblem::new(e.to_string(), "see the log"))) {
                Ok(pair) => {
                    last_failure = None;
                    if pair.cert != self.current.load().cert {
                        self.current.store(Arc::new(pair));
                        tracing::info!(port, file = %self.cert.display(), "using the renewed certificate");
                    }
                }
                // not logged yet: perhaps only one of the files has been replaced so far
                Err(problem) if last_failure.as_ref() != Some(&problem) => {
                    last_failure = Some(problem);
                    is_logged = false;
                }
                Err(SettingsProblem {
                    message: cause,
                    hint,
                }) if !is_logged => {
                    is_logged = true;
                    tracing::warn!(port, %cause, "cannot reload the certificate, keeping the old one; hint: {hint}");
                }
                Err(_) => {}
            }
        }
    }
}

impl ResolvesServerCert for PortCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        Some(self.current.load_full())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::future::pending;

    use tokio::time::timeout;

    use super::*;
    use crate::logging::captured_log::capture_thread_log;

    #[test]
    fn unusable_pairs_are_described() {
        let dir = tempfile::tempdir().expect("create a directory");
        let cert = dir.path().join("cert.pem");
        let key = dir.path().join("key.pem");
        let create = || {
            rcgen::generate_simple_self_signed(["localhost".to_owned()])
                .expect("create a certificate")
        };
        let own = create();
        let other = create();
        let chain = own.cert.pem();
        let private = own.signing_key.serialize_pem();
        let unsupported = |(identifier, _): (&[u8], &str)| {
            let der = [b"\x30\x20\x02\x01\x00\x30\x0b", identifier].concat();
            let text = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, der);
            format!("-----BEGIN PRIVATE KEY-----\n{text}\n-----END PRIVATE KEY-----\n")
        };
        let mut pairs = vec![
            (private.clone(), chain.clone(), "swap tls_cert and tls_key"),
            (
                other.cert.pem() + &chain,
                private.clone(),
                "in the wrong order",
            ),
            (other.cert.pem(), private.clone(), "does not fit"),
            (
                chain.clone(),
                private.replace('\n', ""),
                "lost its line ends",
            ),
        ];
        pairs.extend(UNSUPPORTED_KEYS.map(|kind| (chain.clone(), unsupported(kind), kind.1)));
        for (cert_text, key_text, cause) in pairs {
            fs::write(&cert, cert_text).expect("write the certificate");
            fs::write(&key, key_text).expect("write the key");
            let problem = read_pair(&cert, &key)
                .expect_err("read an unusable pair")
                .to_string();
            assert!(
                problem.contains(cause) && problem.contains("hint: "),
                "{cause}: {problem}"
            );
        }
        fs::write(&cert, chain + &other.cert.pem()).expect("write the certificate");
        fs::write(&key, private).expect("write the key");
        read_pair(&cert, &key).expect("read a pair");
    }

    #[tokio::test(start_paused = true)]
    async fn unusable_renewal_keeps_the_old_certificate() {
        let (log, _until_the_end) = capture_thread_log();
        let dir = tempfile::tempdir().expect("create a directory");
        let cert = dir.path().join("cert.pem");
        let key = dir.path().join("key.pem");
        let create = || {
            rcgen::generate_simple_self_signed(["localhost".to_owned()])
                .expect("create a certificate")
        };
        let old = create();
        let new = create();
        fs::write(&cert, old.cert.pem()).expect("write the certificate");
        fs::write(&key, old.signing_key.serialize_pem()).expect("write the key");
        let certificate = load_tls(&cert, &key, &[])
            .expect("load the certificate")
            .certificate;
        let presented_after = async |time: Duration| {
            let reloading = certificate.clone().reload_after_renewals("HTTP", pending());
            timeout(time, reloading)
                .await
                .expect_err("reload until the timeout");
            certificate.current.load().cert[0].clone()
        };
        let minute = Duration::from_secs(60);
        assert_eq!(presented_after(minute).await, *old.cert.der());
        let new_chain = new.cert.pem();
        // without its key, incomplete, empty
        for unusable in [new_chain.as_str(), &new_chain[..100], ""] {
            fs::write(&cert, unusable).expect("write the certificate");
            assert_eq!(
                presented_after(RELOAD_INTERVAL * 3 / 2).await,
                *old.cert.der()
            );
            assert_eq!(log.take_lines(), "", "a warning after the first failure");
            assert_eq!(presented_after(minute).await, *old.cert.der());
            let lines = log.take_lines();
            assert!(
                lines.lines().count() == 1 && lines.contains("WARN") && lines.contains("hint: "),
                "{lines}"
            );
        }
        fs::write(&cert, new_chain).expect("write the certificate");
        fs::write(&key, new.signing_key.serialize_pem()).expect("write the key");
        assert_eq!(presented_after(minute).await, *new.cert.der());
        let lines = log.take_lines();
        assert!(
            lines.lines().count() == 1 && lines.contains("INFO"),
            "{lines}"
        );
    }
}
