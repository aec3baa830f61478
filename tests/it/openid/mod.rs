//! OpenID: Sojourn as a provider for apps, and external providers as a way to sign in here.
//!
//! - `basic_plan` covers the tests that the OpenID Foundation demands of a provider, `logout` the
//!   end of sessions, and `open_apps` the apps that do not hear of it. `lost_access` signs out whom an
//!   app's rules refuse. `idle` and `restore` have the grants that outlast their session, or their cluster.
//! - `known_apps` sends the requests of programs that nobody can change, and `app_settings` has what
//!   operators set for them. `parameters` has the optional parts of a request.
//! - `app_attacks` and `provider_attacks` contain what attackers try between browser, app and
//!   provider, and `old_sign_ins` what a person can do whose browser is signed in at a provider
//!   since the morning.
//!
//! The app and the external provider come from `fixtures::openid`. `tests/slow/openid` runs unmodified software.

mod app_attacks;
mod app_settings;
mod basic_plan;
mod conditions;
mod idle;
mod introspection;
mod invitations;
mod known_apps;
mod logout;
pub mod lost_access;
mod old_sign_ins;
mod open_apps;
mod parameters;
pub mod provider_attacks;
mod provider_tabs;
mod restore;

use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::harness::TestNode;

/// A node with an approved account for Ada.
async fn node() -> TestNode {
    let node = TestNode::with(&[("public_url", PUBLIC_URL)]).await;
    node.add_account(ADA).await;
    node
}
