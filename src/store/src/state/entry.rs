//! Entry: a value with a deadline, packed into one allocation.
//!
//! A node holds millions of entries, so each is one shared byte string: a fixed header, the key,
//! the metadata or the tag of a session, and the value. The same bytes without the key are
//! written to the log and to snapshots. Each node adds the key and the log index when it applies
//! the write.
//!
//! Layout, little-endian: deadline i64 · stamp i64 · index u64 · kind and provenance u8 · metadata length u16 ·
//! (in memory: key length u32 · key) · metadata · value. A large collection keeps its members beside these
//! bytes. It has no value, except that a stream has its last ID there. If a hash is a session, its metadata
//! begins with the kind that a string with the same metadata would have.

use std::borrow::Cow;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use smallvec::SmallVec;
use sojourn_base::clock::Millis;

use super::cache::large_collection::LargeCollection;
use super::key::{Key, split_database};
use super::session_meta::{ClientHash, SessionMeta, SessionMetaRef, UserId};
use super::session_reading::SessionReading;
use super::session_tag::SessionTag;

/// The deadline of entries that never expire.
pub const NEVER: Millis = Millis::MAX;

/// How long after the end of a session an app may still save it, milliseconds. Such a save must
/// change nothing. Express saves at the end of each request, and Node.js gives a client five
/// minutes to send one. Only an app that stands still for longer in the middle of a request can
/// still revive a session.
pub const LATE_SAVE_MS: i64 = 300_000;

/// How long after its last write the sweep leaves a list or a sorted set, milliseconds. A client that waits on
/// another node takes its element in a second step, and a slow disk or a short pause of that node delays it.
pub const WAITER_GRACE_MS: i64 = 5_000;

/// What a tombstone can have in the place of metadata.
const REPLACED_MARK: &[u8] = &[1];
const BAR_MARK: &[u8] = &[2];

/// Bytes of the header, without the key's length.
const HEADER_BYTES: usize = 27;
/// Offset of the key in memory: behind the header and the key's length.
const KEY_START: usize = HEADER_BYTES + 4;

/// The type of an entry, and its number in the header.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[repr(u8)]
pub enum EntryKind {
    Plain = 0,
    /// A string with session metadata.
    Session = 1,
    /// Marks an ended session: writes to its key are ignored.
    Tombstone = 2,
    /// Fields with values.
    Hash = 3,
    /// Unordered members.
    Set = 4,
    /// Members with scores.
    SortedSet = 5,
    /// Elements in order.
    List = 6,
    /// Entries in the order of their IDs. It is always a large collection.
    Stream = 7,
}

/// The bits of the header's byte that hold the [`EntryKind`]. The others hold the [`Provenance`].
const KIND_BITS: u8 = 0x3f;

/// Whether an entry comes from `sojourn import`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Provenance {
    Local = 0,
    /// An import wrote it last, so another one may replace or delete it.
    Imported = 0x80,
    /// An app has written or touched it since, so the old server has an outdated copy.
    ChangedAfterImport = 0x40,
}

/// An entry. Cheap to clone, and immutable.
#[derive(Clone, PartialEq, Eq)]
pub struct Entry(Form);

#[derive(Clone, PartialEq, Eq)]
enum Form {
    Packed(Arc<[u8]>),
    Large(Arc<LargeEntry>),
}

#[derive(PartialEq, Eq)]
struct LargeEntry {
    /// A packed entry without the members.
    head: Box<[u8]>,
    members: LargeCollection,
}

impl Entry {
    /// A string, written at `stamp`.
    pub fn plain(value: &[u8], deadline: Millis, stamp: Millis) -> Self {
        Self::pack(EntryKind::Plain, &[], value, deadline, stamp)
    }

    /// A session: a string with metadata.
    pub fn session(meta: &SessionMeta, value: &[u8], deadline: Millis, stamp: Millis) -> Self {
        let mut packed = Vec::with_capacity(128);
        meta.pack(&mut packed);
        Self::pack(EntryKind::Session, &packed, value, deadline, stamp)
    }

    /// Like [`session`](Self::session), with metadata that was read in place.
    pub(crate) fn session_from_ref(
        meta: &SessionMetaRef<'_>,
        value: &[u8],
        deadline: Millis,
        stamp: Millis,
    ) -> Self {
        let mut packed = Vec::with_capacity(128);
        meta.pack(&mut packed);
        Self::pack(EntryKind::Session, &packed, value, deadline, stamp)
    }

