//! Cluster secret: the secret that this node stores, the keys derived from it, and this node's part
//! in a rotation.
//!
//! A rotation has three stages: trust the old and the new authority, present a certificate of the
//! new one, adopt the new secret. No node enters a stage before all nodes have completed the one
//! before. A stage is on disk before the node reports it, because the leader then continues. The
//! log never contains the secret: the rotation in it is useless without the old secret.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, LazyLock};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hkdf::Hkdf;
use parking_lot::RwLock;
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use sojourn_base::error::{Error, Result};
use sojourn_base::hex;
use sojourn_base::random;
use sojourn_store::replicated_log::KEY_SALT_SETTING;
use sojourn_store::state::{Key, State, codec, files};

use crate::rpc::messages::TrustStatus;
use crate::transport::certificates::Certificates;
use crate::transport::join_token::JoinToken;
use crate::transport::keys::{Authority, Ed25519PublicKey, PrivateKey};

/// The file with the cluster secret.
const SECRET_FILE: &str = "secret";
/// The file with the progress of a rotation.
const ROTATION_FILE: &str = "secret.next";
/// The file with the public keys of former authorities, one a line.
const FORMER_AUTHORITIES_FILE: &str = "secret.former";
/// How many derived keys are cached. There are far fewer purposes, but some contain a salt.
const CACHED_KEYS_MAX: usize = 64;

/// The stages of a rotation, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum RotationStage {
    /// Accept certificates of both authorities.
    TrustBoth,
    /// Present a certificate of the new authority.
    PresentNew,
    /// Store the new secret and trust only its authority.
    AdoptNew,
}

/// A rotation as the log and the disk store it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rotation {
    pub stage: RotationStage,
    /// The public keys of the old and of the new authority.
    pub old_authority: Ed25519PublicKey,
    pub new_authority: Ed25519PublicKey,
    /// The new secret is derived from the old one and this salt.
    salt: [u8; 32],
}

impl Rotation {
    /// Creates a rotation away from `secret`, in its first stage.
    pub fn generate(secret: &str) -> Self {
        let salt = random::bytes();
        let new_authority =
            Authority::from_secret(derive_next_secret(secret, &salt).as_bytes()).public_key();
        Self {
            stage: RotationStage::TrustBoth,
            old_authority: authority_key(secret),
            new_authority,
            salt,
        }
    }

    /// Derives the new secret. `None` if this rotation does not belong to `secret`.
    fn new_secret(&self, secret: &str) -> Option<String> {
        let next = derive_next_secret(secret, &self.salt);
        (authority_key(secret) == self.old_authority && authority_key(&next) == self.new_authority)
            .then_some(next)
    }

    /// This rotation in another stage.
    pub fn at_stage(&self, stage: RotationStage) -> Self {
        Self {
            stage,
            ..self.clone()
        }
    }

    /// Whether both are the same rotation, in any stage.
    fn is_same(&self, other: &Self) -> bool {
        (self.old_authority, self.new_authority, self.salt)
            == (other.old_authority, other.new_authority, other.salt)
    }
}

fn derive_next_secret(secret: &str, salt: &[u8; 32]) -> String {
    URL_SAFE_NO_PAD.encode(derive_key(secret, Some(salt), "sojourn rotated secret"))
}

fn derive_key(secret: &str, salt: Option<&[u8]>, purpose: &str) -> [u8; 32] {
    let mut key = [0; 32];
    let secret = Hkdf::<Sha256>::new(salt, secret.as_bytes());
    secret
        .expand(purpose.as_bytes(), &mut key)
        .expect("derive 32 bytes");
    key
}

fn authority_key(secret: &str) -> Ed25519PublicKey {
    Authority::from_secret(secret.as_bytes()).public_key()
}

/// What this node stores.
struct SecretState {
    secret: String,
    /// The public key of the secret's authority.
    authority: Ed25519PublicKey,
    /// The rotation that this node takes part in.
    rotation: Option<Rotation>,
    /// The keys derived from `secret`, by purpose. They are replaced together with it.
    cached_keys: BTreeMap<String, [u8; 32]>,
}

/// The cluster secret of this node, and the certificates that follow from it.
pub struct ClusterSecret {
    dir: PathBuf,
    state: RwLock<SecretState>,
    /// Whether the settings contain a secret.
    is_configured: bool,
    pub certificates: Arc<Certificates>,
}

