//! Sojourn: sign-in and shared sessions for a fleet of services, in one binary.
//!
//! This page is the map of the code. Each module starts with the reasons for its design.
//!
//! # One request
//! A browser sends `POST /login` to any node.
//! 1. [`web::server::accept`] accepts the connection, within the limits of [`listen`]. [`web`]
//!    parses the request, checks its size and its origin, and calls [`identity`].
//! 2. [`identity`] writes at least twice to the [`replicated_log`]. The first `Op` counts the
//!    attempt; after too many, the leader refuses it. Then `identity` reads the account from
//!    [`state`] and verifies the password. Another `Op` begins the session. Some sign-ins need one
//!    more before it, to replace an old password hash, or after it, to queue a mail about a new
//!    browser.
//! 3. [`raft`] implements this log. It forwards each `Op` to the leader, where [`decide`] turns it
//!    into a `Change`: store this value under this key, with this deadline. A `Change` contains no
//!    conditions.
//! 4. A majority of voters writes the `Change` to disk. Then every node applies it to its
//!    [`state`]: entries in memory, accounts in SQLite.
//! 5. Once this node has applied it, `identity` gets the outcome. After the last `Op`, [`web`]
//!    sends the response with the session's cookies.
//!
//! Redis commands enter at [`resp::accept`], skip step 2, and go through [`keyspace`] to step 3.
//! Follow one through "The path of a command" in [`resp`], "The path of a request" in [`keyspace`],
//! "A write" in [`raft`] and "How a command runs" in [`decide::redis`].
//!
//! Commands of operators enter at [`control`].
//!
//! `GET /profile` needs no commit: a session check reads local memory, then confirms that this
//! state is fresh.
//!
//! # Modules
//! This crate is [`cli`], [`account_files`], [`node`], [`web`], [`mail`] and [`languages`]. All others
//! are the crate `sojourn-core`, which a change in a page does not compile again; they have the same
//! paths here.
//!
//! `tests/architecture.rs` defines which module may use which module and crate, and fails on a
//! violation.
//!
//! | layer | modules |
//! |---|---|
//! | command line | [`cli`]; [`account_files`] reads the files that it imports |
//! | wiring | [`node`] opens and closes everything below |
//! | protocols | [`web`]: HTTP; [`resp`]: the Redis protocol; [`control`]: the Unix socket that commands use |
//! | services | [`identity`]: accounts, sessions, access rules, shared settings; [`keyspace`]: Redis commands across the cluster |
//! | delivery | [`mail`] sends by SMTP what `identity` has queued |
//! | words | [`languages`] has the words for each [`text`] that people read |
//! | consensus | [`replicated_log`]: the interface; [`raft`]: the implementation |
//! | state machine | [`decide`]: what only the leader runs; [`state`]: what every node applies |
//! | base | [`config`] [`limits`] [`listen`] [`clock`] [`random`] [`error`] [`logging`] [`hex`] [`fault_injection`] |
//!
//! # What always holds
//! - A write is acknowledged after a majority has it on disk and this node has applied it.
//! - Each `Op` takes effect at most once. The leader decides it while its keys are locked, and
//!   decides it again if its record was not appended. What a `Change` does to entries never depends
//!   on SQLite.
//! - Deadlines are in cluster time, which follows no single wall clock and never steps back. It
//!   reaches the state only through time stamps in log entries.
//! - Who is signed in stands in the session metadata, beside the session's value. Apps cannot write
//!   it.
//! - A session is valid only in its user's current epoch. A revoked session leaves a tombstone
//!   until after its absolute deadline, and an expired one counts as a tombstone for minutes, so
//!   that a late write revives neither.
//! - A node answers a read only if its state was confirmed recently when the read began: take the
//!   last confirmation, read, then compare its age.
//! - A client that wrote carries a marker; a node that receives it asks the leader before it reads.
//! - A node that starts with a join token never forms its own cluster, and a removed node never
//!   serves again.
//! - Passwords are hashed and disks are written outside the async threads. Every queue has a bound.
//!
//! # Deliberately absent
//! Middleware stacks, sticky sessions, a cache in front of the state, retries of writes with an
//! unknown outcome, and eviction of live entries.

pub mod account_files;
pub mod cli;
pub mod languages;
pub mod mail;
pub mod node;
pub mod web;

#[doc(inline)]
pub use sojourn_core::*;
