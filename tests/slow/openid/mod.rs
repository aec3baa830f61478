//! OpenID Connect with unmodified apps and providers, most of them in Chromium.
//!
//! `pages` checks how our own pages look there.

mod one_sign_out;
mod pages;
mod real_apache;
mod real_apps;
mod real_provider;
