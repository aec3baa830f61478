//! References: generates six pages of `docs/reference/` from the program, and fails if one is out of
//! date. `UPDATE_MANUAL=1` rewrites them instead.
//!
//! A page must come out the same on every machine, so it contains no port, path or version of the run.

use std::path::Path;
use std::{env, fs};

mod api;
mod commands;
mod frameworks;
mod metrics;
mod page;
mod redis_commands;
mod settings;

#[test]
fn settings_are_up_to_date() {
    compare_or_update("settings.md", &settings::generate());
}

#[test]
fn commands_are_up_to_date() {
    compare_or_update("commands.md", &commands::generate());
}

#[test]
fn api_is_up_to_date() {
    compare_or_update("api.md", &api::generate());
}

#[test]
fn redis_commands_are_up_to_date() {
    compare_or_update("redis-commands.md", &redis_commands::generate());
}

#[test]
fn metrics_are_up_to_date() {
    compare_or_update("metrics.md", &metrics::generate());
}

#[test]
fn frameworks_are_up_to_date() {
    compare_or_update("frameworks.md", &frameworks::generate());
}

fn compare_or_update(name: &str, generated: &str) {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference");
    let path = directory.join(name);
    let stored = fs::read_to_string(&path).unwrap_or_default();
    if stored == generated {
        return;
    }
    if env::var_os("UPDATE_MANUAL").is_some_and(|value| value == "1") {
        fs::create_dir_all(directory).expect("create the directory of the references");
        fs::write(path, generated).expect("write the reference");
        return;
    }
    let pairs = stored.lines().zip(generated.lines());
    let equal = pairs.take_while(|(old, new)| old == new).count();
    panic!(
        "docs/reference/{name} is out of date, first in line {}\n  file:    {}\n  program: {}\n\
         hint: run `UPDATE_MANUAL=1 cargo test --test manual`. To change the text, edit the program \
         or tests/manual/references/, not the page",
        equal + 1,
        stored.lines().nth(equal).unwrap_or("(ends here)"),
        generated.lines().nth(equal).unwrap_or("(ends here)"),
    );
}