impl ClusterSecret {
    /// Opens the secret's files in `dir`, for the node with this secret and key. Resumes an
    /// interrupted rotation. `is_configured` says whether the secret comes from the settings.
    ///
    /// # Errors
    /// `Internal`, if a file cannot be read or no certificate can be created.
    pub fn open(
        dir: &Path,
        secret: String,
        is_configured: bool,
        own: PrivateKey,
    ) -> Result<Arc<Self>> {
        let certificates = Certificates::new(&Authority::from_secret(secret.as_bytes()), own)?;
        let authority = authority_key(&secret);
        let rotation = read_rotation(&dir.join(ROTATION_FILE))?
            .filter(|rotation| rotation.old_authority == authority);
        let state = SecretState {
            secret,
            authority,
            rotation,
            cached_keys: BTreeMap::new(),
        };
        update_certificates(&certificates, &state)?;
        Ok(Arc::new(Self {
            dir: dir.to_owned(),
            state: RwLock::new(state),
            is_configured,
            certificates,
        }))
    }

    /// The cluster secret.
    pub fn current(&self) -> String {
        self.state.read().secret.clone()
    }

    /// See [`ReplicatedLog::derived_key`](sojourn_store::replicated_log::ReplicatedLog::derived_key).
    pub fn salted_key(&self, purpose: &str, state: &State) -> [u8; 32] {
        static SALT_KEY: LazyLock<Key> = LazyLock::new(|| Key::setting(KEY_SALT_SETTING));
        let Some(salt) = state.current().entries.get(&SALT_KEY) else {
            return self.derived_key(purpose);
        };
        let salt = String::from_utf8_lossy(salt.value());
        self.derived_key(&format!("{purpose} {salt}"))
    }

    fn derived_key(&self, purpose: &str) -> [u8; 32] {
        if let Some(key) = self.state.read().cached_keys.get(purpose) {
            return *key;
        }
        let mut state = self.state.write();
        if state.cached_keys.len() >= CACHED_KEYS_MAX {
            state.cached_keys.clear();
        }
        let key = derive_key(&state.secret, None, purpose);
        state.cached_keys.insert(purpose.to_owned(), key);
        key
    }

    /// Derives a key for one purpose from each secret that a node may have during `rotation`, if
    /// there is one: from this node's own, and from the new one if this node has not adopted it
    /// yet.
    pub fn derived_keys(&self, purpose: &str, rotation: Option<&Rotation>) -> Vec<[u8; 32]> {
        let secret = self.current();
        let new_secret = rotation.and_then(|rotation| rotation.new_secret(&secret));
        std::iter::once(&secret)
            .chain(&new_secret)
            .map(|secret| derive_key(secret, None, purpose))
            .collect()
    }

    /// The public key of the cluster's authority.
    pub fn authority(&self) -> Ed25519PublicKey {
        self.state.read().authority
    }

    /// The authorities that this node uses, for the leader that drives a rotation.
    pub fn trust_status(&self) -> TrustStatus {
        let (issuer, trusted) = self.certificates.authorities();
        TrustStatus {
            issuer,
            trusted,
            stored: self.authority(),
            is_configured: self.is_configured,
        }
    }

