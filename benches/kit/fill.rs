//! Fill: creates a data directory with many sessions, in a child process.
//!
//! Most of many sessions come from a backup, which is written here, and the last ones from the log:
//! a node that has run for a while starts from a snapshot and the log after it. The sessions are
//! signed in, have values of 300 bytes, and have keys of the same form as real ones. A node accepts
//! their cookies if it has [`COOKIE_SECRET`], and once [`create_accounts`] has created their users.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::{Clock as _, Millis, SystemClock};
use sojourn_identity::cookie::Signer;
use sojourn_raft::types::{LogId, StoredMembership};
use sojourn_raft::{RaftLog, RaftSettings, Stable};
use sojourn_store::decide::{BeginSession, Op, Outcome, RefundAttempts};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::snapshot::{self, SnapshotHead};
use sojourn_store::state::{
    AuthMethod, Change, ClusterFormat, Effect, Entry, Key, NEVER, Record, SessionMeta, SignedIn,
    State, codec, format,
};

use super::child::{self, BenchProcess};
use super::shared::node::NodeSetup;

/// Role of the child process.
pub const ROLE: &str = "fill";
/// A setting that allows enough memory for millions of sessions.
pub const LARGE_MEMORY: (&str, &str) = ("SOJOURN_SESSIONS_MEMORY_MAX", "16GiB");
/// A setting with the secret that signs the cookies of [`cookie`].
pub const COOKIE_SECRET: (&str, &str) = (
    "SOJOURN_SESSIONS_SECRETS",
    "q7Wm2ZxR9tKf4VbN8sLc3YdH6gJp5TnQ",
);
/// Most sessions that are written through the log.
const LOGGED_SESSIONS: usize = 100_000;
/// Bytes of a session's value.
const VALUE: usize = 300;

/// Input of the child process.
#[derive(Serialize, Deserialize)]
struct FillRequest {
    dir: PathBuf,
    sessions: usize,
}

/// Creates a data directory with `sessions` sessions.
pub fn create_sessions(dir: &Path, sessions: usize) {
    let created: usize = BenchProcess::start(
        ROLE,
        &FillRequest {
            dir: dir.to_owned(),
            sessions,
        },
    )
    .receive();
    assert_eq!(created, sessions);
}

/// The child process. It writes many sessions concurrently, so that the log can batch them.
pub fn run_child() {
    const CONCURRENCY: usize = 4_096;
    let FillRequest { dir, sessions } = child::read_input();
    fs::create_dir_all(&dir).expect("create a directory");
    let restored = sessions.saturating_sub(LOGGED_SESSIONS);
    if restored > 0 {
        restore_sessions(&dir, restored);
    }
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .expect("create a runtime");
    runtime.block_on(async {
        let state = Arc::new(State::open(&dir).expect("open the state"));
        let settings = RaftSettings::single_node("0123456789abcdef0123456789abcdef");
        let log = RaftLog::open(&dir, state.clone(), Arc::new(SystemClock), settings)
            .await
            .expect("open the log");
        let mut writers = tokio::task::JoinSet::new();
        for first in (restored..sessions).take(CONCURRENCY) {
            let log = log.clone();
            writers.spawn(async move {
                for number in (first..sessions).step_by(CONCURRENCY) {
                    create_session(&log, number).await;
                }
            });
        }
        while let Some(writer) = writers.join_next().await {
            writer.expect("create the sessions");
        }
    });
    child::write_result(&sessions);
    // no clean shutdown: acknowledged writes are on disk
    std::process::abort();
}

/// Creates a new node in `dir` from a backup with this many sessions.
fn restore_sessions(dir: &Path, sessions: usize) {
    const SESSIONS_PER_RECORD: usize = 1_000;
    let source = dir.with_extension("source");
    let backup = dir.with_extension("backup");
    fs::create_dir_all(&source).expect("create a directory");
    let state = State::open(&source).expect("open the state");
    let stamp = SystemClock.wall_ms();
    let format = ClusterFormat {
        number: format::NEWEST,
        version: env!("CARGO_PKG_VERSION").to_owned(),
    };
    let format = Entry::plain(&codec::encode(&format), NEVER, stamp);
    let mut effects = vec![Effect::Put(Key::setting("format"), format)];
    let mut index = 0;
    for first in (0..sessions).step_by(SESSIONS_PER_RECORD) {
        effects.extend(
            (first..sessions)
                .take(SESSIONS_PER_RECORD)
                .map(|number| put_session(number, stamp)),
        );
        let change = Change {
            effects: std::mem::take(&mut effects),
            user_change: None,
        };
        index += 1;
        state
            .apply(&[(
                index,
                &Record {
                    stamp,
                    changes: vec![change],
                },
            )])
            .expect("apply the record");
    }
    let label = codec::encode(&Stable((None::<LogId>, StoredMembership::default())));
    let head = SnapshotHead {
        index,
        stamp,
        label,
    };
    snapshot::write(&state.generation(), &head, &backup).expect("write the backup");
    drop(state);
    sojourn_raft::restore(&backup, dir, |_| Ok(())).expect("restore the backup");
    fs::remove_file(backup).expect("delete the backup");
    fs::remove_dir_all(source).expect("delete the source of the backup");
}

