//! Snapshot: the whole state in one file.
//!
//! The file has its format and a list of blocks, each with its type, length and CRC-32: a head,
//! entries, large collections, the users' database, in backups also the log records since the head's index, and an end
//! with the number of blocks. A file without a valid end is rejected.
//!
//! Entries are read while writes go on. The head contains the log index from *before* that, and
//! replaying the log from there completes what changed meanwhile. Large collections are
//! written as they were at that index, because an edit must not be applied twice. Entries that nobody
//! needs any more are left out ([`Entry::kept_until`]).

use std::collections::HashSet;
use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, Read, Write};
use std::path::Path;
use std::sync::mpsc::{Receiver, sync_channel};

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use super::files::{damaged_file, remove_users_database, rename_durably};
use super::format::{self, ClusterFormat};
use super::key::lane_app;
use super::{CollectionEdit, EditBase, Effect, Entries, Entry, Key, Record, Splice, Users, codec};
use crate::migrate::snapshot_header;

/// The first bytes of a file. The number of its format follows.
const MAGIC: &[u8; 7] = b"SOJOURN";
/// The version that introduced [`format::PREVIOUS`].
const PREVIOUS_VERSION: &str = "0.6.0";
const BLOCK_BYTES: usize = 1 << 20;
/// A backup has each log record in one block.
const BLOCK_BYTES_MAX: usize = codec::FRAME_MAX;
/// Threads that load entries into the cache.
const LOAD_THREADS: usize = 2;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotHead {
    /// The file contains all changes up to this log index.
    pub index: u64,
    /// Cluster time of the state.
    pub stamp: Millis,
    /// Data of `raft`: log id and membership. Opaque here.
    pub label: Vec<u8>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
enum BlockKind {
    Head = 1,
    Entries = 2,
    Users = 3,
    Records = 4,
    End = 5,
    /// A part of a large collection: its key, its log index and an edit.
    Edit = 6,
}

/// A complete state: the content of a snapshot. Installing a snapshot replaces it.
pub struct Generation {
    pub entries: Entries,
    pub users: Users,
    pub(super) number: u64,
}

/// Writes a snapshot of a generation to which no records are applied meanwhile.
///
/// # Errors
/// As [`write_while_applying`].
pub fn write(generation: &Generation, head: &SnapshotHead, path: &Path) -> io::Result<()> {
    let large = generation.entries.large_collections();
    write_while_applying(generation, head, &large, path)
}

/// Writes a snapshot of `generation` to a temporary file, makes it durable and renames it to
/// `path`.
///
/// The caller must have read the head's index before this call, and the `large` collections at that
/// index.
///
/// # Errors
/// When the disk or the users' database fails, or a reader blocks the checkpoint. Temporary files
/// are removed then, because a full disk needs the space.
pub fn write_while_applying(
    generation: &Generation,
    head: &SnapshotHead,
    large: &[Entry],
    path: &Path,
) -> io::Result<()> {
    let draft = path.with_extension("partial");
    let copy = path.with_extension("users");
    let written = write_draft(generation, head, large, &draft, &copy)
        .and_then(|()| rename_durably(&draft, path));
    if written.is_err() {
        // what cannot be removed now will be removed at the next start
        let _ = (fs::remove_file(&draft), remove_users_database(&copy));
    }
    written
}

fn write_draft(
    generation: &Generation,
    head: &SnapshotHead,
    large: &[Entry],
    draft: &Path,
    copy: &Path,
) -> io::Result<()> {
    remove_users_database(copy)?;
    let format = generation.entries.format();
    let mut out = BlockWriter::create(draft, &format)?;
    out.write_block(BlockKind::Head, &codec::encode(head))?;
    let is_kept = |entry: &Entry| head.stamp < entry.kept_until();
    let large_keys: HashSet<&[u8]> = large.iter().map(Entry::key).collect();
    // a collection that has become large since the index is created again by the replay
    let is_packed = |entry: &Entry| entry.large().is_none() && !large_keys.contains(entry.key());
    let entries = generation.entries.iter_entries();
    write_entries(entries.filter(is_kept).filter(is_packed), &mut out)?;
    // the expired ones, too: a later record can have an earlier stamp, and edit them
    for collection in large {
        write_large_collection(collection, &mut out)?;
    }
    generation.users.mark_applied(head.index)?;
    generation.users.copy_to(copy)?;
    out.write_file(BlockKind::Users, copy)?;
    remove_users_database(copy)?;
    out.finish()?;
    generation.users.checkpoint()
}

/// Writes a backup to `out`: the snapshot, and the log records that follow it. It leaves out the records
/// of connectors' lanes, whose replies may have values that were deleted.
pub fn write_backup(
    snapshot: &Path,
    records: impl Iterator<Item = io::Result<(u64, Record)>>,
    out: &Path,
) -> io::Result<()> {
    let reader = BlockReader::open(snapshot)?;
    let mut blocks = BlockWriter::create(out, &reader.format)?;
    for block in reader {
        match block? {
            (BlockKind::End, _) => {}
            (kind @ BlockKind::Entries, payload) => {
                blocks.write_block(kind, &without_lanes(snapshot, &payload)?)?
            }
            (kind, payload) => blocks.write_block(kind, &payload)?,
        }
    }
    let is_lane = |effect: &Effect| matches!(effect, Effect::Put(key, _) if key.is_lane());
    for record in records {
        let (index, mut record) = record?;
        for change in &mut record.changes {
            change.effects.retain(|effect| !is_lane(effect));
        }
        blocks.write_block(BlockKind::Records, &codec::encode(&(index, record)))?;
    }
    blocks.finish()
}

fn without_lanes(path: &Path, block: &[u8]) -> io::Result<Vec<u8>> {
    let mut kept = Vec::with_capacity(block.len());
    visit_entries(path, block, |key, packed| {
        if lane_app(key).is_none() {
            push_entry(&mut kept, key, packed, &[]);
        }
        Ok(())
    })?;
    Ok(kept)
}

/// Appends an entry to a block. Its packed bytes come in two parts.
fn push_entry(block: &mut Vec<u8>, key: &[u8], header: &[u8], rest: &[u8]) {
    block.extend_from_slice(&(key.len() as u32).to_le_bytes());
    block.extend_from_slice(&((header.len() + rest.len()) as u32).to_le_bytes());
    block.extend_from_slice(key);
    block.extend_from_slice(header);
    block.extend_from_slice(rest);
}

fn write_large_collection(entry: &Entry, out: &mut BlockWriter) -> io::Result<()> {
    let key = Key::new(entry.key());
    let mut write_edit = |base: EditBase, splices: Vec<Splice>| {
        let edit = CollectionEdit::new(entry, base, splices);
        out.write_block(
            BlockKind::Edit,
            &codec::encode(&(&key, entry.index(), edit)),
        )
    };
    let members = entry.large().into_iter();
    let mut splices = members.flat_map(|members| members.to_splices());
    // an empty stream has no splice, and exists all the same
    write_edit(EditBase::Empty, Vec::from_iter(splices.next()))?;
    splices.try_for_each(|splice| write_edit(EditBase::SameKey, vec![splice]))
}

fn write_entries(entries: impl Iterator<Item = Entry>, out: &mut BlockWriter) -> io::Result<()> {
    let mut block = Vec::with_capacity(BLOCK_BYTES + (BLOCK_BYTES >> 2));
    for entry in entries {
        let (header, rest) = entry.packed();
        push_entry(&mut block, entry.key(), header, rest);
        if block.len() >= BLOCK_BYTES {
            out.write_block(BlockKind::Entries, &block)?;
            block.clear();
        }
    }
    if block.is_empty() {
        Ok(())
    } else {
        out.write_block(BlockKind::Entries, &block)
    }
}

/// Reads the head of a snapshot file.
///
/// # Errors
/// When the file is missing, is no snapshot, or its head is damaged. `Unsupported` if a newer
/// version is needed.
pub fn read_head(path: &Path) -> io::Result<SnapshotHead> {
    match BlockReader::open(path)?.next() {
        Some(Ok((BlockKind::Head, payload))) => {
            codec::decode(&payload).map_err(|e| damaged_file(path, &e))
        }
        Some(Err(e)) => Err(e),
        _ => Err(damaged_file(path, &"it does not begin with a head block")),
    }
}

/// Loads a snapshot file into `entries` and, if `users` is given, into that database file.
///
/// # Errors
/// When the file is damaged or the disk fails. The caller must then discard what was loaded.
pub fn read(path: &Path, entries: &Entries, users: Option<&Path>) -> io::Result<SnapshotHead> {
    let head = read_head(path)?;
    entries.recent_writes().forget_up_to(head.index);
    let (send, receive) = sync_channel::<Vec<u8>>(LOAD_THREADS * 2);
    let receive = Mutex::new(receive);
    let first_error: Mutex<Option<io::Error>> = Mutex::new(None);
    std::thread::scope(|threads| {
        for _ in 0..LOAD_THREADS {
            threads.spawn(|| {
                if let Err(e) = load_blocks(path, &receive, entries) {
                    first_error.lock().get_or_insert(e);
                    // keep receiving: otherwise the thread that reads the file would block forever
                    while receive.lock().recv().is_ok() {}
                }
            });
        }
        let mut database = users.map(File::create).transpose()?;
        for block in BlockReader::open(path)? {
            match block? {
                (BlockKind::Entries, payload) => send.send(payload).map_err(io::Error::other)?,
                (BlockKind::Edit, payload) => {
                    let (key, index, edit) =
                        codec::decode(&payload).map_err(|e| damaged_file(path, &e))?;
                    entries.edit(&key, &edit, index);
                }
                (BlockKind::Users, payload) => {
                    if let Some(file) = &mut database {
                        file.write_all(&payload)?;
                    }
                }
                _ => {}
            }
        }
        drop(send);
        database.map_or(Ok(()), |file| file.sync_all())
    })?;
    entries.follow_cache_rules();
    first_error.into_inner().map_or(Ok(head), Err)
}

/// Checks a file from beginning to end, before any of it is used.
///
/// # Errors
/// When the file is missing, damaged, or no snapshot. The error says where. `Unsupported` if a
/// newer version is needed.
pub fn verify(path: &Path) -> io::Result<()> {
    read_head(path)?;
    BlockReader::open(path)?.try_for_each(|block| block.map(|_| ()))
}

/// Reads the log records of a backup, in order.
pub fn read_records(path: &Path) -> io::Result<Vec<(u64, Record)>> {
    let mut records = Vec::new();
    for block in BlockReader::open(path)? {
        let (kind, payload) = block?;
        if kind == BlockKind::Records {
            records.push(codec::decode(&payload).map_err(|e| damaged_file(path, &e))?);
        }
    }
    Ok(records)
}

/// Whether a backup has an entry with this key, or a record that writes one. Loads nothing.
///
/// # Errors
/// When the file is damaged or the disk fails.
pub fn has_key(path: &Path, key: &Key) -> io::Result<bool> {
    let mut is_found = false;
    for block in BlockReader::open(path)? {
        let (kind, payload) = block?;
        if kind == BlockKind::Entries {
            visit_entries(path, &payload, |stored, _| {
                is_found |= stored == key.as_bytes();
                Ok(())
            })?;
        } else if kind == BlockKind::Records {
            let (_, record): (u64, Record) =
                codec::decode(&payload).map_err(|e| damaged_file(path, &e))?;
            let mut effects = record.changes.iter().flat_map(|change| &change.effects);
            is_found |= effects.any(|it| matches!(it, Effect::Put(written, _) if written == key));
        }
    }
    Ok(is_found)
}

fn load_blocks(
    path: &Path,
    blocks: &Mutex<Receiver<Vec<u8>>>,
    entries: &Entries,
) -> io::Result<()> {
    loop {
        let next = blocks.lock().recv();
        let Ok(block) = next else { return Ok(()) };
        visit_entries(path, &block, |key, entry| {
            entries.load(Entry::unpack(key, entry).map_err(|e| damaged_file(path, &e))?);
            Ok(())
        })?;
    }
}

/// Passes each key of a block to `visit`, with its packed entry.
fn visit_entries(
    path: &Path,
    block: &[u8],
    mut visit: impl FnMut(&[u8], &[u8]) -> io::Result<()>,
) -> io::Result<()> {
    let mut rest = block;
    while let Some((lengths, after)) = rest.split_first_chunk::<8>() {
        let (key_len, entry_len) = lengths.split_at(4);
        let length =
            |four: &[u8]| four.try_into().map(u32::from_le_bytes).unwrap_or(u32::MAX) as usize;
        let (key, after) = after
            .split_at_checked(length(key_len))
            .ok_or_else(|| damaged_file(path, &"a key is incomplete"))?;
        let (entry, after) = after
            .split_at_checked(length(entry_len))
            .ok_or_else(|| damaged_file(path, &"an entry is incomplete"))?;
        visit(key, entry)?;
        rest = after;
    }
    Ok(())
}

fn block_crc(kind: u8, payload: &[u8]) -> u32 {
    let mut crc = crc32fast::Hasher::new();
    crc.update(&[kind]);
    crc.update(payload);
    crc.finalize()
}

/// Writes the beginning of a file: the format that a program must read, and the version that introduced it.
///
/// Data that waits for its upgrade is written in today's form too, so no file names less than the previous format.
fn write_format(out: &mut impl Write, format: &ClusterFormat) -> io::Result<()> {
    let (number, version) = if format.number < format::PREVIOUS {
        (format::PREVIOUS, PREVIOUS_VERSION)
    } else {
        (format.number, format.version.as_str())
    };
    let byte = |number: usize| u8::try_from(number).map_err(io::Error::other);
    out.write_all(MAGIC)?;
    out.write_all(&[byte(number as usize)?, byte(version.len())?])?;
    out.write_all(version.as_bytes())
}

/// Reads the beginning of a file; `None` if it is no snapshot.
fn read_format(file: &mut impl Read) -> io::Result<Option<ClusterFormat>> {
    let mut start = [0; MAGIC.len() + 1];
    file.read_exact(&mut start)?;
    let [magic @ .., number] = start;
    if magic != *MAGIC || number == 0 {
        return Ok(None);
    }
    let mut version: Vec<u8> = Vec::new();
    if snapshot_header::has_version(number) {
        let mut length = [0];
        file.read_exact(&mut length)?;
        version.resize(length[0].into(), 0);
        file.read_exact(&mut version)?;
    }
    // operators see the version, and the file may come from elsewhere
    let version = version
        .into_iter()
        .filter(u8::is_ascii_graphic)
        .map(char::from)
        .collect();
    Ok(Some(ClusterFormat {
        number: number.into(),
        version,
    }))
}

/// Writes a file of blocks.
struct BlockWriter {
    out: BufWriter<File>,
    count: u64,
}

impl BlockWriter {
    fn create(path: &Path, format: &ClusterFormat) -> io::Result<Self> {
        use std::os::unix::fs::OpenOptionsExt as _;
        let file = fs::OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(true)
            .mode(0o600)
            .open(path)?;
        let mut out = BufWriter::with_capacity(1 << 18, file);
        write_format(&mut out, format)?;
        Ok(Self { out, count: 0 })
    }

    fn write_block(&mut self, kind: BlockKind, payload: &[u8]) -> io::Result<()> {
        self.out.write_all(&[kind as u8])?;
        self.out.write_all(&(payload.len() as u32).to_le_bytes())?;
        self.out
            .write_all(&block_crc(kind as u8, payload).to_le_bytes())?;
        self.out.write_all(payload)?;
        self.count += 1;
        Ok(())
    }

    fn write_file(&mut self, kind: BlockKind, path: &Path) -> io::Result<()> {
        let mut file = File::open(path)?;
        let mut buffer = vec![0; BLOCK_BYTES];
        loop {
            match file.read(&mut buffer)? {
                0 => return Ok(()),
                n => self.write_block(kind, &buffer[..n])?,
            }
        }
    }

    fn finish(mut self) -> io::Result<()> {
        let count = self.count.to_le_bytes();
        self.write_block(BlockKind::End, &count)?;
        self.out
            .into_inner()
            .map_err(|e| e.into_error())?
            .sync_all()
    }
}

/// Reads and checks the blocks of a file. The last item is an error unless the end is valid.
struct BlockReader<'a> {
    path: &'a Path,
    format: ClusterFormat,
    file: BufReader<File>,
    count: u64,
    done: bool,
}