    /// Enters the stage of `target`, a rotation from the log, and stores it on disk. Does nothing
    /// if this node has entered the stage before, or if the rotation belongs to another secret.
    /// Blocks.
    ///
    /// # Errors
    /// `Internal`, if the disk fails; the stage is not entered then.
    pub fn enter_stage(&self, target: &Rotation) -> Result<()> {
        let (secret, current) = {
            let state = self.state.read();
            (state.secret.clone(), state.rotation.clone())
        };
        let is_behind =
            current.is_none_or(|current| !current.is_same(target) || current.stage < target.stage);
        let Some(new_secret) = target.new_secret(&secret).filter(|_| is_behind) else {
            return Ok(());
        };
        let failed =
            |e: io::Error| Error::from_io(&e, format!("cannot store the cluster's secret: {e}"));
        let state = match target.stage {
            RotationStage::TrustBoth | RotationStage::PresentNew => {
                files::write_private_file(&self.dir.join(ROTATION_FILE), &codec::encode(target))
                    .map_err(failed)?;
                SecretState {
                    authority: target.old_authority,
                    secret,
                    rotation: Some(target.clone()),
                    cached_keys: BTreeMap::new(),
                }
            }
            RotationStage::AdoptNew => {
                self.store_new_secret(&new_secret, target).map_err(failed)?;
                SecretState {
                    authority: target.new_authority,
                    secret: new_secret,
                    rotation: None,
                    cached_keys: BTreeMap::new(),
                }
            }
        };
        update_certificates(&self.certificates, &state)?;
        *self.state.write() = state;
        if target.stage == RotationStage::AdoptNew {
            tracing::info!("the cluster's secret was rotated, and this node uses the new one");
            if self.is_configured {
                tracing::warn!(
                    "the secret in the settings is no longer the cluster's; hint: take it out of them"
                );
            }
        }
        Ok(())
    }

    fn store_new_secret(&self, new_secret: &str, rotation: &Rotation) -> io::Result<()> {
        let mut former = read_former_authorities(&self.dir)?;
        former.push_str(&hex::encode(&rotation.old_authority));
        former.push('\n');
        files::write_private_file(&self.dir.join(FORMER_AUTHORITIES_FILE), former.as_bytes())?;
        files::write_private_file(
            &self.dir.join(SECRET_FILE),
            format!("{new_secret}\n").as_bytes(),
        )?;
        match std::fs::remove_file(self.dir.join(ROTATION_FILE)) {
            Err(e) if e.kind() != io::ErrorKind::NotFound => Err(e),
            _ => Ok(()),
        }
    }
}

/// Rotates the certificates to what this state of the secret requires.
fn update_certificates(certificates: &Certificates, state: &SecretState) -> Result<()> {
    let current = Authority::from_secret(state.secret.as_bytes());
    let next = state.rotation.as_ref().and_then(|rotation| {
        let new_secret = rotation.new_secret(&state.secret)?;
        Some((
            rotation.stage,
            Authority::from_secret(new_secret.as_bytes()),
        ))
    });
    match next {
        None => {
            let trusted = vec![current.public_key()];
            certificates.rotate(&current, trusted)
        }
        Some((stage, next)) => {
            let trusted = vec![current.public_key(), next.public_key()];
            certificates.rotate(
                if stage == RotationStage::TrustBoth {
                    &current
                } else {
                    &next
                },
                trusted,
            )
        }
    }
}

fn read_rotation(path: &Path) -> Result<Option<Rotation>> {
    let failed = |e: io::Error| {
        let path = path.display();
        Error::Internal(format!(
            "{path}: {e}\nhint: delete the file, and put the cluster's secret into `secret`"
        ))
    };
    match std::fs::read(path) {
        Ok(bytes) => codec::decode(&bytes).map(Some).map_err(failed),
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(e) => Err(failed(e)),
    }
}

fn read_former_authorities(dir: &Path) -> io::Result<String> {
    match std::fs::read_to_string(dir.join(FORMER_AUTHORITIES_FILE)) {
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        read => read,
    }
}

/// Whether `secret` was the cluster's before a rotation, as far as the node in `dir` knows.
pub fn was_cluster_secret(dir: &Path, secret: &str) -> bool {
    was_authority(dir, &authority_key(secret))
}

/// Whether a join token belongs to the cluster of the node in `dir` with this secret. It may be
/// from before a rotation.
pub fn is_token_for_cluster(token: &JoinToken, dir: &Path, secret: &str) -> bool {
    token.authority == authority_key(secret) || was_authority(dir, &token.authority)
}