    /// An app's session that belongs to no user of Sojourn.
    pub fn tagged(tag: &SessionTag<'_>, value: &[u8], deadline: Millis, stamp: Millis) -> Self {
        let mut packed = Vec::with_capacity(64);
        tag.pack(&mut packed);
        Self::pack(EntryKind::Plain, &packed, value, deadline, stamp)
    }

    /// A tombstone: writes to the key are ignored until `deadline`.
    pub fn new_tombstone(deadline: Millis, stamp: Millis) -> Self {
        Self::pack(EntryKind::Tombstone, &[], &[], deadline, stamp)
    }

    /// The tombstone of this session. Its memory counts for the same client.
    pub fn to_tombstone(&self, deadline: Millis, stamp: Millis) -> Self {
        let client = self.client().map(ClientHash::to_le_bytes);
        Self::pack(
            EntryKind::Tombstone,
            &[],
            client.as_ref().map_or(&[], |client| client),
            deadline,
            stamp,
        )
    }

    /// This tombstone, marked: the next session of the same browser has replaced the session.
    /// The mark takes the place of the metadata.
    #[must_use]
    pub fn marked_as_replaced(&self) -> Self {
        Self::pack(
            EntryKind::Tombstone,
            REPLACED_MARK,
            self.value(),
            self.deadline(),
            self.stamp(),
        )
    }

    /// Whether this is the tombstone of a session that the next one of the same browser has
    /// replaced.
    pub fn is_replaced_session(&self) -> bool {
        self.is_tombstone() && self.meta_bytes() == REPLACED_MARK
    }

    /// A tombstone beside a bar or the record of an import. That outlasts it, and its memory counts for both.
    pub(crate) fn new_tombstone_of_bar(deadline: Millis, stamp: Millis) -> Self {
        Self::pack(EntryKind::Tombstone, BAR_MARK, &[], deadline, stamp)
    }

    pub(crate) fn is_tombstone_of_bar(&self) -> bool {
        self.is_tombstone() && self.meta_bytes() == BAR_MARK
    }

    /// This expired session without its value, so that a revocation still finds its key.
    pub(crate) fn to_trace(&self, now: Millis) -> Self {
        Self::pack(self.kind(), self.meta_bytes(), &[], self.deadline(), now)
    }

    /// Whether this is the [trace](Self::to_trace) of a session whose expiry has been published.
    pub(crate) fn is_trace(&self) -> bool {
        self.deadline() <= self.stamp() && self.is_marked_as_session() && self.content_len() == 0
    }

    /// A hash, a list, a set or a sorted set with these packed members, or a stream with this last ID.
    pub fn collection(kind: EntryKind, packed: &[u8], deadline: Millis, stamp: Millis) -> Self {
        Self::pack(kind, &[], packed, deadline, stamp)
    }

    /// The fields of this hash, with the metadata or the tag, the deadline and the stamp of a string.
    #[must_use]
    pub(crate) fn with_head_of(&self, string: &Self) -> Self {
        let mut meta = string.meta_bytes().to_vec();
        if !meta.is_empty() {
            meta.insert(0, string.kind() as u8);
        }
        let hash = Self::pack(
            EntryKind::Hash,
            &meta,
            self.value(),
            string.deadline(),
            string.stamp(),
        );
        match self.large() {
            Some(members) => hash.with_members(members.clone()),
            None => hash,
        }
    }

    fn pack(kind: EntryKind, meta: &[u8], value: &[u8], deadline: Millis, stamp: Millis) -> Self {
        let meta_len = u16::try_from(meta.len()).expect("fit session metadata into 64 KiB");
        let mut header = [0; HEADER_BYTES];
        header[..8].copy_from_slice(&deadline.to_le_bytes());
        header[8..16].copy_from_slice(&stamp.to_le_bytes());
        header[24] = kind as u8;
        header[25..].copy_from_slice(&meta_len.to_le_bytes());
        Self::joined(&header, &[], &[meta, value])
    }

    /// Joins all parts in one allocation.
    fn joined(header: &[u8; HEADER_BYTES], key: &[u8], rest: &[&[u8]]) -> Self {
        // on the stack, where most entries fit
        let mut bytes = SmallVec::<u8, 1_024>::from(header);
        bytes.extend_from_slice_copy(&(key.len() as u32).to_le_bytes());
        bytes.extend_from_slice_copy(key);
        rest.iter()
            .for_each(|piece| bytes.extend_from_slice_copy(piece));
        Self(Form::Packed(Arc::from(&*bytes)))
    }

    /// A large collection with the header and the key of this entry, which has no packed members.
    #[must_use]
    pub fn with_members(&self, members: LargeCollection) -> Self {
        let head = self.bytes().into();
        Self(Form::Large(Arc::new(LargeEntry { head, members })))
    }

