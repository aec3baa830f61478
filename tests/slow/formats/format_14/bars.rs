//! Bars: each way in which format 14 has revoked a session of PHP, and what its key accepts an hour later.
//!
//! PHP saves a visitor under the ID from the cookie, so its browsers need a bar that admits one.

use serde::Deserialize;

use crate::fixtures::redis::wire::RespClient;
use crate::formats::format_13::AppValue;

const VISITOR: &str = "visits|i:3;";
const SIGN_IN: &str = "visits|i:4;user_id|i:23;";

#[derive(Deserialize)]
pub(super) struct Bar {
    kind: BarKind,
    /// It would have lived for two weeks.
    #[serde(flatten)]
    session: AppValue,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
enum BarKind {
    /// A user's session, revoked before the app's `session_user` changed.
    OtherPaths,
    UserWithAll,
    VisitorWithAll,
    /// A visitor's session, revoked by its handle.
    Visitor,
    User,
    /// The browser has since stored a visitor's session.
    UserThenVisitor,
}

impl BarKind {
    /// In the order of the data.
    const ALL: [Self; 6] = [
        Self::OtherPaths,
        Self::UserWithAll,
        Self::VisitorWithAll,
        Self::Visitor,
        Self::User,
        Self::UserThenVisitor,
    ];

    /// From format 15 on, a bar remembers the paths at which its app had users.
    fn admits_visitors(self, is_format_15: bool) -> bool {
        match self {
            Self::OtherPaths => is_format_15,
            Self::Visitor => false,
            Self::UserWithAll | Self::VisitorWithAll | Self::User | Self::UserThenVisitor => true,
        }
    }
}

pub(super) async fn check(bars: &[Bar], is_format_15: bool, client: &mut RespClient) {
    let kinds = Vec::from_iter(bars.iter().map(|bar| bar.kind));
    assert_eq!(kinds, BarKind::ALL);
    for Bar { kind, session } in bars {
        let key = &session.stored.key;
        let expected = match kind {
            BarKind::UserThenVisitor => "$visits|i:2;",
            _ => "_",
        };
        assert_eq!(client.run(&["GET", key]).await, expected, "{kind:?}");
        let is_admitted = try_save(client, key, VISITOR).await;
        assert_eq!(is_admitted, kind.admits_visitors(is_format_15), "{kind:?}");
        // from format 15 on, `--all` leaves a visitor only a short tombstone
        let is_over = is_format_15 && *kind == BarKind::VisitorWithAll;
        assert_eq!(try_save(client, key, SIGN_IN).await, is_over, "{kind:?}");
    }
}

/// Returns whether the key has this value afterwards. The app gets `OK` either way.
async fn try_save(client: &mut RespClient, key: &str, value: &str) -> bool {
    assert_eq!(client.run(&["SET", key, value]).await, "+OK");
    client.run(&["GET", key]).await == format!("${value}")
}
