//! Console: the admin console, the part of the JSON API that needs an admin's token, and the OpenAPI
//! document.
//!
//! It has no server: the node calls [`attach`], and the server of `sojourn-web` then checks and answers
//! these requests like all others.
//!
//! - `pages` has the handlers below `/admin`. Each receives an `Admin`, who has the permission that
//!   the route names, and renders its page in the frame of `layout`.
//! - `api` offers the same changes to programs.
//!
//! Decisions and their cost:
//!
//! - It is a crate of its own because only admins wait for it, so the release build need not
//!   optimise it. Rust compiles async and generic functions in the crate that uses them. A route that
//!   apps or proxies wait for therefore belongs in `sojourn-web`.
//! - Only this crate sees all routes. So it also has the OpenAPI document, and the tests of what all
//!   pages share, including the pages of `sojourn-web`.
//! - `WebContext` cannot name the types of this crate, so it carries the [`ClusterOverview`] and the
//!   [`Certificates`] as extensions.
//! - The console is written in English. Its words are in its templates and handlers.

mod admin;
mod api;
mod cluster_overview;
mod layout;
mod pages;
#[cfg(test)]
mod tests;

use std::sync::Arc;

pub use cluster_overview::ClusterOverview;
use sojourn_certificates::Certificates;
use sojourn_web::{Route, WebContext};

/// Adds the console to the server that is built from this context.
pub fn attach(
    context: &mut WebContext,
    cluster: Arc<dyn ClusterOverview>,
    certificates: Arc<Certificates>,
) {
    context.console_routes = routes();
    context.extensions.insert(cluster);
    context.extensions.insert(certificates);
}

/// The routes of the admin console and of the API for admins.
pub fn routes() -> Vec<Route> {
    [api::routes(), pages::routes()].concat()
}
