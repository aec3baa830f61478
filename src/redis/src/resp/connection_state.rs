//! Connection state: all that a client has taught its node, and what becomes of it when the client moves.
//!
//! The patterns here name every field of a session, without `..`. So a new field does not compile until it
//! is carried over, binds the client to its node, or is declared to mean nothing to the client.
//!
//! The setup is a series of ordinary commands, which the next node checks like any client's. Nodes of all
//! releases must be able to run it, so what no command sets is the argument of an `ECHO`. Subscriptions are
//! among the commands, but the next node makes them only once it has caught up (`moving_subscriber`).

use bytes::{Bytes, BytesMut};
use sojourn_base::limits::connector::MOVED_TOPIC_BYTES_MAX;

use super::client_session::{ClientSession, Credentials, Principal, SessionLane};
use super::clients::{ClientInfo, ClientStatus, Library};
use super::encode::{Proto, ReplyEncoder};
use crate::keyspace::lane::Lane;
use crate::keyspace::pubsub::{Subscriber, TopicKind};
use crate::keyspace::{Reply, ResolvedIds, Scope, SentScripts};

pub(super) struct ConnectionState<'a> {
    /// The last ones that were accepted, also after `RESET` or a failed `AUTH`.
    credentials: Option<&'a Credentials>,
    is_authenticated: bool,
    proto: Proto,
    db: u8,
    client_info: &'a ClientInfo,
    cluster_id: &'a str,
    lane: &'a Lane,
    /// `None` if it binds the client.
    subscriber: Option<&'a Subscriber>,
    /// The connector sends the commands of an open transaction again.
    pub is_queueing: bool,
    /// The next node takes the watched keys for changed.
    pub is_watching: bool,
    /// Whether a move closes the connection.
    pub is_bound: bool,
}

/// What the first `ECHO` of a setup says.
pub(super) struct Origin<'a> {
    pub cluster_id: &'a [u8],
    pub sent_scripts: SentScripts,
}

impl<'a> ConnectionState<'a> {
    /// `None` for a direct client.
    pub(super) fn of(session: &'a ClientSession) -> Option<Self> {
        let ClientSession {
            // carried over
            principal,
            scope,
            proto,
            client_info,
            queue,
            watched_keys,
            lane,
            // carried over if the connector can, and the topics fit into a checkpoint
            subscriber,
            // this binds the client
            tracking,
            // these follow from the above, or from the node
            context: _,
            rights_version: _,
            password_use: _,
            app_connection: _,
            watched_bytes: _,
            unfinished_commands: _,
            // no checkpoint is sent while these matter
            has_caught_up: _,
            is_closing: _,
            // each node counts for itself
            unauthenticated_commands_left: _,
            counts: _,
            last_command: _,
        } = session;
        let Scope {
            db,
            // these follow from the credentials and the settings
            app: _,
            session_prefix: _,
            delete_guard_ms: _,
        } = scope;
        let SessionLane {
            writer,
            credentials,
            cluster_id,
            moves_subscribers,
            // only for the arrival at this node
            is_arriving: _,
            recorded_transaction: _,
        } = lane.as_deref()?;
        let is_authenticated = !matches!(principal, Principal::Unauthenticated);
        // a failed `AUTH` keeps these, but the `RESET` that takes its place in the setup does not
        let is_beyond_setup =
            !is_authenticated && (*proto != Proto::Resp2 || !client_info.status().name.is_empty());
        let moved_subscriber = subscriber.as_ref().filter(|subscriber| {
            *moves_subscribers && subscriber.topic_bytes() <= MOVED_TOPIC_BYTES_MAX
        });
        let is_bound_by_topics = subscriber.is_some() && moved_subscriber.is_none();
        Some(Self {
            credentials: credentials.as_ref(),
            is_authenticated,
            proto: *proto,
            db: *db,
            client_info,
            cluster_id,
            lane: writer,
            subscriber: moved_subscriber,
            is_queueing: queue.is_some(),
            is_watching: !watched_keys.is_empty(),
            is_bound: is_bound_by_topics || tracking.is_some() || is_beyond_setup,
        })
    }