    /// This entry without the members that it has as a large collection.
    pub(super) fn without_members(&self) -> Self {
        Self(Form::Packed(self.bytes().into()))
    }

    /// The members of a large collection; `None` for all other entries.
    pub fn large(&self) -> Option<&LargeCollection> {
        match &self.0 {
            Form::Packed(_) => None,
            Form::Large(large) => Some(&large.members),
        }
    }

    /// This entry with another header and key.
    fn with_header(&self, header: &[u8; HEADER_BYTES], key: &[u8]) -> Self {
        let entry = Self::joined(header, key, &[self.packed().1]);
        match self.large() {
            Some(members) => entry.with_members(members.clone()),
            None => entry,
        }
    }

    fn bytes(&self) -> &[u8] {
        match &self.0 {
            Form::Packed(bytes) => bytes,
            Form::Large(large) => &large.head,
        }
    }

    /// This entry as a node stores it: with its key and the log index of the write.
    pub(crate) fn with_key(&self, key: &Key, index: u64) -> Self {
        let mut header = *self.packed().0;
        header[16..24].copy_from_slice(&index.to_le_bytes());
        self.with_header(&header, key.as_bytes())
    }

    /// The key; empty until the entry is applied.
    pub fn key(&self) -> &[u8] {
        &self.bytes()[KEY_START..self.key_end()]
    }

    /// When the entry expires, in cluster time; [`NEVER`] without a deadline.
    pub fn deadline(&self) -> Millis {
        self.i64_at(0)
    }

    /// Until when a node keeps the entry at least. A session that Sojourn created outlasts its
    /// deadline, because the leader recognizes late saves by it. An app may save its expired session again,
    /// so that is kept only for a revocation of its user to find it.
    pub fn kept_until(&self) -> Millis {
        let has_user = || self.reading().is_some() && self.session_user().is_some();
        if self.is_created_by_sojourn() || has_user() {
            self.grants_end().saturating_add(LATE_SAVE_MS)
        } else {
            self.deadline()
        }
    }

    /// When the grants of a session expire. Only an app knows whether its user is idle, so they last as long as
    /// the session's lifetime.
    pub fn grants_end(&self) -> Millis {
        let meta = self.session_meta_ref().filter(SessionMetaRef::has_grants);
        meta.map_or(self.deadline(), |meta| meta.absolute_deadline)
    }

    /// Whether this is a session that has reached its idle timeout, and is kept for its grants. It signs nobody in
    /// and is never renewed, but can be listed and revoked.
    pub fn is_idle(&self, now: Millis) -> bool {
        self.deadline() <= now && now < self.grants_end()
    }

    /// When the leader removes the entry and publishes its expiry, if events are enabled.
    pub fn due_at(&self) -> Millis {
        if self.is_trace() {
            NEVER
        } else if self.may_be_awaited() {
            self.deadline()
                .max(self.stamp().saturating_add(WAITER_GRACE_MS))
        } else {
            self.deadline()
        }
    }

    /// Whether blocking commands take elements from this type.
    pub fn may_be_awaited(&self) -> bool {
        matches!(self.kind(), EntryKind::List | EntryKind::SortedSet)
    }

    /// The deadline without any idle timeout.
    pub fn lifetime_end(&self) -> Millis {
        let meta = self.session_meta_ref().filter(|it| !it.is_created_by_app());
        meta.map_or(self.deadline(), |meta| meta.absolute_deadline)
    }

    pub fn stamp(&self) -> Millis {
        self.i64_at(8)
    }

    /// The log index of the write; 0 until the entry is applied.
    pub fn index(&self) -> u64 {
        self.i64_at(16) as u64
    }

    pub fn kind(&self) -> EntryKind {
        match self.bytes()[24] & KIND_BITS {
            1 => EntryKind::Session,
            2 => EntryKind::Tombstone,
            3 => EntryKind::Hash,
            4 => EntryKind::Set,
            5 => EntryKind::SortedSet,
            6 => EntryKind::List,
            7 => EntryKind::Stream,
            _ => EntryKind::Plain,
        }
    }

    pub fn provenance(&self) -> Provenance {
        match self.bytes()[24] & !KIND_BITS {
            0 => Provenance::Local,
            bits if bits == Provenance::Imported as u8 => Provenance::Imported,
            _ => Provenance::ChangedAfterImport,
        }
    }

    /// The provenance of whatever an app makes of this entry.
    pub fn provenance_after_change(&self) -> Provenance {
        match self.provenance() {
            Provenance::Local => Provenance::Local,
            Provenance::Imported | Provenance::ChangedAfterImport => Provenance::ChangedAfterImport,
        }
    }

