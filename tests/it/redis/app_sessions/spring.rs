//! Spring: replays the commands of Spring Session 4.2, with security contexts that Spring Security has written.
//!
//! The reactive repositories send the same writes. `RedisSessionRepository` also asks `EXISTS` before it saves. That is
//! left out, because a revocation can come right after it.

use std::fs;

use sojourn_store::jobs::Job;

use crate::fixtures::redis::app_sessions::list;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_at, connect_to, start_open_node};
use crate::harness::TestNode;

const SESSIONS: &str = "spring:session:sessions:";
const CONTEXT: &str = "sessionAttr:SPRING_SECURITY_CONTEXT";
/// `RedisSessionMapper` throws if a hash lacks one of them.
const REQUIRED_FIELDS: [&str; 3] = ["creationTime", "maxInactiveInterval", "lastAccessedTime"];
/// A `java.lang.Long`. Sojourn reads none of these numbers.
const NUMBER: &[u8] =
    b"\xac\xed\x00\x05sr\x00\x0ejava.lang.Long;\x8b\xe4\x90\xcc\x8f#\xdf\x02\x00\x01J\x00\x05value\
    xr\x00\x10java.lang.Number\x86\xac\x95\x1d\x0b\x94\xe0\x8b\x02\x00\x00xp\0\0\0\0\0\0\x07\x08";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Repository {
    Plain,
    Indexed,
}

struct SpringApp {
    client: RespClient,
    repository: Repository,
    expires_at: i64,
    ids_taken: u32,
}

impl SpringApp {
    /// The app `shop` on a new node, and its URL.
    async fn start(repository: Repository) -> (TestNode, Self, String) {
        let node = start_open_node().await;
        let url = add_namespace(&node, "shop").await;
        node.run_job(Job::SessionIndex).await;
        let app = Self {
            client: connect_to(&url).await,
            repository,
            expires_at: node.wall_ms() + 1_800_000,
            ids_taken: 0,
        };
        (node, app, url)
    }

    fn take_id(&mut self) -> String {
        self.ids_taken += 1;
        format!("59c03084-a0e6-4d41-a51e-{:012}", self.ids_taken)
    }

    /// Whether a request with this cookie finds a session.
    async fn finds(&mut self, id: &str) -> bool {
        let line = format!("HGETALL {SESSIONS}{id}");
        let fields = self.client.run_line(&line).await;
        let is_whole = REQUIRED_FIELDS.iter().all(|name| fields.contains(*name));
        assert!(is_whole || fields == "[]", "Spring throws at {fields}");
        is_whole
    }

    /// Ends a request that has changed these fields.
    async fn save(&mut self, id: &str, changed: &[(&str, &[u8])]) {
        let key = format!("{SESSIONS}{id}");
        let mut words: Vec<&[u8]> = vec![b"HMSET", key.as_bytes(), b"lastAccessedTime", NUMBER];
        for &(name, value) in changed {
            words.extend([name.as_bytes(), value]);
        }
        assert_eq!(self.client.run_bytes(&words).await, "+OK");
        let following = match self.repository {
            Repository::Plain => vec![format!("PEXPIREAT {key} {}", self.expires_at)],
            Repository::Indexed => vec![
                format!("SADD spring:session:index:principal:17 {id}"),
                format!("APPEND {SESSIONS}expires:{id} "),
                format!("PEXPIRE {SESSIONS}expires:{id} 1800000"),
                format!("PEXPIRE {key} 2100000"),
                "PEXPIRE spring:session:expirations:0 2100000".to_owned(),
                format!("SADD spring:session:expirations:0 expires:{id}"),
            ],
        };
        for line in following {
            let reply = self.client.run_line(&line).await;
            assert!(reply.starts_with(':'), "{line}: {reply}");
        }
    }

    /// Ends the request that has sent the sign-in form. Returns the ID in the new cookie.
    async fn save_sign_in(&mut self, old_id: &str, sample: &str) -> String {
        let id = self.take_id();
        let mut renames = vec![format!("RENAME {SESSIONS}{old_id} {SESSIONS}{id}")];
        if self.repository == Repository::Indexed {
            renames.push(format!(
                "RENAME {SESSIONS}expires:{old_id} {SESSIONS}expires:{id}"
            ));
        }
        for line in renames {
            // only the plain repository without WebFlux stops at this error
            let reply = self.client.run_line(&line).await;
            assert!(reply == "+OK" || reply == "-ERR no such key", "{reply}");
        }
        let root = env!("CARGO_MANIFEST_DIR");
        let path = format!("{root}/tests/data/sessions/spring/{sample}.value");
        let context = fs::read(path).expect("read the sample");
        self.save(&id, &[(CONTEXT, context.as_slice())]).await;
        id
    }

