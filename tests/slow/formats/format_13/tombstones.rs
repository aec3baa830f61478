//! Tombstones: each way in which format 13 has ended a session, and what its key accepts later.

use serde::Deserialize;
use sojourn_control::protocol::OverwriteCondition;

use super::import::copy;
use super::{AppValue, Format13Site, data_of};
use crate::formats::GoldenPart;
use crate::harness::TestNode;

/// The data has this `redis.delete_guard`.
const DELETE_GUARD_SECS: i64 = 3_600;

#[derive(Deserialize)]
pub(super) struct Tombstone {
    kind: TombstoneKind,
    /// What a late save would write. The session would have lived for at least two weeks.
    #[serde(flatten)]
    pub(super) session: AppValue,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum TombstoneKind {
    /// The user has signed out of Sojourn.
    SignedOut,
    /// The browser has signed in to Sojourn again.
    Replaced,
    /// An app's session that has a mark, revoked by its user or its handle.
    Revoked,
    /// Only a session prefix made it a session. A second tombstone keeps imports out.
    RevokedUnderPrefix,
    /// An app's session of a user of Sojourn, whose password was reset.
    RevokedWithAccount,
    /// The same, but the reset came before `--sojourn-users`. The entry is still there, with an old epoch.
    OldEpoch,
    /// An import had written the session.
    RevokedAfterImport,
    /// The app has deleted an Express session.
    Deleted,
}

/// What an app can store at the key an hour later.
enum Accepted {
    Nothing,
    OtherValues,
    Sessions,
}

impl TombstoneKind {
    const ALL: [Self; 8] = [
        Self::SignedOut,
        Self::Replaced,
        Self::Revoked,
        Self::RevokedUnderPrefix,
        Self::RevokedWithAccount,
        Self::OldEpoch,
        Self::RevokedAfterImport,
        Self::Deleted,
    ];

    /// From format 14 on, the same steps leave bars.
    fn accepted_later(self, has_bars: bool) -> Accepted {
        match self {
            // every value under that prefix is a session
            Self::RevokedUnderPrefix if has_bars => Accepted::Nothing,
            Self::RevokedAfterImport if has_bars => Accepted::OtherValues,
            Self::SignedOut | Self::Replaced | Self::OldEpoch | Self::RevokedAfterImport => {
                Accepted::Nothing
            }
            Self::Revoked | Self::RevokedWithAccount => Accepted::OtherValues,
            Self::RevokedUnderPrefix | Self::Deleted => Accepted::Sessions,
        }
    }
}

/// Advances the clock beyond the end of the short tombstones.
pub(super) async fn check_an_hour_later(
    site: &Format13Site,
    node: &TestNode,
    parts: &[GoldenPart],
) {
    node.pass(DELETE_GUARD_SECS);
    let has_bars = parts.iter().any(|part| part.format_14.is_some());
    for data in data_of(parts) {
        for kind in TombstoneKind::ALL {
            let is_present = data.tombstones.iter().any(|found| found.kind == kind);
            assert!(is_present, "a part of the data lacks {kind:?}");
        }
        for tombstone in &data.tombstones {
            tombstone.check_later_writes(site, node, has_bars).await;
        }
    }
}

impl Tombstone {
    async fn check_later_writes(&self, site: &Format13Site, node: &TestNode, has_bars: bool) {
        let Self { kind, session } = self;
        let key = &session.stored.key;
        let value = session.stored.bytes();
        // a deletion keeps imports out only if one had written the key
        if *kind != TombstoneKind::Deleted {
            let is_written = copy(node, session, &value, OverwriteCondition::Anything).await;
            assert!(!is_written, "an import has undone {kind:?}");
        }

        let mut client = site.connect_for(node, session).await;
        let accepted = kind.accepted_later(has_bars);
        if matches!(accepted, Accepted::Sessions) {
            let save = [b"SET", key.as_bytes(), &value];
            assert_eq!(client.run_bytes(&save).await, "+OK", "{kind:?}");
            session.stored.check_is_stored(&mut client).await;
        } else {
            session.stored.check_is_blocked(&mut client).await;
        }
        assert_eq!(client.run(&["SET", key, "other"]).await, "+OK", "{kind:?}");
        let exists = match accepted {
            Accepted::Nothing => ":0",
            Accepted::OtherValues | Accepted::Sessions => ":1",
        };
        assert_eq!(client.run(&["EXISTS", key]).await, exists, "{kind:?}");
    }
}
