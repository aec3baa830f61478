//! Manual: checks that the pages in `docs/` agree with the program and with each other.
//!
//! `UPDATE_MANUAL=1 cargo test --test manual` rewrites the generated pages in `docs/reference/`.
//! `tests/screenshots` takes the pictures in `docs/images/` again.

mod book;
mod guides;
#[path = "../support/kit/mod.rs"]
mod kit;
mod links;
mod markdown;
mod program;
mod proxy_recipes;
mod references;
mod repository;
mod toml_examples;
mod tools;
