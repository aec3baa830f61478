//! Other programs: people sign in with the passwords that they had there.
//!
//! `tests/data/password-hashes` has hashes that the programs' own libraries have made, and
//! `tests/data/accounts` their files.

use std::path::Path;

use serde::Deserialize;
use sojourn_control::protocol::{ExportedHash, ImportRow, UserImportChunk};
use sojourn_control::{ControlResponse, UserRequest};

use super::{ADA, can_sign_in, node};
use crate::harness::tuning;

#[derive(Deserialize)]
struct KnownHash {
    source: String,
    password: String,
    hash: ExportedHash,
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn each_kind_of_hash_signs_in_and_is_replaced() {
    let mut node = node().await;
    node.tuning = tuning::real_costs();
    node.restart().await;
    let lines = include_str!("../../data/password-hashes/hashes.jsonl").lines();
    for (at, line) in lines.enumerate() {
        let known: KnownHash = serde_json::from_str(line).expect("parse a hash");
        let email = format!("person{at}@example.com");
        let row = ImportRow {
            email: email.clone(),
            password: Some(known.hash),
            ..ImportRow::default()
        };
        let chunk = UserImportChunk {
            rows: vec![row],
            ..UserImportChunk::default()
        };
        let report = node.ask(UserRequest::Import(chunk)).await;
        assert!(
            can_sign_in(&node, &email, &known.password).await,
            "{}: {report:?}",
            known.source
        );
        let shown = node
            .ask(UserRequest::Show {
                email,
                with_open_apps: false,
            })
            .await;
        let is_replaced =
            matches!(&shown, Ok(ControlResponse::User(it)) if it.password_scheme == "argon2id");
        assert!(is_replaced, "{}: {shown:?}", known.source);
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn person_in_each_file_keeps_her_password() {
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/accounts");
    let parameters = samples
        .join("firebase-parameters.txt")
        .display()
        .to_string();
    let keep = "--keep-unsafe-passwords";
    let firebase = ["--firebase-parameters", &parameters, keep];
    for (file, flags) in [
        ("plain.csv", &[][..]),
        ("laravel-mysqldump.sql", &[]),
        ("laravel-mysql-batch.tsv", &[]),
        ("laravel-mysql-boxed.txt", &[]),
        ("spring-mysqldump.sql", &[]),
        ("fosuser-mysql-batch.tsv", &["--hash-scheme", "symfony"]),
        ("phpmyadmin.json", &[]),
        ("django-pg-dump.sql", &[]),
        ("django-dumpdata.json", &[]),
        ("devise-psql.txt", &[]),
        ("openldap.ldif", &[]),
        ("authelia.yml", &[keep]),
        ("keycloak-realm.json", &[keep]),
        ("auth0-hashes.ndjson", &[keep]),
        ("auth0-import.json", &[]),
        ("firebase.json", &firebase),
        ("firebase.csv", &firebase),
    ] {
        let node = node().await;
        let content = std::fs::read(samples.join(file)).expect("read the sample");
        let report = node.import(&content, flags).await;
        assert!(
            can_sign_in(&node, ADA, "correct horse battery staple").await,
            "{file}: {report}"
        );
        assert_eq!(node.import(&content, flags).await["changed"], 0, "{file}");
    }
}
