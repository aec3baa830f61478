//! Call: a command with its arguments.
//!
//! The name is looked up once on each node, when the call is created or received. The connection,
//! the choice of the node, the locks and the run use the result.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::command_table::{
    Access, CommandSpec, FLUSH_KEYS, FORGET_DELETIONS, IMPORT_STREAM, NAME_AWAITED_KEY,
    NAME_ORIGIN, REMOVE_OUTDATED, REPEAT_SCRIPT, RESOLVE_IDS, find_command,
};

/// A command: its name and arguments, and its specification, which is `None` for unknown commands.
/// To change the name, create a new call.
#[derive(Clone, Serialize, Deserialize)]
#[serde(from = "Vec<Bytes>")]
pub struct Call(pub Vec<Bytes>, #[serde(skip)] Option<&'static CommandSpec>);

impl Call {
    pub fn new<W: AsRef<[u8]>>(words: impl IntoIterator<Item = W>) -> Self {
        Self::from(
            words
                .into_iter()
                .map(|word| Bytes::copy_from_slice(word.as_ref()))
                .collect::<Vec<_>>(),
        )
    }

    /// The command that a client has sent. Those that only nodes may call, such as [`FLUSH_KEYS`], are
    /// unknown then.
    pub fn from_client(words: Vec<Bytes>) -> Self {
        let spec = words.first().and_then(|name| find_command(name));
        Self(words, spec)
    }

    /// The command's specification; `None` for unknown commands.
    pub fn spec(&self) -> Option<&'static CommandSpec> {
        self.1
    }

    /// The keys that it names, if it may replace their values. A script can use others too.
    pub fn replaced_keys(&self) -> impl Iterator<Item = &Bytes> {
        let may_replace =
            |spec: &&CommandSpec| spec.access == Access::Write && !spec.only_creates(&self.0);
        let keys = self.spec().filter(may_replace);
        let keys = keys.and_then(|spec| spec.keys_of(&self.0));
        keys.into_iter().flatten()
    }

    /// A copy with memory of its own. The words of a client's command are parts of the read buffer.
    pub fn detached(&self) -> Self {
        Self(
            self.0
                .iter()
                .map(|word| Bytes::copy_from_slice(word))
                .collect(),
            self.1,
        )
    }

    /// Approximate memory of a queued command: 32 bytes for each argument, and as many for its
    /// allocation.
    pub fn approx_bytes(&self) -> usize {
        self.0.iter().map(|word| word.len() + 64).sum()
    }
}

/// A command from this node or another one.
impl From<Vec<Bytes>> for Call {
    fn from(words: Vec<Bytes>) -> Self {
        let is_called = |spec: &&CommandSpec| words.first().is_some_and(|name| name == spec.name);
        let internal = [
            &FLUSH_KEYS,
            &FORGET_DELETIONS,
            &IMPORT_STREAM,
            &NAME_AWAITED_KEY,
            &NAME_ORIGIN,
            &REMOVE_OUTDATED,
            &REPEAT_SCRIPT,
            &RESOLVE_IDS,
        ];
        match internal.into_iter().find(is_called) {
            Some(internal) => Self(words, Some(internal)),
            None => Self::from_client(words),
        }
    }
}

impl PartialEq for Call {
    fn eq(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

impl Eq for Call {}

/// Hides the arguments, which may be secrets.
impl std::fmt::Debug for Call {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Call({} arguments)", self.0.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::codec;

    fn name_of(call: &Call) -> Option<&'static str> {
        call.spec().map(|spec| spec.name)
    }

    #[test]
    fn nodes_exchange_only_the_words() {
        let call = Call::new(["GeT", "k"]);
        let encoded = codec::encode(&call);
        assert_eq!(encoded, codec::encode(&call.0));
        let decoded: Call = codec::decode(&encoded).expect("decode the call");
        assert_eq!((name_of(&decoded), &decoded), (Some("get"), &call));
    }

    #[test]
    fn clients_cannot_name_internal_commands() {
        assert_eq!(name_of(&Call::new(["flushed", "k"])), Some("flushed"));
        let words = vec![Bytes::from_static(b"flushed"), Bytes::from_static(b"k")];
        assert_eq!(name_of(&Call::from_client(words)), None);
    }
}
