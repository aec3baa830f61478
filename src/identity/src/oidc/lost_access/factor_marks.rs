//! Factor marks: remember that a user has met an app's demand for MFA.
//!
//! An app's session records no factor, and outlives the grant that does. Without a mark, the expiry of
//! the grant would sign the user out of the app. A mark is written at a sign-in under the demand, or by the
//! job when the demand comes later. It goes at a sign-in with one factor, or when the user has left the app.

use std::collections::BTreeSet;

use bytes::Bytes;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_store::decide::Op;
use sojourn_store::state::{Entries, Key, NEVER};

use super::decision::Access;
use super::rules::judge_access;
use crate::oidc::OAuth;
use crate::oidc::grant::LiveGrant;

/// Marks are stored among the grants. No user's ID contains a space.
const ID_START: &str = "factor met:";
/// It does not decode as a grant.
const VALUE: &[u8] = b"met";
/// The rest of the room for grants stays free for sign-ins.
const GRANTS_WITH_MARKS_MAX: usize = limits::openid::GRANTS_MAX / 4 * 3;

pub(super) fn mark_id(app: &str, user: &str) -> String {
    format!("{ID_START}{app}:{user}")
}

pub(super) fn list_marks(entries: &Entries) -> BTreeSet<String> {
    let marks = entries.iter_grants_from(ID_START, "");
    marks.map(|(id, _)| id).collect()
}

/// Does nothing if the mark exists, or there is no room for it.
pub(super) async fn add_mark(oauth: &OAuth, id: String) -> Result<()> {
    let mark = oauth.state.live_entry(&Key::grant(&id), oauth.log.now());
    let grant_count = oauth.state.generation().entries.grant_count();
    if mark.is_some() || grant_count >= GRANTS_WITH_MARKS_MAX {
        return Ok(());
    }
    let op = Op::PutGrant {
        id,
        expected: None,
        value: Some(Bytes::from_static(VALUE)),
        ttl_ms: NEVER,
    };
    oauth.submit_grant(op).await.map(drop)
}

pub(super) async fn remove_mark(oauth: &OAuth, id: String) -> Result<()> {
    let op = Op::PutGrant {
        id,
        expected: Some(Bytes::from_static(VALUE)),
        value: None,
        ttl_ms: 0,
    };
    oauth.submit_grant(op).await.map(drop)
}

/// Marks the user of a new grant if the app demands MFA and has their sessions. One factor removes their mark.
pub(in crate::oidc) async fn mark_second_factor(oauth: &OAuth, new: &LiveGrant) {
    let LiveGrant { stored, user, app } = new;
    let grant = &stored.grant;
    if !oauth.session_directory.has_sojourn_users(&app.name) {
        return;
    }
    let id = mark_id(&app.name, &user.id);
    let is_demanded = || judge_access(oauth, user, app) == Access::NeedsSecondFactor;
    let result = match grant.authentication.has_two_factors() {
        true if is_demanded() => add_mark(oauth, id).await,
        false
            if oauth
                .state
                .live_entry(&Key::grant(&id), oauth.log.now())
                .is_some() =>
        {
            remove_mark(oauth, id).await
        }
        true | false => Ok(()),
    };
    if let Err(error) = result {
        tracing::warn!(%error, "could not record whether a user has met an app's demand for MFA");
    }
}
