//! Digests: how nodes compare the settings of backups, which are node settings but must be equal.

use sha2::{Digest as _, Sha256};

use super::schema::Setting;
use super::sections::backup::BackupConfig;
use super::typed::Config;

/// A setting and the digest of its value.
pub type SettingDigest = (Setting, [u8; 32]);

impl Config {
    /// Nothing on a node that makes no backups. Another one may take over at any time, and must write
    /// files that the same people can read.
    pub fn digest_backup_settings(&self) -> Vec<SettingDigest> {
        // folders and commands may fit one machine
        let BackupConfig {
            folder,
            schedule,
            keep: _,
            recipients,
            command: _,
        } = &self.backup;
        if folder.is_none() {
            return Vec::new();
        }
        let mut recipients: Vec<String> = recipients.iter().map(ToString::to_string).collect();
        recipients.sort_unstable();
        recipients.dedup();
        vec![
            (Setting::BackupAt, digest(&[schedule.to_string()])),
            (Setting::BackupRecipients, digest(&recipients)),
        ]
    }
}

/// The digest of a list of texts. Each is preceded by its length, so that no two lists look the
/// same.
fn digest(texts: &[String]) -> [u8; 32] {
    let mut hash = Sha256::new();
    for text in texts {
        hash.update((text.len() as u64).to_le_bytes());
        hash.update(text);
    }
    hash.finalize().into()
}