/// What [`create_session`] writes to the log.
fn put_session(number: usize, now: Millis) -> Effect {
    let session = session(number);
    let meta = SessionMeta {
        signed_in: session.signed_in,
        started_at: now,
        absolute_deadline: now + session.lifetime_ms,
        idle_timeout_ms: session.idle_timeout_ms,
        remember: session.remember,
        address: session.address,
        client_label: session.client_label,
        authentication: None,
        prefix_len: None,
        reading: None,
        token_subject: None,
        has_grants: false,
    };
    Effect::Put(
        session.key,
        Entry::session(&meta, &session.value, meta.extended_deadline(now), now),
    )
}

/// Tries several times: while a snapshot with millions of sessions is written, the disk may be busy
/// for seconds.
async fn create_session(log: &RaftLog, number: usize) {
    const TRIES: usize = 10;
    for tries_left in (0..TRIES).rev() {
        match log
            .submit(Op::BeginSession(Box::new(session(number))))
            .await
        {
            // taken: an earlier try has created the session after all
            Ok(Outcome::Session(_) | Outcome::Taken) => return,
            Err(_) if tries_left > 0 => {}
            refused => panic!("cannot create a session: {refused:?}"),
        }
    }
}

fn session(number: usize) -> BeginSession {
    let user = user_id(number);
    BeginSession {
        key: Key::session("sess:", &sid(number)),
        value: value(&user).into(),
        signed_in: Some(SignedIn {
            user,
            epoch: 0,
            auth_method: AuthMethod::Password,
            account_cookie_digest: [number as u8; 16],
        }),
        idle_timeout_ms: 86_400_000,
        lifetime_ms: 30 * 86_400_000,
        remember: true,
        address: format!("192.0.{}.{}", number / 256 % 256, number % 256),
        client_label: "Firefox on Linux".to_owned(),
        replaces: None,
        sessions_per_user_max: 100,
        attempt_budgets: Vec::new(),
        refund: RefundAttempts::default(),
    }
}

/// Creates accounts for the users of these sessions, through a running node.
pub fn create_accounts(node: &NodeSetup, sessions: impl IntoIterator<Item = usize>) {
    let file = write_accounts(&node.data(), sessions);
    node.done(&["user", "import", &file]);
}

/// Writes a file for `sojourn user import` beside a data directory, with the users of these
/// sessions. Returns its path.
pub fn write_accounts(data: &Path, sessions: impl IntoIterator<Item = usize>) -> String {
    let rows = sessions
        .into_iter()
        .map(user_id)
        .map(|id| format!("{id},{id}@example.com,1700000000\n"));
    let file = data.with_extension("csv");
    fs::write(
        &file,
        format!("id,email,created_at\n{}", rows.collect::<String>()),
    )
    .expect("write the accounts");
    file.display().to_string()
}

/// The id of a session's user: a UUID.
pub fn user_id(number: usize) -> String {
    format!("0199a1b2-c3d4-7{:03x}-8abc-{number:012x}", number % 4_096)
}

/// The value of the `Cookie` header for a session.
pub fn cookie(number: usize) -> String {
    format!(
        "sojourn={}",
        Signer::new(&[COOKIE_SECRET.1]).sign(&sid(number))
    )
}

/// The id of a session, with its real length of 32 characters.
pub fn sid(number: usize) -> String {
    format!(
        "{:032}",
        number as u128 * 79_228_162_514_264_337_593_543_950_319_u128 % 10_u128.pow(32)
    )
}

/// The value of a session as Express writes it, with [`VALUE`] bytes.
pub fn value(user: &str) -> String {
    let cookie = r#"{"originalMaxAge":2592000000,"expires":"2026-11-21T03:48:29.498Z","httpOnly":true,"path":"/"}"#;
    let start = format!(r#"{{"cookie":{cookie},"passport":{{"user":"{user}"}},"filler":""#);
    format!("{start}{}\"}}", "x".repeat(VALUE - start.len() - 2))
}
