//! Text file: reads settings, secrets and keys as editors and shells save them.
//!
//! Notepad begins a UTF-8 file with a byte-order mark, and older PowerShells write UTF-16. Neither
//! is a part of the text. Line ends at the end of a secret do not belong to it either; blanks do,
//! because they can be a part of a password.

use std::io;
use std::path::{Path, PathBuf};

/// Editors put it before the text, to show the encoding.
pub(crate) const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Reads a text file.
///
/// # Errors
/// The file cannot be read, or is not text. The error never quotes the file.
pub fn read_text_file(path: &Path) -> io::Result<String> {
    decode_text(std::fs::read(path)?)
}

/// Decodes UTF-8, or UTF-16 that begins with a byte-order mark. Removes the mark.
///
/// # Errors
/// `InvalidData` for other encodings.
pub fn decode_text(bytes: Vec<u8>) -> io::Result<String> {
    let text = match bytes.as_slice() {
        [0xff, 0xfe, rest @ ..] => String::from_utf16le(rest).ok(),
        [0xfe, 0xff, rest @ ..] => String::from_utf16be(rest).ok(),
        _ => String::from_utf8(bytes).ok(),
    };
    let mut text =
        text.ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "it is not UTF-8 text"))?;
    if text.starts_with(BYTE_ORDER_MARK) {
        text.drain(..BYTE_ORDER_MARK.len());
    }
    Ok(text)
}

/// Reads a file that contains a secret, such as a join token.
///
/// # Errors
/// Why this failed, with the path of the file. Some people write the secret itself where its path
/// belongs, so the path is left out if it may be one.
pub fn read_secret_file(path: &Path) -> Result<String, String> {
    std::fs::read(path)
        .and_then(decode_secret)
        .map_err(|e| describe_file_error(path, &e))
}

/// Why a file with a secret cannot be read.
fn describe_file_error(path: &Path, error: &io::Error) -> String {
    if is_certainly_path(path) {
        format!("cannot read {}: {error}", path.display())
    } else {
        format!("cannot read the file: {error}")
    }
}

/// Decodes a file that contains one secret, or a list of them. Line ends at its end do not belong
/// to the secret.
///
/// # Errors
/// As for [`decode_text`]; also if the file contains nothing but blanks.
fn decode_secret(bytes: Vec<u8>) -> io::Result<String> {
    let text = decode_text(bytes)?;
    if text.chars().all(|c| c.is_whitespace() || c == ',') {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "it is empty"));
    }
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}

/// Whether a value that should be a path certainly is one.
fn is_certainly_path(path: &Path) -> bool {
    let root_length = usize::from(path.is_absolute());
    let first_directory: PathBuf = path.components().take(root_length + 1).collect();
    path.exists() || path.components().count() > root_length + 1 && first_directory.is_dir()
}

/// Whether a value that should be a path is the content of a PEM file, or a key in base64.
pub(crate) fn is_key_material(text: &str) -> bool {
    // the shortest private key, Ed25519 without a public key, has 48 bytes
    let is_der = text.len() >= 64 && text.starts_with('M') && text.bytes().all(is_base64);
    text.contains("-----") || text.contains(['\r', '\n']) || is_der
}

fn is_base64(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/' | b'=')
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A text as Windows' PowerShell 5 writes it with `>`.
    fn utf16(text: &str) -> Vec<u8> {
        "\u{feff}"
            .encode_utf16()
            .chain(text.encode_utf16())
            .flat_map(u16::to_le_bytes)
            .collect()
    }

    #[test]
    fn text_is_decoded_without_byte_order_mark() {
        let big_endian = "\u{feff}ä€😀\n"
            .encode_utf16()
            .flat_map(u16::to_be_bytes)
            .collect();
        for bytes in [
            "ä€😀\n".into(),
            "\u{feff}ä€😀\n".into(),
            utf16("ä€😀\n"),
            big_endian,
        ] {
            assert_eq!(decode_text(bytes).expect("decode the text"), "ä€😀\n");
        }
        for bytes in [&b"\xff\xfea"[..], b"\xff\xfe\x00\xd8", b"caf\xe9"] {
            let error = decode_text(bytes.to_vec())
                .expect_err("decode another encoding")
                .to_string();
            assert_eq!(error, "it is not UTF-8 text");
        }
    }

    #[test]
    fn secret_has_no_line_end_but_blanks() {
        let read = |bytes: &[u8]| decode_secret(bytes.to_vec()).map_err(|e| e.to_string());
        for bytes in [
            &b" a b "[..],
            b" a b \n",
            b" a b \r\n\r\n",
            b"\xef\xbb\xbf a b \r\n",
            &utf16(" a b \r\n"),
        ] {
            assert_eq!(read(bytes), Ok(" a b ".to_owned()));
        }
        for bytes in [
            &b""[..],
            b"\n",
            b" \t\r\n",
            b",\n",
            b"\xef\xbb\xbf",
            b"\xef\xbb\xbf\r\n",
            &utf16("\r\n"),
        ] {
            assert_eq!(read(bytes), Err("it is empty".to_owned()));
        }
    }

    #[test]
    fn secrets_are_not_taken_for_paths() {
        let dir = tempfile::tempdir().expect("create a directory");
        assert!(
            is_certainly_path(&dir.path().join("missing"))
                && is_certainly_path(Path::new("/etc/missing/secret"))
        );
        for secret in ["hunter2", "x9/Lq2+vRt7", "/x9Lq2vRt7", "/x9/Lq2vRt7", ""] {
            assert!(!is_certainly_path(Path::new(secret)), "{secret}");
        }
        assert!(is_key_material(
            "-----BEGIN PRIVATE KEY-----MC4CAQ-----END PRIVATE KEY-----"
        ));
        assert!(is_key_material(
            "MC4CAQAwBQYDK2VwBCIEIGQ7nLxyjJ3JdkWV3o5T1hUz5cm3H1m6wV7K4U1qN0dS"
        ));
        assert!(
            !is_key_material("/etc/sojourn/key.pem") && !is_key_material("My certificates/key.pem")
        );
    }
}