impl<'a> BlockReader<'a> {
    fn open(path: &'a Path) -> io::Result<Self> {
        let file = File::open(path)
            .map_err(|e| io::Error::new(e.kind(), format!("{}: {e}", path.display())))?;
        let mut file = BufReader::with_capacity(1 << 18, file);
        let format = read_format(&mut file)
            .map_err(|_| damaged_file(path, &"it is shorter than its header"))?;
        let format = format.ok_or_else(|| damaged_file(path, &"it is no snapshot"))?;
        format::check_readable(format.number, &format.version, format::NEWEST)
            .map_err(|e| io::Error::new(e.kind(), format!("{}: {e}", path.display())))?;
        Ok(Self {
            path,
            format,
            file,
            count: 0,
            done: false,
        })
    }

    fn read_block(&mut self) -> io::Result<(BlockKind, Vec<u8>)> {
        let mut header = [0; 9];
        self.file
            .read_exact(&mut header)
            .map_err(|_| damaged_file(self.path, &"it is incomplete"))?;
        let number = |at: usize| {
            u32::from_le_bytes([header[at], header[at + 1], header[at + 2], header[at + 3]])
        };
        let kind = match header[0] {
            1 => BlockKind::Head,
            2 => BlockKind::Entries,
            3 => BlockKind::Users,
            4 => BlockKind::Records,
            5 => BlockKind::End,
            6 => BlockKind::Edit,
            other => {
                return Err(damaged_file(
                    self.path,
                    &format!("block of unknown type {other}"),
                ));
            }
        };
        let length = number(1) as usize;
        if length > BLOCK_BYTES_MAX {
            return Err(damaged_file(self.path, &format!("block of {length} bytes")));
        }
        let mut payload = vec![0; length];
        self.file
            .read_exact(&mut payload)
            .map_err(|_| damaged_file(self.path, &"it is incomplete"))?;
        if block_crc(header[0], &payload) != number(5) {
            return Err(damaged_file(
                self.path,
                &format!("checksum of block {} is wrong", self.count),
            ));
        }
        if kind == BlockKind::End && payload != self.count.to_le_bytes() {
            return Err(damaged_file(self.path, &"blocks are missing"));
        }
        self.count += 1;
        Ok((kind, payload))
    }
}

impl Iterator for BlockReader<'_> {
    type Item = io::Result<(BlockKind, Vec<u8>)>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.done {
            return None;
        }
        let block = self.read_block();
        self.done = matches!(block, Err(_) | Ok((BlockKind::End, _)));
        Some(block)
    }
}