    /// The commands that make a new connection like this one.
    pub(super) fn encode_setup(&self) -> Bytes {
        let Some(Credentials {
            name: user,
            password,
        }) = self.credentials
        else {
            return Bytes::new();
        };
        let ClientStatus {
            name,
            library: Library {
                name: library,
                version,
            },
            // copies of the session's fields
            user: _,
            db: _,
            proto: _,
            channels: _,
            patterns: _,
            shard_channels: _,
            tracking: _,
            queued_commands: _,
            last_command: _,
            last_active_at: _,
            counts: _,
        } = self.client_info.status();
        let Lane {
            sent_scripts,
            resolved_ids,
            // the connector or this node sets these for each channel
            id: _,
            generation: _,
            is_recorded: _,
            confirmed_at: _,
            position: _,
            may_have_changed: _,
        } = self.lane;
        let mut setup = BytesMut::new();
        let mut add = |words: &[&[u8]]| {
            let command = Reply::Array(words.iter().map(Reply::bulk).collect());
            ReplyEncoder::new(command, Proto::Resp2).encode(&mut setup, usize::MAX);
        };
        let proto = self.proto.number().to_string();
        add(&[b"HELLO", proto.as_bytes(), b"AUTH", user, password]);
        let origin = [
            self.cluster_id.as_bytes(),
            b" ",
            sent_scripts.lock().as_bytes(),
        ]
        .concat();
        add(&[b"ECHO", &origin]);
        if let Some(resolved) = &*resolved_ids.lock() {
            add(&[b"ECHO", &resolved.encode()]);
        }
        if self.db != 0 {
            add(&[b"SELECT", self.db.to_string().as_bytes()]);
        }
        if !name.is_empty() {
            add(&[b"CLIENT", b"SETNAME", name.as_bytes()]);
        }
        for (attribute, value) in [("LIB-NAME", library), ("LIB-VER", version)] {
            if !value.is_empty() {
                add(&[
                    b"CLIENT",
                    b"SETINFO",
                    attribute.as_bytes(),
                    value.as_bytes(),
                ]);
            }
        }
        for kind in TopicKind::ALL {
            let mut words = vec![subscribe_command(kind)];
            if let Some(subscriber) = self.subscriber {
                words.extend(subscriber.topics(kind).iter().map(|name| &name[..]));
            }
            if words.len() > 1 {
                add(&words);
            }
        }
        if !self.is_authenticated {
            add(&[b"RESET"]);
        }
        setup.freeze()
    }
}

fn subscribe_command(kind: TopicKind) -> &'static [u8] {
    match kind {
        TopicKind::Channel => b"SUBSCRIBE",
        TopicKind::Pattern => b"PSUBSCRIBE",
        TopicKind::ShardChannel => b"SSUBSCRIBE",
    }
}

/// The subscriptions of one kind in a setup.
pub(super) struct Topics {
    pub kind: TopicKind,
    pub names: Vec<Bytes>,
}

impl Topics {
    /// `None` for the other commands of a setup.
    pub(super) fn decode(words: &[Bytes]) -> Option<Self> {
        let (command, names) = words.split_first()?;
        let mut kinds = TopicKind::ALL.into_iter();
        Some(Self {
            kind: kinds.find(|kind| command[..] == *subscribe_command(*kind))?,
            names: names.to_vec(),
        })
    }
}

/// What the second `ECHO` of a setup says; `None` for its other commands.
pub(super) fn decode_resolved_ids(words: &[Bytes]) -> Option<ResolvedIds> {
    let text = words.get(1).filter(|_| words[0] == "ECHO")?;
    ResolvedIds::decode(text)
}

impl<'a> Origin<'a> {
    /// `None` for the other commands of a setup.
    pub(super) fn decode(words: &'a [Bytes]) -> Option<Self> {
        let origin = words.get(1).filter(|_| words[0] == "ECHO")?;
        let mut parts = origin.splitn(2, |byte| *byte == b' ');
        Some(Self {
            cluster_id: parts.next()?,
            sent_scripts: SentScripts::decode(parts.next()?),
        })
    }
}
