//! Listing: reads many members of a hash, a set or a sorted set for a reply, within the limits of a step.

use std::ops::Range;

use sojourn_base::limits::POPPED_BYTES_MAX;

use super::members::{CollectionValue, member_count, members_from, members_of};
use super::reply::{Reply, errors};
use super::rng::MemberRng;
use super::txn::Txn;
use super::work_limit;
use crate::state::{Entry, LargeCollection};

/// What a reply copies of each member.
#[derive(Clone, Copy)]
pub(super) enum Shown {
    Names,
    /// The values of a hash, too.
    Values,
}

impl Shown {
    fn bytes<'a>(self, (name, value): (&[u8], impl CollectionValue<'a>)) -> usize {
        match self {
            Self::Names => name.len(),
            Self::Values => name.len() + value.reply_bytes(),
        }
    }
}

/// Checks the lengths of the members that a command is about to remove and return.
///
/// # Errors
/// If the reply might not reach the client's node. The members would be lost then.
pub(super) fn check_popped(lengths: impl Iterator<Item = usize>) -> Result<(), Reply> {
    // the overhead is that of `Reply::approx_bytes` for a member with a score
    if lengths.map(|length| length + 32).sum::<usize>() > POPPED_BYTES_MAX {
        return Err(errors::reply_too_large());
    }
    Ok(())
}

/// The members with these ranks, for a reply.
///
/// # Errors
/// If they exceed the work limit, or the size of a reply.
pub(super) fn list_members<'a, V: CollectionValue<'a>>(
    txn: &Txn<'_, '_>,
    entry: Option<&'a Entry>,
    ranks: Range<usize>,
    shown: Shown,
) -> Result<impl Iterator<Item = (&'a [u8], V)> + use<'a, V>, Reply> {
    let members = || members_from::<V>(entry, ranks.start).take(ranks.len());
    // `Txn::collection` has charged for a packed entry
    if let Some(large) = entry.and_then(Entry::large) {
        txn.work.charge(ranks.len().min(large.len()))?;
        txn.charge_reply(members().map(|member| shown.bytes(member)))?;
    }
    Ok(members())
}

/// All members, for a reply.
///
/// # Errors
/// As [`list_members`].
pub(super) fn list_all<'a, V: CollectionValue<'a>>(
    txn: &Txn<'_, '_>,
    entry: Option<&'a Entry>,
    shown: Shown,
) -> Result<impl Iterator<Item = (&'a [u8], V)> + use<'a, V>, Reply> {
    list_members(txn, entry, 0..usize::MAX, shown)
}

/// `count` random members without repetition, or `-count` with repetition, for a reply.
///
/// # Errors
/// As [`list_members`], or if the count is out of range.
pub(super) fn sample_members<'a, V: CollectionValue<'a>>(
    txn: &Txn<'_, '_>,
    entry: Option<&'a Entry>,
    count: i64,
    shown: Shown,
) -> Result<Vec<(&'a [u8], V)>, Reply> {
    let ranks = MemberRng::new(txn.overlay).sample(txn.work, member_count(entry), count)?;
    let lookup_steps = ranks.len() * work_limit::LOOKUP_STEPS;
    let picked: Vec<_> = match entry.and_then(Entry::large) {
        Some(large) if lookup_steps < large.len() * work_limit::MEMBER_STEPS => {
            txn.work.charge(lookup_steps)?;
            let at_rank = |rank: &usize| members_from::<V>(entry, *rank).next();
            ranks.iter().filter_map(at_rank).collect()
        }
        large => {
            txn.work
                .charge(large.map_or(0, LargeCollection::len) * work_limit::MEMBER_STEPS)?;
            let all: Vec<(&[u8], V)> = members_of(entry).collect();
            ranks
                .iter()
                .filter_map(|rank| all.get(*rank).copied())
                .collect()
        }
    };
    txn.charge_reply(picked.iter().map(|member| shown.bytes(*member)))?;
    Ok(picked)
}
