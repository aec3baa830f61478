//! Shell word: quotes a value for a command that a hint suggests.
//!
//! Users choose their email addresses, and operators paste hints into a shell.

/// A word for the shell.
pub fn quote(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "/._-@,".contains(c);
    if word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