fn was_authority(dir: &Path, key: &Ed25519PublicKey) -> bool {
    // an unreadable file counts as an empty one: this only chooses an error message
    read_former_authorities(dir)
        .unwrap_or_default()
        .lines()
        .any(|line| line == hex::encode(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = "0123456789abcdef0123456789abcdef";

    fn open(dir: &Path, secret: &str) -> Arc<ClusterSecret> {
        ClusterSecret::open(dir, secret.into(), false, PrivateKey::from_seed(&[1; 32]))
            .expect("open the secret")
    }

    fn stored_secret(dir: &Path) -> String {
        std::fs::read_to_string(dir.join(SECRET_FILE))
            .expect("read the secret")
            .trim()
            .to_owned()
    }

    #[test]
    fn rotation_stages_survive_restarts() {
        let dir = tempfile::tempdir().expect("create a directory");
        let rotation = Rotation::generate(OLD);
        let both = vec![rotation.old_authority, rotation.new_authority];
        for (stage, issuer) in [
            (RotationStage::TrustBoth, rotation.old_authority),
            (RotationStage::PresentNew, rotation.new_authority),
        ] {
            open(dir.path(), OLD)
                .enter_stage(&rotation.at_stage(stage))
                .expect("enter the stage");
            let reopened = open(dir.path(), OLD);
            assert_eq!(reopened.certificates.authorities(), (issuer, both.clone()));
            reopened
                .enter_stage(&rotation.at_stage(RotationStage::TrustBoth))
                .expect("ignore an earlier stage");
            assert_eq!(
                reopened.certificates.authorities().0,
                issuer,
                "a node never returns to an earlier stage"
            );
        }
        let last = open(dir.path(), OLD);
        last.enter_stage(&rotation.at_stage(RotationStage::AdoptNew))
            .expect("enter the last stage");
        let new = stored_secret(dir.path());
        assert_eq!(
            (last.current(), last.authority()),
            (new.clone(), rotation.new_authority)
        );
        assert!(new != OLD && new.len() >= 32 && !dir.path().join(ROTATION_FILE).exists());
        for status in [last.trust_status(), open(dir.path(), &new).trust_status()] {
            assert_eq!([status.issuer, status.stored], [rotation.new_authority; 2]);
            assert_eq!(status.trusted, [rotation.new_authority]);
        }
        last.enter_stage(&rotation.at_stage(RotationStage::TrustBoth))
            .expect("ignore a completed rotation");
        assert_eq!(
            last.certificates.authorities().1,
            [rotation.new_authority],
            "replaying the log changes nothing"
        );
        assert!(was_cluster_secret(dir.path(), OLD) && !was_cluster_secret(dir.path(), &new));
    }

    #[test]
    fn derived_keys_follow_the_purpose_and_the_secret() {
        let dir = tempfile::tempdir().expect("create a directory");
        let secret = open(dir.path(), OLD);
        for purpose in ["tokens", "tokens 7", "tokens"] {
            assert_eq!(secret.derived_key(purpose), derive_key(OLD, None, purpose));
        }
        secret
            .enter_stage(&Rotation::generate(OLD).at_stage(RotationStage::AdoptNew))
            .expect("enter the last stage");
        let new = stored_secret(dir.path());
        assert_eq!(
            secret.derived_key("tokens"),
            derive_key(&new, None, "tokens")
        );
    }

    #[test]
    fn leftover_rotation_file_is_ignored_after_a_crash() {
        let dir = tempfile::tempdir().expect("create a directory");
        let rotation = Rotation::generate(OLD);
        open(dir.path(), OLD)
            .enter_stage(&rotation)
            .expect("enter the first stage");
        let leftover = std::fs::read(dir.path().join(ROTATION_FILE)).expect("read the file");
        open(dir.path(), OLD)
            .enter_stage(&rotation.at_stage(RotationStage::AdoptNew))
            .expect("enter the last stage");
        std::fs::write(dir.path().join(ROTATION_FILE), leftover).expect("write the file");
        let authorities = open(dir.path(), &stored_secret(dir.path()))
            .certificates
            .authorities();
        assert_eq!(
            authorities,
            (rotation.new_authority, vec![rotation.new_authority])
        );
    }

    #[test]
    fn rotation_of_another_cluster_is_ignored() {
        let dir = tempfile::tempdir().expect("create a directory");
        let secret = open(dir.path(), OLD);
        let other = Rotation::generate("another secret of thirty-two bytes");
        secret
            .enter_stage(&other.at_stage(RotationStage::AdoptNew))
            .expect("ignore the rotation");
        secret
            .enter_stage(&Rotation {
                old_authority: secret.authority(),
                ..other
            })
            .expect("ignore the rotation");
        assert_eq!(secret.current(), OLD);
        assert_eq!(secret.certificates.authorities().1.len(), 1);
    }
}
