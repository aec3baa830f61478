//! Format 12: uses what this format added to the data, as `tests/support/golden/format_12.sh` writes it.
//!
//! That is an app that strips its path, and an account that an app has created and invited. The data also has
//! what an app stores through the Redis port: sessions of Express, Django and PHP, and baskets. A basket is no
//! session, but it has a `user_id`, so format 12 revokes it with the sessions of that user. The upgrade ends that.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::LOCATION;
use reqwest::{Method, StatusCode};
use serde::Deserialize;
use serde_json::json;

use super::GoldenPart;
use crate::fixtures::http_wire::EchoService;
use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode};

/// What format 12 added outside the parts.
#[derive(Deserialize)]
pub(super) struct Format12Site {
    /// Has written all values, under the prefix `shop:`.
    app: String,
    app_password: String,
    pub(super) invitation: AppInvitation,
    pub(super) stripped: StrippedApp,
}

/// What the app has written to one part of the files.
#[derive(Deserialize)]
pub(super) struct Format12Data {
    shopper: Shopper,
    /// The old program has reset this user's password, so the sessions have tombstones; in format 12, the basket too.
    revoked: Shopper,
    /// Of visitors, and of the app's own user 17, who has no account in Sojourn.
    other_sessions: Vec<StoredValue>,
}

/// A user of Sojourn, and the values that contain their ID.
#[derive(Deserialize)]
struct Shopper {
    email: String,
    /// One of each library. They expire after two weeks.
    sessions: Vec<StoredValue>,
    /// Never expires, so its tombstone stays for 400 days.
    basket: StoredValue,
}

/// For a session, `expected.json` also has its `library` and its `user`.
#[derive(Deserialize)]
pub(super) struct StoredValue {
    pub(super) key: String,
    base64: String,
}

/// A queued email to an account that an app has created.
#[derive(Deserialize)]
pub(super) struct AppInvitation {
    email: String,
    /// The title of the creator.
    title: String,
    next: String,
    /// Names and secrets of two apps with `users = "manage"`.
    creator: (String, String),
    other_app: (String, String),
}

#[derive(Deserialize)]
pub(super) struct StrippedApp {
    name: String,
    host: String,
    path: String,
}

impl Format12Site {
    pub(super) async fn connect(&self, node: &TestNode) -> RespClient {
        let mut client = RespClient::connect(node.redis()).await;
        let login = ["AUTH", &self.app, &self.app_password];
        assert_eq!(client.run(&login).await, "+OK");
        client
    }

    /// Reads the app's values, and then resets the password of each shopper.
    pub(super) async fn check_values(&self, node: &TestNode, parts: &[GoldenPart]) {
        let mut client = self.connect(node).await;
        for data in parts.iter().flat_map(|part| &part.format_12) {
            for value in data.shopper.sessions.iter().chain([&data.shopper.basket]) {
                value.check_is_stored(&mut client).await;
            }
            for value in &data.revoked.sessions {
                value.check_is_blocked(&mut client).await;
            }

            let email = &data.shopper.email;
            let reset = ["user", "set-password", email, "--password-stdin"];
            let output = node.run_with(&reset, "another horse battery").await;
            assert_eq!(output.status, 0, "{}", output.err);
            for value in &data.shopper.sessions {
                value.check_is_blocked(&mut client).await;
            }
            data.shopper.basket.check_is_stored(&mut client).await;
            for value in &data.other_sessions {
                value.check_is_stored(&mut client).await;
            }
        }
    }

    /// Call when the tombstones are older than a late save.
    pub(super) async fn check_blocked_keys_are_free(&self, node: &TestNode, parts: &[GoldenPart]) {
        let mut client = self.connect(node).await;
        for data in parts.iter().flat_map(|part| &part.format_12) {
            let basket = &data.revoked.basket;
            let set = [b"SET", basket.key.as_bytes(), &basket.bytes(), b"NX"];
            assert_eq!(client.run_bytes(&set).await, "+OK");
            basket.check_is_stored(&mut client).await;
        }
    }
}

impl StoredValue {
    pub(super) fn bytes(&self) -> Vec<u8> {
        let bytes = BASE64_STANDARD.decode(&self.base64);
        bytes.expect("decode the value")
    }

    pub(super) async fn check_is_stored(&self, client: &mut RespClient) {
        let value = self.bytes();
        let length = format!("${}\r\n", value.len());
        let expected = [length.as_bytes(), &value, b"\r\n"].concat();
        let get = encode_command(&[b"GET", self.key.as_bytes()]);
        client.send_bytes(&get).await;
        let reply = client.try_read_raw_reply().await.expect("read the reply");
        assert!(reply == expected, "{}: {}", self.key, reply.escape_ascii());
    }

    /// Checks that the key is missing, even after the app has saved the value again.
    pub(super) async fn check_is_blocked(&self, client: &mut RespClient) {
        let set = [b"SET", self.key.as_bytes(), &self.bytes()];
        assert_eq!(client.run_bytes(&set).await, "+OK", "{}", self.key);
        let exists = client.run(&["EXISTS", &self.key]).await;
        assert_eq!(exists, ":0", "{}", self.key);
    }
}

impl AppInvitation {
    /// A restore revokes the queued email, but the account still names its creator.
    pub(super) async fn check(&self, node: &TestNode, mailbox: &TestMailbox, is_restored: bool) {
        let subject = format!("Your invitation to {}", self.title);
        let queued = if is_restored {
            None
        } else {
            Some(mailbox.receive(&self.email, &subject).await)
        };
        let refused = self.invite_again(node, &self.other_app).await;
        assert_eq!(refused, StatusCode::CONFLICT);
        let accepted = self.invite_again(node, &self.creator).await;
        assert!(accepted.is_success(), "{accepted}");
        if let Some(queued) = queued {
            let fields = [("password", PASSWORD), ("first_name", "Cora")];
            let joined = node.visitor().form(queued.path(), &fields).await;
            // an app cannot approve the account
            let next = utf8_percent_encode(&self.next, NON_ALPHANUMERIC);
            assert_eq!(joined.headers()[LOCATION], format!("/waiting?next={next}"));
        }
    }

    async fn invite_again(&self, node: &TestNode, (app, secret): &(String, String)) -> StatusCode {
        let path = format!("/api/v1/users/{}/invite", self.email);
        let request = node.visitor().request(Method::POST, &path);
        let request = request.basic_auth(app, Some(secret)).json(&json!({}));
        request.send().await.expect("send the request").status()
    }
}

impl StrippedApp {
    /// Nothing listens at the stored upstream, so this replaces it. The node needs `proxy.networks`.
    pub(super) async fn check(&self, node: &TestNode, user: &TestBrowser) {
        let upstream = EchoService::start().await;
        node.done(&["app", "set", &self.name, "--upstream", &upstream.url])
            .await;
        let request = user.request(Method::GET, &format!("{}/7", self.path));
        let response = request.header("host", &self.host).send().await;
        assert_eq!(response.expect("send the request").status(), StatusCode::OK);
        let head = upstream.take_one();
        assert_eq!(head.subject(), "/7");
        assert_eq!(head.values("x-forwarded-prefix"), [&self.path]);
    }
}
