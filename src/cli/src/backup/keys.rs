//! Keys: encrypts and decrypts backups with `age`, and makes the key for them.

use std::fs::{self, OpenOptions};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use age::armor::ArmoredReader;
use age::secrecy::ExposeSecret as _;
use age::stream::StreamWriter;
use sojourn_base::config::{BackupRecipient, decode_text};

use super::Failure;

/// How encrypted files begin, also those that are written as text.
const ENCRYPTED: [&[u8]; 2] = [b"age-encryption.org/", b"-----BEGIN AGE ENCRYPTED FILE"];

/// Whether an encrypted file begins with these bytes.
pub fn is_encrypted(start: &[u8]) -> bool {
    ENCRYPTED.iter().any(|mark| start.starts_with(mark))
}

/// Encrypts what is written to `output`. The result is complete only after [`StreamWriter::finish`].
///
/// # Errors
/// The recipients cannot be combined, or `output` fails.
pub fn encrypt<W: Write>(output: W, recipients: &[BackupRecipient]) -> io::Result<StreamWriter<W>> {
    let keys = recipients.iter().map(BackupRecipient::as_recipient);
    let encryptor = age::Encryptor::with_recipients(keys).map_err(io::Error::other)?;
    encryptor.wrap_output(output)
}

/// Decrypts a backup with the private keys in a file.
///
/// # Errors
/// There is no key, or none that fits; the backup is encrypted twice.
pub fn decrypt(
    backup: impl BufRead + 'static,
    key_file: Option<&Path>,
) -> Result<Box<dyn Read>, Failure> {
    let key_file = key_file.ok_or_else(|| {
        let why = "this backup is encrypted, or was encrypted twice if you have already decrypted it\nhint: name the \
                   file with its private key: --key FILE";
        Failure::Usage(why.into())
    })?;
    let keys = read_keys(key_file)?;
    let failed = |e: &dyn std::fmt::Display| {
        Failure::because(
            "cannot decrypt the backup",
            e,
            "use the private key that belongs to one of backup.recipients",
        )
    };
    let decryptor = age::Decryptor::new_buffered(ArmoredReader::new(backup));
    let decryptor = decryptor.map_err(|e| failed(&e))?;
    let keys = keys.iter().map(|key| key.as_ref() as &dyn age::Identity);
    let mut content = BufReader::new(decryptor.decrypt(keys).map_err(|e| failed(&e))?);
    let start = content.fill_buf().map_err(|e| {
        let hint = "name a complete, unchanged file that `sojourn backup` wrote";
        Failure::because("cannot read the backup", e, hint)
    })?;
    if is_encrypted(start) {
        return Err(Failure::because(
            "this backup is encrypted twice",
            "`sojourn backup` has encrypted it to backup.recipients, and another program again",
            "remove the outer encryption with `age -d -i KEY FILE > NEW_FILE`, and name the new file; in scripts that \
             encrypt backups themselves, use `sojourn backup --plain -`",
        ));
    }
    Ok(Box::new(content))
}

fn read_keys(file: &Path) -> Result<Vec<Box<dyn age::Identity + Send + Sync>>, Failure> {
    let failed = |e: io::Error| {
        Failure::because(
            format!("cannot read the private key in {}", file.display()),
            e,
            "name the file that `sojourn backup --new-key` or age-keygen wrote",
        )
    };
    let text = fs::read(file).and_then(decode_text).map_err(failed)?;
    // password managers add blanks
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    if !lines.iter().any(|line| line.starts_with("AGE-SECRET-KEY")) {
        let why = if lines.iter().any(|line| line.starts_with("age1")) {
            "it holds only the public key"
        } else {
            "it holds no key"
        };
        return Err(failed(io::Error::new(io::ErrorKind::InvalidData, why)));
    }
    let text = lines.join("\n");
    let keys = age::IdentityFile::from_buffer(text.as_bytes()).map_err(failed)?;
    keys.into_identities()
        .map_err(io::Error::other)
        .map_err(failed)
}

/// Writes a new private key to `file`, as age-keygen does, and returns the public key.
///
/// # Errors
/// The file exists, or cannot be written.
pub fn create(file: &Path) -> Result<String, Failure> {
    #[expect(deprecated, reason = "older versions of `age` know no other kind")]
    let key = age::x25519::Identity::generate();
    let public = key.to_public().to_string();
    let text = format!(
        "# public key: {public}\n{}\n",
        key.to_string().expose_secret()
    );
    let mut options = OpenOptions::new();
    // never replaced: without the old key, the old backups are lost
    options.write(true).create_new(true).mode(0o600);
    let written = options.open(file).and_then(|mut file| {
        file.write_all(text.as_bytes())?;
        file.sync_all()
    });
    written.map_err(|e| {
        Failure::because(
            format!("cannot write {}", file.display()),
            e,
            "name a new file in a directory that you can write to",
        )
    })?;
    Ok(public)
}
