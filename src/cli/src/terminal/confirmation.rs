//! Confirmation: asks the operator before a command does something that cannot be undone.

use std::io;

use crate::Failure;

/// Asks a question on the terminal. Anything but yes means no.
pub(crate) fn confirm(question: &str) -> Result<bool, Failure> {
    eprint!("{question} [y/N] ");
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}
