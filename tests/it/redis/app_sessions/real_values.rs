//! Real values: what session libraries, caches, locks and queues have written about the user 17.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use sojourn_store::jobs::Job;

use super::{add_user_17, reset_password};
use crate::fixtures::redis::app_sessions::list;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect_new_app, connect_to, start_open_node};
use crate::harness::TestNode;

#[derive(Debug, Deserialize)]
struct RealValue {
    library: String,
    what: String,
    key: String,
    base64: String,
    is_session: bool,
    user: Option<String>,
}

impl RealValue {
    fn is_in_sql(&self) -> bool {
        self.key.contains("cached_db")
    }
}

struct Shop {
    node: TestNode,
    client: RespClient,
    prefix: &'static str,
    values: Vec<RealValue>,
}

impl Shop {
    /// One with a prefix, and one with a namespace. In both, 17 is a user of Sojourn.
    async fn start_both() -> [Self; 2] {
        let with_prefix = start_open_node().await;
        let (_, client) = connect_new_app(&with_prefix, "shop").await;
        let with_namespace = start_open_node().await;
        let add = ["app", "add", "shop", "--redis", "--sojourn-users"];
        let other_client = connect_to(with_namespace.done(&add).await.trim()).await;
        [
            Self::new(with_prefix, client, "shop:").await,
            Self::new(with_namespace, other_client, "").await,
        ]
    }

    async fn new(node: TestNode, client: RespClient, prefix: &'static str) -> Self {
        add_user_17(&node).await;
        node.run_job(Job::SessionIndex).await;
        let values = serde_json::from_str(include_str!("values.json")).expect("parse the values");
        Self {
            node,
            client,
            prefix,
            values,
        }
    }

    async fn write(&mut self, at: usize) {
        let key = format!("{}{}", self.prefix, self.values[at].key);
        let value = BASE64_STANDARD
            .decode(&self.values[at].base64)
            .expect("decode the value");
        let set: [&[u8]; 5] = [b"SET", key.as_bytes(), &value, b"EX", b"86400"];
        assert_eq!(self.client.run_bytes(&set).await, "+OK");
    }

    async fn exists(&mut self, at: usize) -> bool {
        let key = format!("{}{}", self.prefix, self.values[at].key);
        self.client.run(&["EXISTS", &key]).await == ":1"
    }

    fn name(&self, at: usize) -> String {
        let RealValue { library, what, .. } = &self.values[at];
        format!("{library}: {what}, under {:?}", self.prefix)
    }
}

#[tokio::test]
async fn each_session_is_counted_listed_shown_and_revoked() {
    for mut shop in Shop::start_both().await {
        for at in 0..shop.values.len() {
            shop.write(at).await;
            let name = shop.name(at);
            let listed = list(&shop.node, &["--app", "shop"]).await;
            assert_eq!(listed, list(&shop.node, &[]).await, "{name}");
            assert_eq!(
                listed.len(),
                usize::from(shop.values[at].is_session),
                "{name}"
            );
            assert_eq!(
                shop.node.status().await.sessions,
                listed.len() as u64,
                "{name}"
            );
            let Some(session) = listed.first() else {
                continue;
            };
            assert_eq!(session["app"], "shop", "{name}");
            assert_eq!(
                session["user"],
                shop.values[at].user.as_deref().unwrap_or_default(),
                "{name}"
            );

            let handle = session["handle"].as_str().expect("read the handle");
            let shown = shop.node.done(&["session", "show", handle]).await;
            let key = &shop.values[at].key;
            assert!(
                shown.contains("data") && !shown.contains(&key[key.len() - 16..]),
                "{shown}"
            );
            // Django would load a visitor's session from SQL again
            let stays_in_sql = shop.values[at].is_in_sql() && shop.values[at].user.is_none();
            let revoked = shop.node.run_with(&["session", "revoke", handle], "").await;
            assert_eq!(revoked.status != 0, stays_in_sql, "{name}: {}", revoked.err);
            // a late save
            shop.write(at).await;
            assert!(!shop.exists(at).await, "{name}");
        }
    }
}

#[tokio::test]
async fn no_change_of_an_account_touches_another_value() {
    for mut shop in Shop::start_both().await {
        for at in 0..shop.values.len() {
            shop.write(at).await;
        }
        let email = "ada@example.com";
        assert!(list(&shop.node, &["--user", email]).await.len() >= 15);
        reset_password(&shop.node, email).await;
        assert_eq!(list(&shop.node, &["--user", email]).await.len(), 0);
        shop.node
            .done(&["session", "revoke", "--user", email])
            .await;
        // only visitors are left, and one has the ID in a member whose path suggests a user
        let revoke = ["session", "revoke", "--app", "shop", "--user", "17"];
        for refusal in [
            shop.node.refused(&revoke).await,
            shop.client.run_line("SOJOURN.REVOKE 17").await,
        ] {
            assert!(refusal.contains("viewed/user_id"), "{refusal}");
        }
        shop.node.done(&["user", "delete", email, "--yes"]).await;
        for at in 0..shop.values.len() {
            let stays = shop.values[at].user.is_none();
            assert_eq!(shop.exists(at).await, stays, "{}", shop.name(at));
        }
    }
}