    /// Opens the form in a new session, and sends it.
    async fn sign_in(&mut self, sample: &str) -> String {
        let visitor = self.take_id();
        let fields = REQUIRED_FIELDS.map(|name| (name, NUMBER));
        self.save(&visitor, &fields).await;
        let id = self.save_sign_in(&visitor, sample).await;
        assert!(self.finds(&id).await);
        id
    }
}

async fn revoke_and_sign_in_again(repository: Repository) {
    let (node, mut app, _) = SpringApp::start(repository).await;
    let of_other_user = app.sign_in("by-username").await;
    for flags in ["", "--app shop --user 17", "--app shop --all"] {
        let id = app.sign_in("signed-in").await;
        let listed = list(&node, &["--app", "shop"]).await;
        assert_eq!(listed.len(), 2, "{listed:?}");
        let own = listed.iter().find(|session| session["user"] == "17");
        let own = own.expect("find the user's session");
        assert_eq!(own["framework"], "Spring");
        let mut revoke = vec!["session", "revoke"];
        match flags {
            "" => revoke.push(own["handle"].as_str().expect("read the handle")),
            _ => revoke.extend(flags.split(' ')),
        }
        node.done(&revoke).await;

        app.save(&id, &[]).await;
        assert!(!app.finds(&id).await, "{flags}");
        let renamed = app.save_sign_in(&id, "signed-in").await;
        assert!(!app.finds(&renamed).await, "{flags}");
        assert_eq!(app.finds(&of_other_user).await, !flags.ends_with("--all"));
    }

    let id = app.sign_in("signed-in").await;
    let shown = node.done(&["session", "show", &id]).await;
    assert!(shown.contains("username: 17"), "{shown}");
}

#[tokio::test]
async fn plain_repository_is_revoked_and_signs_in_again() {
    revoke_and_sign_in_again(Repository::Plain).await;
}

#[tokio::test]
async fn indexed_repository_is_revoked_and_signs_in_again() {
    revoke_and_sign_in_again(Repository::Indexed).await;
}

#[tokio::test]
async fn own_principal_needs_the_path_from_the_error() {
    let (node, mut app, _) = SpringApp::start(Repository::Plain).await;
    let id = app.sign_in("own-principal").await;
    let path = format!("{CONTEXT}/authentication/principal/id");
    let refusal = app.client.run_line("SOJOURN.REVOKE 17").await;
    assert!(refusal.contains(&path), "{refusal}");
    node.done(&["app", "set", "shop", "--session-user", &path])
        .await;
    node.run_job(Job::SessionIndex).await;
    assert_eq!(app.client.run_line("SOJOURN.REVOKE 17").await, ":1");
    assert!(!app.finds(&id).await);
}

#[tokio::test]
async fn restore_drops_large_hash_session_unless_kept() {
    let (node, mut app, url) = SpringApp::start(Repository::Plain).await;
    let id = app.sign_in("signed-in").await;
    let cart = "x".repeat(20_000);
    app.save(&id, &[("sessionAttr:cart", cart.as_bytes())])
        .await;
    let file = node.data().with_file_name("backup").display().to_string();
    node.done(&["backup", &file]).await;
    for (flags, expected) in [("", ":0"), ("--keep-app-sessions", ":1")] {
        let mut restored = TestNode::unopened("");
        restored.token = None;
        let mut command = vec!["restore", &file];
        command.extend(flags.split_whitespace());
        restored.done(&command).await;
        restored.set("redis.listen", "127.0.0.1:0");
        restored.open().await;
        restored.run_job(Job::SessionIndex).await;
        let mut client = connect_at(restored.redis(), &url).await;
        let replies = client.pipeline(&["DBSIZE", "SOJOURN.REVOKE 17"]).await;
        assert_eq!(replies, [expected; 2], "{flags}");
    }
}
