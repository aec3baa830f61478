//! Repeated scripts: sends the text of each script only once in a transaction.
//!
//! A queue library adds thousands of jobs by as many calls of one script. From the second on, a call has the position
//! of the first in place of the text. The last release does not know that command.

use std::borrow::Cow;
use std::collections::HashMap;

use bytes::Bytes;

use super::call::Call;
use super::command_table::REPEAT_SCRIPT;

/// Replaces each text that an earlier call of the same command has.
pub fn replace_repeated_scripts(calls: &mut [Call]) {
    let mut first_by_text = HashMap::new();
    // the calls of a stored script share its memory, and need not hash it again
    let mut first_by_address = HashMap::new();
    for (at, call) in calls.iter_mut().enumerate() {
        let (Some(spec), [_, text, _, ..]) = (call.spec(), call.0.as_slice()) else {
            continue;
        };
        if !matches!(spec.name, "eval" | "eval_ro") {
            continue;
        }
        let first = *first_by_address
            .entry((spec.name, text.as_ptr(), text.len()))
            .or_insert_with(|| *first_by_text.entry((spec.name, text.clone())).or_insert(at));
        if first != at {
            let mut words = std::mem::take(&mut call.0);
            words[0] = Bytes::from_static(REPEAT_SCRIPT.name.as_bytes());
            words[1] = Bytes::from(first.to_string());
            *call = Call::from(words);
        }
    }
}

/// One of the `calls` of a transaction as its client has meant it.
pub(super) fn restore_script<'c>(call: &'c Call, calls: &[Call]) -> Cow<'c, Call> {
    let restore = || {
        call.spec().filter(|spec| spec.name == REPEAT_SCRIPT.name)?;
        let position: usize = str::from_utf8(call.0.get(1)?).ok()?.parse().ok()?;
        let name_and_text = calls.get(position)?.0.get(..2)?;
        Some(Call::from_client([name_and_text, &call.0[2..]].concat()))
    };
    restore().map_or(Cow::Borrowed(call), Cow::Owned)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::codec;

    #[test]
    fn each_text_is_sent_once_and_restored() {
        let text = "x".repeat(10_000);
        let calls = [
            Call::new(["eval", &text, "1", "a"]),
            Call::new(["set", &text[..9], "1"]),
            Call::new(["eval_ro", &text, "0"]),
            Call::new(["eval", &text, "1", "b", "c"]),
            Call::new(["eval_ro", &text, "1", "d"]),
            Call::new(["eval", &text[1..], "0"]),
        ];
        let mut sent = calls.to_vec();
        replace_repeated_scripts(&mut sent);
        let encoded = codec::encode(&sent);
        assert_eq!(encoded.len() / text.len(), 3);
        let received: Vec<Call> = codec::decode(&encoded).expect("decode the calls");
        for (call, expected) in received.iter().zip(&calls) {
            assert_eq!(&*restore_script(call, &received), expected);
        }
    }
}
