//! Password input: reads a password from standard input.
//!
//! Arguments would be visible to other users of the machine.

use std::io::{self, IsTerminal, Read};

use sojourn_base::config::decode_text;
use sojourn_base::limits;
use sojourn_control::protocol::Password;

use crate::Failure;

/// Reads a password from standard input. `alternative` is a hint for operators who run the command
/// on a terminal.
pub(crate) fn read_password(alternative: &str) -> Result<Password, Failure> {
    if io::stdin().is_terminal() {
        let why = "--password-stdin needs a pipe or a file: a terminal would show the password";
        return Err(Failure::Usage(format!("{why}\n  hint: {alternative}")));
    }
    parse_password(io::stdin().lock())
}

/// Reads a client secret from standard input. The node checks it.
pub(crate) fn read_secret() -> Result<Password, Failure> {
    let usage = || {
        let hint = "printf %s \"$SECRET\" | sojourn app … --secret-stdin";
        Failure::Usage(format!(
            "--secret-stdin needs one line from a pipe or a file\n  hint: {hint}"
        ))
    };
    if io::stdin().is_terminal() {
        return Err(usage());
    }
    parse_password(io::stdin().lock()).map_err(|_| usage())
}

/// Reads the value of a setting from standard input. It may have several lines, and the node checks it.
pub(crate) fn read_secret_lines() -> Result<String, Failure> {
    const BYTES_MAX: u64 = 1 << 20;
    let usage = |why: &str| {
        let hint = "printf %s \"$SECRET\" | sojourn settings set --stdin KEY";
        Failure::Usage(format!("{why}\n  hint: {hint}"))
    };
    let mut bytes = Vec::new();
    if !io::stdin().is_terminal() {
        let read = io::stdin().take(BYTES_MAX).read_to_end(&mut bytes);
        read.map_err(|e| usage(&format!("cannot read standard input: {e}")))?;
    }
    let text =
        decode_text(bytes).map_err(|e| usage(&format!("cannot read standard input: {e}")))?;
    if text.trim().is_empty() {
        return Err(usage("--stdin needs text from a pipe or a file"));
    }
    Ok(text.trim_end_matches(['\r', '\n']).to_owned())
}

/// Reads a password, with or without line ends after it. Blanks belong to it.
fn parse_password(input: impl Read) -> Result<Password, Failure> {
    let mut bytes = Vec::new();
    // a password of the maximum length in UTF-16, with mark and line end, and one byte more to
    // detect a longer one
    let bytes_max = 2 * limits::PASSWORD_BYTES_MAX as u64 + 7;
    let read = input
        .take(bytes_max)
        .read_to_end(&mut bytes)
        .and_then(|_| decode_text(bytes));
    let text = read.map_err(|e| {
        Failure::Usage(format!(
            "cannot read the password: {e}\n  hint: pipe it as UTF-8"
        ))
    })?;
    let why = match text.trim_end_matches(['\r', '\n']) {
        "" => "no password on standard input".to_owned(),
        long if long.len() > limits::PASSWORD_BYTES_MAX => {
            format!(
                "the password has more than {} bytes",
                limits::PASSWORD_BYTES_MAX
            )
        }
        lines if lines.contains(['\n', '\r', '\0']) => {
            "the password has more than one line".to_owned()
        }
        password => return Ok(Password(password.to_owned())),
    };
    Err(Failure::Usage(format!(
        "{why}\n  hint: printf %s \"$PASSWORD\" | sojourn user … --password-stdin"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn password_is_one_line_without_line_end() {
        let read = |text: &str| {
            parse_password(text.as_bytes())
                .map(|p| p.0)
                .map_err(|e| e.to_string())
        };
        for input in [
            "pass phrase",
            "pass phrase\n",
            "pass phrase\r\n\n",
            "\u{feff}pass phrase\r\n",
        ] {
            assert_eq!(read(input).expect("read the password"), "pass phrase");
        }
        let utf16: Vec<u8> = "\u{feff}pass phrase\r\n"
            .encode_utf16()
            .flat_map(u16::to_le_bytes)
            .collect();
        assert_eq!(
            parse_password(&utf16[..]).expect("read the password").0,
            "pass phrase"
        );
        assert_eq!(read(" ü \n").expect("read the password"), " ü ");
        let longest = "x".repeat(limits::PASSWORD_BYTES_MAX);
        assert_eq!(
            read(&format!("{longest}\r\n")).expect("read the password"),
            longest
        );
        for (input, why) in [
            (
                format!("{longest}x").as_str(),
                "the password has more than 1024 bytes",
            ),
            (
                "x".repeat(1 << 20).as_str(),
                "the password has more than 1024 bytes",
            ),
            ("\n", "no password on standard input"),
            ("a\nb\n", "the password has more than one line"),
        ] {
            assert!(
                read(input)
                    .expect_err("read an invalid password")
                    .starts_with(why),
                "{why}"
            );
        }
        assert!(parse_password(&b"caf\xe9"[..]).is_err());
    }
}
