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
//! - `real_apps`, `real_apache`, `real_provider` and `one_sign_out` run unmodified software, most of it in
//!   Chromium. `pages` checks how our own pages look there.
//!
//! Elsewhere, `client` is the app, `provider` the external provider, and `server` their web server.

mod app_attacks;
mod app_settings;
mod basic_plan;
pub mod client;
mod conditions;
mod idle;
mod introspection;
mod invitations;
mod known_apps;
mod logout;
pub mod lost_access;
mod old_sign_ins;
mod one_sign_out;
mod open_apps;
mod pages;
mod parameters;
pub mod provider;
pub mod provider_attacks;
mod provider_tabs;
mod real_apache;
mod real_apps;
mod real_provider;
mod restore;
pub mod server;

use crate::harness::TestNode;

const ADA: &str = "ada@example.com";
/// The issuer of ID tokens.
const PUBLIC_URL: &str = "http://localhost:3000";

/// A node with an approved account for Ada.
async fn node() -> TestNode {
    let node = TestNode::with(&[("public_url", PUBLIC_URL)]).await;
    node.add_account(ADA).await;
    node
}