    #[must_use]
    pub fn with_provenance(self, provenance: Provenance) -> Self {
        if self.provenance() == provenance {
            return self;
        }
        let mut header = *self.packed().0;
        header[24] = self.kind() as u8 | provenance as u8;
        self.with_header(&header, self.key())
    }

    /// This entry with another deadline, written at `stamp`.
    pub fn with_deadline(&self, deadline: Millis, stamp: Millis) -> Self {
        let mut header = *self.packed().0;
        header[..8].copy_from_slice(&deadline.to_le_bytes());
        header[8..16].copy_from_slice(&stamp.to_le_bytes());
        header[16..24].fill(0);
        header[24] = self.kind() as u8 | self.provenance_after_change() as u8;
        self.with_header(&header, &[])
    }

    pub fn is_tombstone(&self) -> bool {
        self.kind() == EntryKind::Tombstone
    }

    /// Whether the entry exists at `now`: it has not expired, and is no tombstone.
    pub fn is_live(&self, now: Millis) -> bool {
        !self.is_tombstone() && now < self.deadline()
    }

    pub fn session_meta(&self) -> Option<SessionMeta> {
        self.session_meta_ref()?.to_session_meta()
    }

    /// The metadata of a session, read in place without an allocation.
    pub fn session_meta_ref(&self) -> Option<SessionMetaRef<'_>> {
        SessionMetaRef::parse(self.meta_bytes_as(EntryKind::Session)?)
    }

    pub fn session_tag(&self) -> Option<SessionTag<'_>> {
        SessionTag::parse(self.meta_bytes_as(EntryKind::Plain)?)
    }

    /// The metadata, if it has the form that it has in a string of this kind.
    #[inline]
    fn meta_bytes_as(&self, kind: EntryKind) -> Option<&[u8]> {
        if self.kind() == kind {
            Some(self.meta_bytes())
        } else if self.kind() == EntryKind::Hash {
            self.meta_bytes().strip_prefix(&[kind as u8])
        } else {
            None
        }
    }

    /// `None` unless the table of frameworks has judged it to be an app's session.
    pub fn reading(&self) -> Option<SessionReading> {
        match self.session_meta_ref() {
            Some(meta) => meta.reading(),
            None => self.session_tag()?.reading,
        }
    }

    /// Whether it has the metadata or the tag of a session. `StoredSessions::is_session` also knows whether that
    /// is outdated.
    pub fn is_marked_as_session(&self) -> bool {
        self.has_type_of_session() && self.meta_len() > 0
    }

    /// Whether this is a string or a hash.
    pub fn has_type_of_session(&self) -> bool {
        self.is_string() || self.kind() == EntryKind::Hash
    }

    pub fn is_string(&self) -> bool {
        matches!(self.kind(), EntryKind::Plain | EntryKind::Session)
    }

    /// Whether this is a session that Sojourn created.
    pub fn is_created_by_sojourn(&self) -> bool {
        self.session_meta_ref()
            .is_some_and(|meta| !meta.is_created_by_app())
    }

    /// The user of a session: one of Sojourn, or the app's own.
    pub fn session_user(&self) -> Option<UserId<'_>> {
        match self.session_meta_ref() {
            Some(meta) => meta.user(),
            None => self.session_tag()?.user_id().map(UserId::Text),
        }
    }

    /// Whether this is a session of the user with this ID, which may be only in its ID token.
    pub fn has_user(&self, user: &str) -> bool {
        self.session_user().as_deref() == Some(user) || self.token_subject() == Some(user)
    }

    /// See [`SessionMeta::token_subject`].
    pub fn token_subject(&self) -> Option<&str> {
        self.session_meta_ref()?.token_subject()
    }

    /// When a session began. For an entry that does not say, it is the last write.
    pub fn started_at(&self) -> Millis {
        let of_meta = self.session_meta_ref().map(|meta| meta.started_at);
        let of_tag = || self.session_tag().map(|tag| tag.started_at);
        of_meta.or_else(of_tag).unwrap_or(self.stamp())
    }

    /// Whether this is a session that Sojourn created, or its tombstone.
    pub(crate) fn has_client(&self) -> bool {
        self.client().is_some()
    }

    /// The metadata of a session; [`SessionMetaRef::EMPTY`] for other entries.
    pub fn session_meta_or_empty(&self) -> SessionMetaRef<'_> {
        self.session_meta_ref().unwrap_or(SessionMetaRef::EMPTY)
    }

    /// The client for which the memory of a session or its tombstone counts. `None` if it counts
    /// for apps or for the system.
    pub(super) fn client(&self) -> Option<ClientHash> {
        if self.is_tombstone() {
            return self.value().try_into().ok().map(ClientHash::from_le_bytes);
        }
        self.session_meta_ref()?.client()
    }

    /// Whether this may be a session that an app stores without naming a user: a JSON object
    /// without metadata.
    pub fn may_be_foreign_session(&self) -> bool {
        self.kind() == EntryKind::Plain && self.value().first() == Some(&b'{')
    }

    /// Whether this is a session of a signed-in user.
    pub fn is_signed_in(&self) -> bool {
        self.session_meta_ref()
            .is_some_and(|meta| meta.epoch().is_some())
    }

    /// Whether this is a session of the user.
    pub fn is_of_user(&self, user: &str) -> bool {
        self.session_meta_ref()
            .and_then(|meta| meta.user())
            .is_some_and(|id| *id == *user)
    }

    /// Whether this is a session at `key` that names an account by this email address. That needs `sojourn_users`:
    /// under a prefix it may be an app's own user, whose address a stranger can sign up with here.
    pub fn names_email(&self, key: &Key, email: &str) -> bool {
        let is_in_namespace =
            || split_database(key.as_bytes()).is_some_and(|(db, _)| db.namespace.is_some());
        self.is_of_user(email) && self.reading().is_some() && is_in_namespace()
    }

    pub fn value(&self) -> &[u8] {
        &self.bytes()[self.key_end() + self.meta_len()..]
    }

    /// Size of the value, or of the members of a large collection.
    pub fn content_len(&self) -> usize {
        self.large()
            .map_or(self.value().len(), LargeCollection::bytes)
    }

    /// Size of the packed bytes, which do not include the members of a large collection.
    pub fn len(&self) -> usize {
        self.bytes().len()
    }

    /// Always `false`: an entry has a header.
    pub fn is_empty(&self) -> bool {
        false
    }

    /// The packed bytes without the key, as in the log: the header, then metadata and value.
    pub(super) fn packed(&self) -> (&[u8; HEADER_BYTES], &[u8]) {
        let header = self
            .bytes()
            .first_chunk()
            .expect("read the header of an entry");
        (header, &self.bytes()[self.key_end()..])
    }

    /// Reads packed bytes, and adds the key.
    ///
    /// # Errors
    /// Says what is wrong with the bytes.
    pub(super) fn unpack(key: &[u8], bytes: &[u8]) -> Result<Self, &'static str> {
        let (header, rest) = bytes
            .split_first_chunk::<HEADER_BYTES>()
            .ok_or("entry shorter than its header")?;
        if header[24] & KIND_BITS > EntryKind::Stream as u8 {
            return Err("entry of unknown type");
        }
        if rest.len() < usize::from(u16::from_le_bytes([header[25], header[26]])) {
            return Err("entry shorter than its session metadata");
        }
        Ok(Self::joined(header, key, &[rest]))
    }

    fn key_end(&self) -> usize {
        let mut four = [0; 4];
        four.copy_from_slice(&self.bytes()[HEADER_BYTES..KEY_START]);
        KEY_START + u32::from_le_bytes(four) as usize
    }

    pub(crate) fn meta_bytes(&self) -> &[u8] {
        &self.bytes()[self.key_end()..][..self.meta_len()]
    }

    fn meta_len(&self) -> usize {
        usize::from(u16::from_le_bytes([self.bytes()[25], self.bytes()[26]]))
    }

    fn i64_at(&self, at: usize) -> i64 {
        let mut eight = [0; 8];
        eight.copy_from_slice(&self.bytes()[at..at + 8]);
        i64::from_le_bytes(eight)
    }
}

/// Prints only the header: values are secrets.
impl std::fmt::Debug for Entry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "Entry({} bytes, deadline {}, tombstone {})",
            self.len(),
            self.deadline(),
            self.is_tombstone()
        )
    }
}

impl Serialize for Entry {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if self.large().is_some() {
            return Err(serde::ser::Error::custom(
                "a large collection is written as an edit",
            ));
        }
        let (header, rest) = self.packed();
        let mut bytes = SmallVec::<u8, 1_024>::from(header);
        bytes.extend_from_slice_copy(rest);
        serializer.serialize_bytes(&bytes)
    }
}

impl<'de> Deserialize<'de> for Entry {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes: Cow<'de, [u8]> = serde_bytes::deserialize(deserializer)?;
        Self::unpack(&[], &bytes).map_err(serde::de::Error::custom)
    }
}
