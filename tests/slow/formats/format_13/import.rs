//! Import: a repeated import finds the records of the old program, and undoes nothing that the app has done.
//!
//! The checks send the requests of `sojourn import`, so they need no redis-server.

use serde::Deserialize;
use sojourn_control::protocol::{
    Base64Bytes, ImportedKey, ImportedValue, KeyImportChunk, KeyImportResult, OverwriteCondition,
};
use sojourn_control::{ControlResponse, NodeRequest};

use super::{AppValue, Format13Site, data_of};
use crate::formats::GoldenPart;
use crate::harness::TestNode;

/// What one import has copied into the namespace of `blog`, and what the app has done since.
#[derive(Deserialize)]
pub(super) struct ImportedKeys {
    prefix: String,
    copied: AppValue,
    /// With the app's new value.
    changed: AppValue,
    deleted: AppValue,
    /// A session with a user, which the app has deleted.
    signed_out: AppValue,
}

pub(super) async fn check(site: &Format13Site, node: &TestNode, parts: &[GoldenPart]) {
    let app = Some("blog".to_owned());
    let response = node.ask(NodeRequest::EarlierImports { app }).await;
    let Ok(ControlResponse::EarlierImports(earlier)) = response else {
        panic!("ask for earlier imports: {response:?}")
    };
    assert_eq!(earlier.sources.len(), parts.len(), "{earlier:?}");
    for (source, data) in earlier.sources.iter().zip(data_of(parts)) {
        let keys = &data.imported;
        assert_eq!(source.address, site.import_source);
        assert_eq!((source.db, &source.prefix), (keys.copied.db, &keys.prefix));
        assert!(!source.run_id.is_empty(), "{source:?}");
        assert!(earlier.databases.iter().eq([&keys.copied.db]));
        keys.check(site, node).await;
    }
}

impl ImportedKeys {
    async fn check(&self, site: &Format13Site, node: &TestNode) {
        site.check_is_stored(node, &self.copied).await;
        site.check_is_stored(node, &self.changed).await;
        // whether an import replaces it, and whether one with `--overwrite` does
        for (value, expected) in [
            (&self.copied, [true, true]),
            (&self.changed, [false, true]),
            (&self.deleted, [false, true]),
            (&self.signed_out, [false, false]),
        ] {
            let written = [
                copy(node, value, b"newer", OverwriteCondition::Nothing).await,
                copy(node, value, b"newest", OverwriteCondition::Anything).await,
            ];
            assert_eq!(written, expected, "{}", value.stored.key);
        }
        // the app itself may use the ID again
        let mut client = site.connect_for(node, &self.signed_out).await;
        let set = ["SET", &self.signed_out.stored.key, "visits|i:1;", "NX"];
        assert_eq!(client.run(&set).await, "+OK");
    }
}

/// Imports `text` to the key of `place`. Returns whether it was written.
pub(super) async fn copy(
    node: &TestNode,
    place: &AppValue,
    text: &[u8],
    over: OverwriteCondition,
) -> bool {
    let key = ImportedKey {
        has_changed: false,
        key: Base64Bytes(place.stored.key.clone().into_bytes()),
        holds: ImportedValue::Text(Base64Bytes(text.to_vec())),
        ttl_ms: None,
        over,
    };
    let chunk = KeyImportChunk {
        app: Some(place.app.clone()).filter(|app| app != "default"),
        db: place.db,
        may_sign_in: false,
        keys: vec![key],
    };
    let response = node.ask(NodeRequest::MoveKeys(chunk)).await;
    let Ok(ControlResponse::Moved(moved)) = response else {
        panic!("import {}: {response:?}", place.stored.key)
    };
    let results: Vec<_> = moved.into_iter().map(|key| key.result).collect();
    match &results[..] {
        [KeyImportResult::Written] => true,
        [KeyImportResult::Kept] => false,
        other => panic!("import {}: {other:?}", place.stored.key),
    }
}
