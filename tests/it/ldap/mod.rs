//! LDAP: people from a directory sign in, and lose access when it disables them.
//!
//! Most tests use a directory server in this process. `tests/slow/ldap` uses real ones.

mod confirmation;
mod console;
mod entries;
mod leavers;
mod linking;
mod passwords;
mod random;
pub mod responses;
mod sign_in;
mod sites;
mod sync;

use reqwest::StatusCode;
use serde_json::Value;
use sojourn_control::ControlResponse;
use sojourn_store::jobs::Job;

use crate::harness::{TestBrowser, TestNode, eventually};

/// The actions of the directory in the audit log, the oldest first.
async fn events(node: &TestNode) -> Vec<String> {
    let printed = node.done(&["activity", "--after", "0", "--json"]).await;
    let values = serde_json::Deserializer::from_str(&printed).into_iter::<Value>();
    let events = values.flat_map(|value| match value.expect("parse an event") {
        Value::Array(events) => events,
        event => vec![event],
    });
    let own = events.filter(|event| event["way"] == "directory");
    own.filter_map(|event| Some(event["action"].as_str()?.to_owned()))
        .collect()
}
