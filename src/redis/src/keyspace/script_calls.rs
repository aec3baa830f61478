//! Script calls: which commands carry the text of a script, and which name it by its hash.
//!
//! Nothing here checks the number of arguments.

use bytes::Bytes;

use super::Call;

/// Whether a command has the text or the hash of a script.
pub(super) fn is_script_call(call: &Call) -> bool {
    let name = call.0.first();
    script_text(call).is_some() || name.is_some_and(|name| command_for_text(name).is_some())
}

/// The command that runs a script's text instead of its hash: `EVAL` for `EVALSHA`.
pub(super) fn command_for_text(name: &[u8]) -> Option<&'static [u8]> {
    if name.eq_ignore_ascii_case(b"evalsha") {
        Some(b"eval")
    } else if name.eq_ignore_ascii_case(b"evalsha_ro") {
        Some(b"eval_ro")
    } else {
        None
    }
}

/// The text of the script in an `EVAL`, `EVAL_RO` or `SCRIPT LOAD`.
pub(super) fn script_text(call: &Call) -> Option<&Bytes> {
    let is = |word: &Bytes, name: &str| word.eq_ignore_ascii_case(name.as_bytes());
    match call.0.as_slice() {
        [name, text, ..] if is(name, "eval") || is(name, "eval_ro") => Some(text),
        [name, subcommand, text] if is(name, "script") && is(subcommand, "load") => Some(text),
        _ => None,
    }
}
